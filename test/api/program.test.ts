// Every route of HTTP through the built program. With RABBITCTL_BIN these tests run undici on bun's sockets and TLS.

import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import type { RequestListener } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { createServer as createTlsServer } from 'node:tls';
import { gzipSync } from 'node:zlib';
import { stringify } from 'smol-toml';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { programArgv } from '../helpers/program.ts';
import { skipWithout } from '../helpers/skipping.ts';
import { outlastsTest } from '../helpers/time-limits.ts';
import { noSshd, Scratch } from '../ssh/sshd.ts';
import { Authority } from './certificates.ts';
import { proxy } from './proxy-server.ts';
import { bodyOf, json, noSecretIn, password, serve, serveRaw, serveSecurely } from './servers.ts';

beforeEach((context) => skipWithout(context, 'openssl'));

const authority = new Authority();
const server = authority.issue('mq1', 'DNS:mq1.internal');
const client = authority.issue('client', '');
const mutualTls = { ...server, ca: authority.read('ca.pem'), requestCert: true };
const trusted = { ca: authority.ca, server_name: 'mq1.internal' };
const identified = { ...trusted, cert: client.certFile, key: client.keyFile };

const definitions = JSON.stringify({ vhosts: [{ name: 'v', description: randomBytes(4_000_000).toString('hex') }] });
const compressed = gzipSync(definitions, { level: 1 });
const definitionsFile = authority.file('definitions.json');
writeFileSync(definitionsFile, definitions);

const routes: Record<string, { api?: object; ssh?: object }> = {};
const forwarder = await proxy(`me:${password}`);
let scratch: Scratch | undefined;

beforeAll(async () => {
  routes.proxy = { api: { proxy: forwarder.url } };
  if (noSshd) return;
  scratch = await Scratch.create();
  const { port } = await scratch.start('sshd');
  const known = `UserKnownHostsFile ${scratch.path('sshd.known')}`;
  // ssh2 cannot read a revocation list, so that option selects the system's ssh.
  for (const [name, lines] of Object.entries({ ssh2: [known], openssh: [known, 'RevokedHostKeys /dev/null'] })) {
    const ssh = { host: '127.0.0.1', port, config_file: await scratch.config(name, lines) };
    routes[name] = { api: { tunnel: true }, ssh };
  }
});

afterAll(async () => {
  forwarder.stop();
  authority.remove();
  await scratch?.remove();
});

function broker(uploads: string[] = [], gzip = false): RequestListener {
  return async (request, response) => {
    if (request.method === 'POST') {
      uploads.push(await bodyOf(request));
      response.writeHead(204).end();
    } else if (request.url?.startsWith('/api/definitions')) {
      if (gzip) response.writeHead(200, { 'content-encoding': 'gzip' }).end(compressed);
      else response.end(definitions);
    } else if (request.url?.startsWith('/api/overview')) {
      json(response, { node: 'rabbit@localhost', rabbitmq_version: '4.0.5', listeners: [] });
    } else if (request.url === '/api/whoami') json(response, { name: 'ops', tags: ['administrator'] });
    else json(response, []);
  };
}

function start(words: readonly string[], api: object, route = 'direct', variables = {}) {
  const config = authority.file('config.toml');
  const login = { username: 'ops', password_env: 'SECRET' };
  const { api: way, ssh = {} } = routes[route] ?? {};
  const cluster = { nodes: ['rabbit@localhost'], api_only: true, api: { ...login, ...api, ...way }, ssh };
  writeFileSync(config, stringify({ clusters: { test: cluster } }), { mode: 0o600 });
  const [file = '', ...argv] = programArgv([...words, '--config', config, '--cluster', 'test']);
  const env = { PATH: process.env.PATH, HOME: authority.file(''), SECRET: password, ...variables };
  const child = spawn(file, argv, { env, stdio: ['ignore', 'pipe', 'pipe'], timeout: 100_000, killSignal: 'SIGKILL' });
  const ended = Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  const result = ended.then(([stdout, stderr, [code]]) => {
    noSecretIn(stderr);
    return { stdout, stderr, code };
  });
  return { child, result };
}

const run = (...args: Parameters<typeof start>) => start(...args).result;

