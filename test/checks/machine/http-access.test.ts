import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, expect, test } from 'vitest';
import { openApi } from '../../../src/api/client.ts';
import { checkHttpAccess } from '../../../src/checks/machine/connectivity.ts';
import type { Node } from '../../../src/cluster/cluster.ts';

const servers: Server[] = [];
afterEach(() => {
  for (const server of servers.splice(0)) server.close();
});

/** Starts a server that gives this answer on every path. Returns its port. */
function serve(status: number, answers: Readonly<Record<string, unknown>>): Promise<number> {
  const server = createServer((request, response) => {
    const path = request.url?.split('?')[0]?.replace('/api/', '') ?? '';
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(answers[path] ?? {}));
  });
  servers.push(server);
  return new Promise((resolve) => server.listen(0, '127.0.0.1', () => resolve((server.address() as AddressInfo).port)));
}

async function findingLines(url: string, { tunnel = false } = {}) {
  const api = openApi({ url, username: 'ops', password: async () => 'x', credentialsGiven: true } as never);
  const settings = { api: { tunnel: { value: tunnel }, proxy: { value: undefined } } };
  const { items } = await checkHttpAccess({ api } as unknown as Node, settings as never);
  await api.close();
  return items.map(({ level, name, problem }) => `${level} ${name}: ${problem}`);
}

const overview = { node: 'rabbit@mq1', rabbitmq_version: '4.0.5' };

test.each([
  ['administrator', 'ok user: ops, tagged administrator'],
  ['monitoring', 'warning user: ops, tagged monitoring'],
  ['management', 'failed user: ops, tagged management: this user cannot list nodes'],
])('checks a user tagged %s', async (tag, line) => {
  const port = await serve(200, { overview, whoami: { name: 'ops', tags: [tag] } });
  expect(await findingLines(`http://127.0.0.1:${port}`)).toEqual([
    'ok name: 127.0.0.1 is an address',
    `ok port: ${port} is open`,
    'ok HTTP: rabbit@mq1 answers, RabbitMQ 4.0.5',
    line,
    'ok proxy: no proxy decodes or refuses %2F',
  ]);
});

test('reports a refused login', async () => {
  const port = await serve(401, {});
  const lines = await findingLines(`http://127.0.0.1:${port}`);
  expect(lines.slice(2)).toEqual(['ok HTTP: a server answers', expect.stringMatching(/^failed login: /)]);
});

test('reports a server without TLS', async () => {
  const port = await serve(200, {});
  expect((await findingLines(`https://127.0.0.1:${port}`)).at(-1)).toMatch(/^failed TLS: /);
});

test('reports a closed port and an unresolved name', async () => {
  const port = await serve(200, {});
  servers.pop()?.close();
  expect((await findingLines(`http://127.0.0.1:${port}`)).at(-1)).toBe(
    `failed port: ${port} on 127.0.0.1: nothing listens there`,
  );
  expect(await findingLines('http://no-such-host.invalid:15672')).toEqual([
    'failed name: no-such-host.invalid does not resolve here',
  ]);
});

test('checks only the far end of a tunnel', async () => {
  const port = await serve(200, { overview, whoami: { name: 'ops', tags: ['administrator'] } });
  expect((await findingLines(`http://127.0.0.1:${port}`, { tunnel: true }))[0]).toBe(
    'skipped port: through a tunnel or a proxy',
  );
});
