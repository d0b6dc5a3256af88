import type { ServerResponse } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { path } from '../../src/api/management-api.ts';
import { maxConnections } from '../../src/api/transport.ts';
import { Interrupted } from '../../src/errors.ts';
import { api, failure, serve, serveRaw } from './servers.ts';
import { Tunnel } from './tunnel.ts';

test('closes an idle connection before the keep-alive timeout of the server', async () => {
  const { port, connections } = await serve((_, response) => {
    response.setHeader('keep-alive', 'timeout=2').end('{}');
  });
  const management = api({ url: `http://127.0.0.1:${port}` });
  await management.request('GET', path`overview`);
  await management.request('GET', path`overview`);
  expect(connections()).toBe(1);
  await sleep(1100);
  await management.request('GET', path`overview`);
  expect(connections()).toBe(2);
});

test('does not reuse a connection whose request was not fully sent', async () => {
  const { port, connections } = await serveRaw((socket) => {
    // The server refuses the request after its first lines and does not read the rest.
    socket.once('data', () => {
      socket.pause();
      socket.write('HTTP/1.1 403 Forbidden\r\ncontent-length: 2\r\n\r\n{}');
    });
  });
  const management = api({ url: `http://127.0.0.1:${port}` });
  const body = 'x'.repeat(20_000_000);
  for (const count of [1, 2]) {
    expect(await failure(management.request('PUT', path`definitions`, { body }))).toMatchObject({
      name: 'NotPermitted',
    });
    expect(connections()).toBe(count);
  }
});

/** Starts the maximum number of concurrent requests, which get no answer, and one more that is queued. */
async function oneTooMany() {
  const held: ServerResponse[] = [];
  const asked: (string | undefined)[] = [];
  const { port } = await serve(({ url }, response) => {
    asked.push(url);
    if (url === '/api/vhosts') response.end('{}');
    else held.push(response);
  });
  const tunnel = new Tunnel(port);
  const management = api({ url: 'http://mq1:15672', connect: tunnel.connect });
  const busy = Array.from({ length: maxConnections }, () => management.request('GET', path`overview`));
  await expect.poll(() => held.length).toBe(maxConnections);
  const stop = new AbortController();
  const waiting = failure(management.request('GET', path`users`, { signal: stop.signal }));
  await sleep(20);
  return { management, tunnel, held, asked, busy, stop, waiting };
}

test.each(['close', 'keep-alive'])('a request that is aborted in the queue is never sent: %s', async (connection) => {
  const { management, held, asked, busy, stop, waiting } = await oneTooMany();
  stop.abort();
  expect(await waiting).toBeInstanceOf(Interrupted);
  for (const response of held) response.setHeader('connection', connection).end('{}');
  await Promise.all(busy);
  await sleep(50);
  // The aborted request frees its slot, so later requests are sent.
  await Promise.all(busy.map(() => management.request('GET', path`vhosts`)));
  expect(asked).not.toContain('/api/users');
});

test('opens no connection for queued requests after close', async () => {
  const { management, tunnel, busy, waiting } = await oneTooMany();
  const failures = busy.map(failure);
  await management.close();
  for (const error of [...failures, waiting]) expect(await error).toBeInstanceOf(Interrupted);
  await sleep(20);
  expect(tunnel.opened).toHaveLength(maxConnections);
});

test('reuses a connection whose request was aborted while connecting', async () => {
  const { port } = await serve((_, response) => response.end('{}'));
  const tunnel = new Tunnel(port);
  const connect: Tunnel['connect'] = async (host, at) => {
    await sleep(100);
    return tunnel.connect(host, at);
  };
  const management = api({ url: 'http://mq1:15672', connect });
  const signal = AbortSignal.timeout(30);
  await failure(management.request('GET', path`overview`, { signal }));
  await expect.poll(() => tunnel.streams.length).toBe(1);
  await sleep(20);
  expect(await management.request('GET', path`overview`)).toEqual({});
  expect(tunnel.opened).toHaveLength(1);
});

test.each(['text', 'pieces'])('opens no connection for a request aborted before sending: %s', async (kind) => {
  const tunnel = new Tunnel(1);
  const management = api({ url: 'http://mq1:15672', connect: tunnel.connect });
  const pieces = kind === 'pieces' ? { chunks: async function* () {} } : { body: {} };
  const signal = AbortSignal.abort();
  expect(await failure(management.request('POST', path`definitions`, { ...pieces, signal }))).toBeInstanceOf(
    Interrupted,
  );
  await sleep(20);
  expect(tunnel.opened).toEqual([]);
});

test('waiting requests go on after failed connections, and close ends them', async () => {
  let asked = 0;
  const { port, sockets } = await serve(() => asked++);
  const tunnel = new Tunnel(port);
  let attempts = 0;
  const connect: Tunnel['connect'] = async (host, at) => {
    if (++attempts > maxConnections) return tunnel.connect(host, at);
    await sleep(50);
    throw new Error('refused');
  };
  const management = api({ url: 'http://mq1:15672', connect });
  const failures = Array.from({ length: 30 }, () => failure(management.request('GET', path`overview`)));
  await expect.poll(() => asked).toBe(maxConnections);
  await management.close();
  await Promise.all(failures);
  await expect.poll(() => sockets.size).toBe(0);
});
