import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type AddressInfo, createServer as createTcpServer, type Server } from 'node:net';
import { createServer, type TlsOptions } from 'node:tls';
import { afterAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import type { Snapshot } from '../../../src/checks/facts/snapshot.ts';
import { checkCertificates } from '../../../src/checks/nodes/certificates.ts';
import { Authority } from '../../api/certificates.ts';
import { skipWithout } from '../../helpers/skipping.ts';
import { failed, nodeOf, notFound, usualLimits } from '../clusters.ts';

beforeEach((context) => skipWithout(context, 'openssl'));

const authority = new Authority();
afterAll(() => authority.remove());
const [expiring, lasting] = [authority.issue('soon', '', 3), authority.issue('late', '', 400)];
const name = 'rabbit@localhost';
const fileCheck = 'GET health/checks/certificate-expiration/30/days';

async function portOf(server: Server): Promise<number> {
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}
const serve = (options: TlsOptions) => portOf(createServer(options));

/** Checks a node whose API is a fake, and whose TLS listeners are at these ports of loopback. */
async function check(ports: readonly number[], { answers = {}, apiPort = ports[0] ?? 1, deadline = 60_000 } = {}) {
  const fake = nodeOf(name, [name], { answers });
  const node = {
    ...fake,
    api: { ...fake.api, url: `https://127.0.0.1:${apiPort}` },
    apiSettings: async () => ({ deadline }),
  };
  const listeners = ports.map((port, at) => ({ node: name, port, protocol: at === 0 ? 'https' : 'amqp/ssl' }));
  const nodes = [{ name, node, view: [], overview: { listeners } }];
  const { found, notChecked } = await checkCertificates({ nodes, limits: usualLimits } as unknown as Snapshot);
  return [
    ...found.map(({ level, problem }) => `${level}: ${problem}`),
    ...notChecked.map(({ reason }) => `unchecked: ${reason}`),
  ].join('\n');
}

test.each(['TLSv1.2', 'TLSv1.3'] as const)(
  'reads a certificate with %s, also if the listener demands one',
  async (maxVersion) => {
    const ports = await Promise.all(
      [false, true].map((requestCert) => serve({ ...expiring, maxVersion, requestCert })),
    );
    expect(await check(ports)).toMatch(/^critical: the certificate "soon" on ports .*, in 2 days$/);
    expect(await check([await serve({ ...lasting, maxVersion, requestCert: true })])).toBe('');
  },
);

test('an expiring CA is critical only in the served chain, and is reported once', async () => {
  const ca = readFileSync(authority.ca);
  const end = new Date(new X509Certificate(ca).validTo).toISOString().slice(0, 19).replace('T', ' ');
  const withCaFile = (port: number) =>
    check([port], {
      answers: { [fileCheck]: failed({ expired: [{ port, cacertfile: '/ca.pem', cacertfile_expires_on: [end] }] }) },
    });
  expect(await withCaFile(await serve({ ...lasting, ca }))).toMatch(/^critical: the CA certificate "Authority.*$/);
  expect(await withCaFile(await serve(lasting))).toMatch(/^warning: a CA certificate in \/ca.pem.*$/);
});

test.each([
  ['destroy', 'critical', 60_000],
  ['resume', 'warning', 200],
] as const)('finds a listener whose only answer is to %s the socket', async (action, level, deadline) => {
  const port = await portOf(createTcpServer((socket) => socket.on('error', () => {})[action]()));
  expect(await check([port], { deadline })).toContain(`${level}: port ${port} (https) accepts connections, but`);
});

test('does not judge a port that takes no connection, as behind a firewall', async () => {
  const server = createTcpServer();
  const port = await portOf(server);
  await once(server.close(), 'close');
  expect(await check([port])).toBe(`unchecked: no TLS handshake with port ${port} (https): ECONNREFUSED`);
});

test('reads the certificate of a listener that wants a proxy header', async () => {
  const header = 'PROXY UNKNOWN\r\n';
  const inner = createServer(expiring);
  const outer = createTcpServer((socket) =>
    socket.once('readable', () =>
      String(socket.read(header.length)) === header ? inner.emit('connection', socket) : socket.destroy(),
    ),
  );
  expect(await check([await portOf(outer)])).toMatch(/^critical: the certificate "soon" .*, in 2 days$/);
});

test('keeps the result of a handshake if the files cannot be checked', async () => {
  expect(await check([await serve(expiring)], { answers: { [fileCheck]: notFound } })).toMatch(
    /^critical.*\nunchecked/,
  );
});

test('does not trust the port numbers of a node behind a forwarded port', async () => {
  expect(await check([await serve(lasting)], { apiPort: 1 })).toMatch(/^unchecked: .*forwarded/);
});

test('without a list of listeners, passes only a node that has no TLS', async () => {
  const offering = (...protocols: string[]) =>
    check([], { answers: { 'GET health/checks/protocol-listener/none': failed({ protocols }) } });
  expect(await offering('http', 'amqp')).toBe('');
  expect(await offering('https', 'amqp')).toMatch(/^unchecked: its TLS listeners are unknown/);
});

test('warns of a listener that has no certificate', async () => {
  expect(await check([await serve({})])).toMatch(/^warning: port \d+ \(https\) accepts connections, but .*ALERT/);
});

test("reads the broker's complaints about a file, and accepts a key beside the certificate", async () => {
  const port = await serve(lasting);
  const reporting = (certfile_expires_on: unknown) =>
    failed({ expired: [{ port, certfile: '/c.pem', certfile_expires_on, cacertfile_expires_on: [] }] });
  const withFile = (soon: unknown, all: unknown = soon) =>
    check([port], { answers: { [fileCheck]: reporting(soon), [fileCheck.replace('30', '3000000')]: reporting(all) } });
  const key = { error: "The certificate file provided contains a 'PrivateKeyInfo' entry" };
  expect(await withFile({ error: 'no PEM' })).toBe('critical: the certificate in /c.pem cannot be used: no PEM');
  expect(await withFile([key], ['2099-01-01 0:00:00', key])).toBe('');
  expect(await withFile([key])).toContain(`cannot be used: ${key.error}`);
});

test('describes a file whose path the broker does not report, and advises no command with it', async () => {
  const port = await serve(lasting);
  const answers = { [fileCheck]: failed({ expired: [{ port, cacertfile_expires_on: ['2020-01-01 0:00:00'] }] }) };
  const said = await check([port], { answers });
  expect(said).toContain(`a CA certificate in the cacertfile of port ${port}, which`);
  expect(said).not.toContain('openssl');
});
