import { afterAll, expect, test } from 'vitest';
import { path } from '../../src/api/management-api.ts';
import { parseProxy } from '../../src/api/proxy.ts';
import { run } from '../cli/world.ts';
import { lacks } from '../helpers/programs.mjs';
import { describeUnless } from '../helpers/skipping.ts';
import { Authority } from './certificates.ts';
import { proxy } from './proxy-server.ts';
import { api, failure, json, noSecretIn, password, serve, serveRaw, serveSecurely } from './servers.ts';

const authority = new Authority();
const good = authority.issue('good', 'DNS:mq1.internal');
afterAll(() => authority.remove());

describeUnless(lacks('openssl'), 'through a proxy', () => {
  test('opens a tunnel for TLS and verifies the node itself', async () => {
    const node = await serveSecurely(good, (_request, response) => json(response, { node: 'mq1' }));
    const { url, seen, stop } = await proxy();
    const settings = { url: `https://mq1.internal:${node.port}`, ca: authority.ca, proxy: url };
    const management = api(settings);
    expect(await management.request('GET', path`overview`)).toEqual({ node: 'mq1' });
    expect(await management.request('GET', path`overview`)).toEqual({ node: 'mq1' });
    expect(seen).toEqual([`CONNECT mq1.internal:${node.port}`]);
    const other = api({ ...settings, url: `https://mq2.internal:${node.port}` });
    expect((await failure(other.request('GET', path`overview`))).message).toContain('is for mq1.internal, not for mq2');
    stop();
  });

  test('sends the absolute URL for plain HTTP', async () => {
    const node = await serve((request, response) => json(response, { url: request.url, host: request.headers.host }));
    const { url, seen, stop } = await proxy();
    const management = api({ url: `http://mq1.internal:${node.port}/rabbit`, proxy: url });
    const host = `mq1.internal:${node.port}`;
    expect(await management.request('GET', path`queues/${'/'}`)).toEqual({ url: '/rabbit/api/queues/%2F', host });
    expect(seen[0]).toBe(`GET http://${host}/rabbit/api/queues/%2F`);
    stop();
  });

  test.each([403, 503])('names the proxy and its variable if the proxy answers %i itself', async (status) => {
    const { port } = await serve((_request, response) => void response.writeHead(status).end('<p>Denied</p>'));
    const env = { http_proxy: `http://127.0.0.1:${port}` };
    for (const command of ['list_users', 'health']) {
      const { code, stdout, stderr } = await run(['--api-only', '-n', 'rabbit@mq1.internal', command], { env });
      expect(code).not.toBe(0);
      expect(stdout).toBe('');
      expect(stderr).toContain(`the proxy 127.0.0.1:${port} (http_proxy) answered instead of mq1.internal:15672`);
      expect(stderr).toContain('NO_PROXY=mq1.internal');
    }
  });

  test('doctor names the proxy, also for a node that is known only by its URL', async () => {
    const { port } = await serve((_request, response) => void response.writeHead(403).end());
    const env = { http_proxy: `http://127.0.0.1:${port}` };
    const { stdout } = await run(['--api-only', '--url', 'http://mq1.internal:15672', 'doctor'], { env });
    expect(stdout).toContain(`✗ HTTP: the proxy 127.0.0.1:${port} (http_proxy)`);
  });

  test("passes on the broker's own refusal", async () => {
    const { port } = await serve((_request, response) => json(response, { status: 'failed', reason: 'alarm' }, 503));
    const management = api({ url: 'http://mq1.internal:15672', proxy: `http://127.0.0.1:${port}` });
    expect(await failure(management.request('GET', path`health/checks/alarms`))).toMatchObject({ message: 'alarm' });
  });

  test('logs in to the proxy and reports a wrong login', async () => {
    const secure = await serveSecurely(good, (_request, response) => json(response, {}));
    const plain = await serve((request, response) => json(response, request.headers['proxy-authorization'] ?? {}));
    const { url, stop } = await proxy(`me@corp:${password}`);
    const ask = (at: string, through: string) =>
      api({ url: at, ca: authority.ca, proxy: through }).request('GET', path`overview`);
    const [secureUrl, plainUrl] = [`https://mq1.internal:${secure.port}`, `http://mq1.internal:${plain.port}`];
    expect(await ask(secureUrl, url)).toEqual({});
    await ask(plainUrl, url);
    for (const at of [secureUrl, plainUrl]) {
      const error = await failure(ask(at, url.replace(/\/\/.*@/, '//me:wrong@')));
      expect(error).toMatchObject({ why: 'unreachable', reached: false });
      expect(error.message).toMatch(/^the proxy .*127\.0\.0\.1|mq1\.internal.* requires credentials/);
    }
    stop();
  });

  test('reports a proxy that is down, has no route, is not HTTP, hangs up or is silent', async () => {
    const { url, stop } = await proxy();
    const hangsUp = await serveRaw((socket) => socket.once('data', () => socket.destroy()));
    const other = await serveRaw((socket) => socket.end('SSH-2.0-x\r\n\r\n'));
    const silent = await serveRaw((socket) => socket.resume());
    const at = (port: number) => `http://127.0.0.1:${port}`;
    for (const [through, says] of [
      [at(1), /^no connection to the proxy 127\.0\.0\.1:1: /],
      [url, /did not connect to mq1\.internal:1: HTTP 503$/],
      [at(other.port), /did not connect to mq1\.internal:1: it does not speak HTTP$/],
      [at(hangsUp.port), /^no connection to the proxy 127\.0\.0\.1:\d+: /],
      [at(silent.port), /^no connection to mq1\.internal:1 within 0\.2 s$/],
    ] as const) {
      const settings = { url: 'https://mq1.internal:1', proxy: through, connectDeadline: 200 };
      const error = await failure(api(settings).request('GET', path`overview`));
      expect(error).toMatchObject({ reached: false });
      expect(error.message).toMatch(says);
    }
    await expect.poll(() => silent.sockets.size).toBe(0);
    stop();
  });
});

test('refuses an invalid proxy URL without showing its password', () => {
  for (const url of ['socks5://me:hidden@proxy:1080', 'http://me:hidden@', 'proxy']) {
    expect(() => parseProxy(url)).toThrow(/is not the URL of an HTTP proxy/);
    expect(() => parseProxy(url)).not.toThrow(/hidden/);
  }
  noSecretIn(JSON.stringify(parseProxy('http://proxy:3128')));
});

test.each(['hid/den', '12/hidden', '1#hidden', 'a?hidden', 'hid/d@en'])(
  'hides a password that truncates the URL: %s',
  (typed) => {
    const parse = () => parseProxy(`http://user:${typed}@proxy:1`);
    expect(parse).toThrow('"http://…@proxy:1" is not the URL of an HTTP proxy');
    expect(parse).toThrow(expect.objectContaining({ hint: expect.stringContaining('%2F') }));
  },
);

test.each([
  ['100%', '100%'],
  ['100%25', '100%'],
  ['a%2Fb%zz%C3%A4', 'a/b%zzä'],
])('the password %s is read as %s', (typed, password) => {
  const { authorization = '' } = parseProxy(`http://me:${typed}@proxy:1`);
  expect(Buffer.from(authorization.replace('Basic ', ''), 'base64').toString()).toBe(`me:${password}`);
});
