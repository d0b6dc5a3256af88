import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { Relay } from './relay.ts';

it('counts the requests, and those that wait for each other', async () => {
  // No answer is sent before a second request has come, so each pair overlaps.
  const waiting: (() => unknown)[] = [];
  const server = createServer((_, response) => {
    if (waiting.push(() => response.end('x'.repeat(1000))) === 2) for (const answer of waiting.splice(0)) answer();
  });
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  using relay = new Relay();
  relay.roundTrip = 2;
  const host = '127.0.0.1';
  const port = await relay.forward({ host, port: 0 }, { host, port: (server.address() as AddressInfo).port });
  const ask = async () => (await fetch(`http://${host}:${port}/`)).text();
  for (let pair = 0; pair < 3; pair++) await Promise.all([ask(), ask()]);
  expect(relay.take()).toEqual({ requests: 6, chain: 3, bytes: expect.toSatisfy((bytes) => bytes > 6000) });
});
