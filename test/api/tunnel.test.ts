import type { IncomingMessage, ServerResponse } from 'node:http';
import { PassThrough } from 'node:stream';
import { afterAll, expect, test } from 'vitest';
import { path } from '../../src/api/management-api.ts';
import { NotPermitted } from '../../src/errors.ts';
import { lacks } from '../helpers/programs.mjs';
import { describeUnless } from '../helpers/skipping.ts';
import { outlastsTest } from '../helpers/time-limits.ts';
import { Authority } from './certificates.ts';
import { api, bodyOf, failure, json, serve, serveRaw, serveSecurely } from './servers.ts';
import { Tunnel } from './tunnel.ts';

const authority = new Authority();
const certificate = authority.issue('mq1', 'DNS:mq1');
afterAll(() => authority.remove());

describeUnless(lacks('openssl'), 'the tunnel', () => {
  test('carries plain HTTP, with one connection for sequential requests', async () => {
    const { port } = await serve(async (request, response) => {
      json(response, { host: request.headers.host, length: (await bodyOf(request)).length });
    });
    const tunnel = new Tunnel(port);
    const management = api({ url: 'http://mq1:15672', connect: tunnel.connect });
    expect(await management.request('GET', path`overview`)).toEqual({ host: 'mq1:15672', length: 0 });
    const body = { text: 'x'.repeat(1_000_000) };
    expect(await management.request('PUT', path`x`, { body })).toEqual({ host: 'mq1:15672', length: 1_000_011 });
    expect(tunnel.opened).toEqual(['mq1:15672']);
    expect(tunnel.sent).toBeGreaterThan(1_000_000);
  });

  test('carries TLS, verified for the name in the URL', async () => {
    const answer = { text: 'y'.repeat(500_000) };
    const { port } = await serveSecurely(certificate, (_request, response) => json(response, answer));
    const tunnel = new Tunnel(port);
    const management = api({ url: 'https://mq1:15671', connect: tunnel.connect, ca: authority.ca });
    expect(await management.request('GET', path`overview`)).toEqual(answer);
    expect(await management.request('GET', path`overview`)).toEqual(answer);
    expect(tunnel.opened).toEqual(['mq1:15671']);
    const other = api({ url: 'https://mq2:15671', connect: tunnel.connect, ca: authority.ca });
    expect(await failure(other.request('GET', path`overview`))).toMatchObject({ why: 'tls', reached: false });
  });

  test('does not time out at a passphrase prompt, but does at a silent server', async () => {
    const { port } = await serve((request, response) => {
      if (request.url?.endsWith('overview')) json(response, {});
    });
    const tunnel = new Tunnel(port);
    const connect: Tunnel['connect'] = async (host, at) => {
      await new Promise((resolve) => setTimeout(resolve, 200));
      return tunnel.connect(host, at);
    };
    const management = api({ url: 'http://mq1:15672', connect });
    expect(await management.request('GET', path`overview`, { failoverTimeout: 80 })).toEqual({});
    const silent = failure(management.request('GET', path`users`, { failoverTimeout: 80 }));
    expect(await silent).toMatchObject({ why: 'timeout', reached: true });
  });

  test('passes on its own errors unchanged', async () => {
    const refusal = new NotPermitted('ops may not log in to mq1');
    const management = api({ url: 'http://mq1:15672', connect: () => Promise.reject(refusal) });
    expect(await failure(management.request('GET', path`overview`))).toBe(refusal);
  });

  test('explains errors of other origins', async () => {
    const broken = Object.assign(new Error('x'), { code: 'ECONNREFUSED' });
    const management = api({ url: 'http://mq1:15672', connect: () => Promise.reject(broken) });
    expect(await failure(management.request('GET', path`overview`))).toMatchObject({ why: 'refused', reached: false });
  });

  test.each(['http', 'https'])('fails at once if it closes before %s starts', async (scheme) => {
    const connect = async () => {
      const line = new PassThrough();
      line.destroy();
      return line;
    };
    const management = api({ url: `${scheme}://mq1:15672`, connect, connectDeadline: outlastsTest });
    expect(await failure(management.request('GET', path`overview`))).toMatchObject({ reached: false });
  });

  test('a greeting that arrives before the request is not HTTP', async () => {
    const connect = async () => new PassThrough().end('SSH-2.0-OpenSSH');
    const error = await failure(api({ url: 'http://mq1:15672', connect }).request('GET', path`overview`));
    expect(error.message).toBe('mq1:15672 does not speak HTTP; it sent: SSH-2.0-OpenSSH');
  });

  test('ends in the middle of an answer', async () => {
    const { port } = await serveRaw((socket) =>
      socket.once('data', () => socket.end('HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\n{')),
    );
    const management = api({ url: 'http://mq1:15672', connect: new Tunnel(port).connect });
    expect(await failure(management.request('GET', path`overview`))).toMatchObject({ why: 'cut', reached: true });
  });

  test.each(['http', 'https'])('ignores an error on an idle %s connection', async (scheme) => {
    const answer = (_request: IncomingMessage, response: ServerResponse) => json(response, {});
    const server = scheme === 'http' ? await serve(answer) : await serveSecurely(certificate, answer);
    const tunnel = new Tunnel(server.port);
    const tunnelled = api({ url: `${scheme}://mq1:15671`, connect: tunnel.connect, ca: authority.ca });
    await tunnelled.request('GET', path`overview`);
    tunnel.streams[0]?.destroy(new Error('the SSH connection broke'));
    await new Promise((resolve) => setTimeout(resolve, 50));
    expect(await tunnelled.request('PUT', path`x`)).toEqual({});
    expect(tunnel.opened).toHaveLength(2);

    const direct = api({ url: `${scheme}://127.0.0.1:${server.port}`, ca: authority.ca, serverName: 'mq1' });
    await direct.request('GET', path`overview`);
    for (const socket of server.sockets) socket.resetAndDestroy();
    await new Promise((resolve) => setTimeout(resolve, 50));
    expect(await direct.request('PUT', path`x`)).toEqual({});
  });

  test('close ends its connections', async () => {
    const { port, sockets } = await serve((_request, response) => json(response, {}));
    const tunnel = new Tunnel(port);
    const management = api({ url: 'http://mq1:15672', connect: tunnel.connect });
    await management.request('GET', path`overview`);
    expect(sockets.size).toBe(1);
    await management.close();
    expect(tunnel.streams.map(({ destroyed }) => destroyed)).toEqual([true]);
    await expect.poll(() => sockets.size).toBe(0);
  });
});