describe.each(noSshd ? ['direct', 'proxy'] : ['direct', 'proxy', 'ssh2', 'openssh'])('route: %s', (route) => {
  test.each(['http', 'https'])('uploads and downloads 8 MB over %s', async (scheme) => {
    const uploads: string[] = [];
    const listener = broker(uploads, route === 'proxy');
    const { port } = await (scheme === 'http' ? serve(listener) : serveSecurely(mutualTls, listener));
    const api = { url: `${scheme}://127.0.0.1:${port}`, ...(scheme === 'https' && identified) };
    const imported = await run(['import_definitions', definitionsFile], api, route);
    expect(imported.code, imported.stderr).toBe(0);
    expect(uploads.map((upload) => upload === definitions)).toEqual([true]);
    const exported = await run(['export_definitions', '-'], api, route);
    expect(exported.code, exported.stderr).toBe(0);
    expect(exported.stdout.trim() === definitions).toBe(true);
    expect(forwarder.seen.splice(0).length > 0).toBe(route === 'proxy');
  });

  test.each([
    ['an unknown CA', { cert: client.certFile, key: client.keyFile }],
    ['is for mq1.internal, not for mq2.internal', { ...identified, server_name: 'mq2.internal' }],
    ['does not support TLSv1.3 or later', { ...identified, tls_min_version: 'TLSv1.3' }],
    ['client certificate', trusted],
  ])('TLS fails: %s', async (says, api) => {
    const { port } = await serveSecurely({ ...mutualTls, maxVersion: 'TLSv1.2' }, broker());
    const result = await run(['list_users'], { url: `https://127.0.0.1:${port}`, ...api }, route);
    forwarder.seen.length = 0;
    expect(result).toMatchObject({ code: 69, stderr: expect.stringContaining(says) });
  });
});

test('a TLS server that greets in another protocol gets one connection', async () => {
  let connections = 0;
  const greeter = createTlsServer({ ...server, maxVersion: 'TLSv1.2' }, (socket) => {
    connections++;
    socket
      .on('error', () => {})
      .resume()
      .write('220 mail\r\n');
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void greeter.close());
  await once(greeter, 'listening');
  const url = `https://127.0.0.1:${(greeter.address() as AddressInfo).port}`;
  expect((await run(['list_users'], { url, ...trusted })).stderr).toContain('does not speak HTTP');
  expect(connections).toBe(1);
});

/** A port where connecting hangs: its process accepts nothing, and its backlog is full. */
async function hangingPort(): Promise<number> {
  const script = `const server = net.createServer().listen({ port: 0, host: '127.0.0.1', backlog: 1 }, () => {
    fs.writeSync(1, String(server.address().port));
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300_000);
    process.exit();
  });`;
  const child = spawn(process.execPath, ['-e', script]);
  const port = Number(String(await once(child.stdout, 'data')));
  const fillers = [1, 2].map(() => connect(port, '127.0.0.1').on('error', () => {}));
  onTestFinished(() => {
    for (const socket of fillers) socket.destroy();
    child.kill();
  });
  await Promise.all(fillers.map((socket) => once(socket, 'connect')));
  return port;
}

/** Puts off the deadline of 10 s for a connection, so that only an abort ends the attempt. */
const putOff = `const set = setTimeout; globalThis.setTimeout = (f, ms, ...more) => set(f, ms === 10_000 ? ${outlastsTest} : ms, ...more);`;
const withoutConnectDeadline = { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(putOff)}` };

describe.each(['TCP', 'TLS', 'CONNECT'])('while %s hangs, the process ends promptly', (stage) => {
  async function hanging(...options: string[]) {
    const silent = await serveRaw((socket) => socket.resume());
    const port = stage === 'TCP' ? await hangingPort() : silent.port;
    const url = `${stage === 'TCP' ? 'http' : 'https'}://127.0.0.1:${port}`;
    const through = stage === 'CONNECT' && { proxy: `http://127.0.0.1:${port}` };
    const started = start(['list_users', ...options], { url, ...through }, 'direct', withoutConnectDeadline);
    // State 02 is SYN_SENT.
    const connecting = `:${port.toString(16).toUpperCase().padStart(4, '0')} 02 `;
    const hangs = () =>
      stage === 'TCP' ? readFileSync('/proc/net/tcp', 'utf8').includes(connecting) : silent.connections() > 0;
    await expect.poll(() => hangs() || started.child.exitCode !== null).toBe(true);
    return started;
  }

  test('after --timeout', async () => {
    const { result } = await hanging('--timeout', '1');
    expect(await result).toMatchObject({ code: 75 });
  });

  test('after Ctrl-C', async () => {
    const { child, result } = await hanging();
    child.kill('SIGINT');
    expect(await result).toMatchObject({ code: 130 });
  });
});
