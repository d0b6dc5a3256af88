import type { Socket } from 'node:net';
import { gzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { path } from '../../src/api/management-api.ts';
import { Interrupted, TimedOut } from '../../src/errors.ts';
import { api, failure, json, serve, serveRaw } from './servers.ts';

const head = (...headers: string[]) =>
  ['HTTP/1.1 200 OK', 'content-type: application/json', ...headers, '', ''].join('\r\n');

describe('faults', () => {
  /** Returns the error of a request to a server that reacts to data in this way. */
  async function at(onData: (socket: Socket) => void, method: 'GET' | 'PUT' = 'GET') {
    const server = await serveRaw((socket) => socket.once('data', () => onData(socket)));
    const management = api({ url: `http://127.0.0.1:${server.port}` });
    return {
      error: await failure(management.request(method, path`overview`)),
      server,
      where: `127.0.0.1:${server.port}`,
    };
  }

  test('nothing listens', async () => {
    const error = await failure(api({ url: 'http://127.0.0.1:1' }).request('GET', path`overview`));
    expect(error).toMatchObject({ why: 'refused', reached: false, message: 'nothing listens on 127.0.0.1:1' });
    expect(error.hint).toContain('rabbitmq-plugins enable rabbitmq_management');
  });

  test('localhost, where several addresses refuse', async () => {
    const error = await failure(api({ url: 'http://localhost:1' }).request('GET', path`overview`));
    expect(error).toMatchObject({ why: 'refused', reached: false });
  });

  test('the name does not resolve', async () => {
    const error = await failure(api({ url: 'http://mq1.invalid:15672' }).request('GET', path`overview`));
    expect(error).toMatchObject({ why: 'name', reached: false, message: expect.stringContaining('mq1.invalid') });
  });

  test('all requests that wait for a connection get its failure', async () => {
    const management = api({ url: 'http://127.0.0.1:1' });
    const errors = await Promise.all([1, 2, 3].map(() => failure(management.request('GET', path`overview`))));
    expect(errors.map((error) => error.why)).toEqual(['refused', 'refused', 'refused']);
  });

  test('the connection ends without an answer', async () => {
    const { error } = await at((socket) => socket.end());
    expect(error).toMatchObject({ why: 'cut', reached: true });
  });

  test('the connection is reset', async () => {
    const { error } = await at((socket) => socket.resetAndDestroy(), 'PUT');
    expect(error).toMatchObject({ why: 'cut', reached: true });
  });

  test('a body shorter than content-length', async () => {
    const { error } = await at((socket) => socket.end(`${head('content-length: 100')}{"node":"a"`));
    expect(error).toMatchObject({ why: 'cut', reached: true, message: expect.stringContaining('was truncated') });
  });

  test('a chunked body lacks its last chunk, although the JSON is complete', async () => {
    const { error } = await at((socket) => socket.end(`${head('transfer-encoding: chunked')}2\r\n{}\r\n`));
    expect(error).toMatchObject({ why: 'cut', reached: true });
  });

  test('a damaged chunk', async () => {
    const { error } = await at((socket) => socket.end(`${head('transfer-encoding: chunked')}2\r\n{}\r\nzz\r\n`));
    expect(error).toMatchObject({ why: 'cut', reached: true });
  });

  test('a truncated or invalid compressed body', async () => {
    const whole = gzipSync(
      JSON.stringify(Array.from({ length: 500 }, (_value, index) => ({ name: `q${index * 7919}` }))),
    );
    for (const bytes of [whole.subarray(0, whole.length / 2), Buffer.from('not gzip')]) {
      const { error } = await at((socket) => {
        socket.write(head('content-encoding: gzip', `content-length: ${bytes.length}`));
        socket.end(bytes);
      });
      expect(error).toMatchObject({ why: 'cut', reached: true });
    }
  });

  test('headers that break off', async () => {
    const { error } = await at((socket) => socket.end('HTTP/1.1 200 OK\r\ncontent-ty'));
    expect(error).toMatchObject({ reached: true });
  });

  test('the server answers with AMQP', async () => {
    const { error, where } = await at((socket) => socket.end('AMQP\0\0\t\u0001'));
    expect(error).toMatchObject({ why: 'not-management', reached: true });
    expect(error.message).toContain(`${where} does not speak HTTP; it sent: AMQP`);
    expect(error.hint).toContain('15672');
  });

  test('the server answers with a TLS alert', async () => {
    const { error, where } = await at((socket) => socket.end(Buffer.from([0x15, 3, 3, 0, 2, 2, 70])));
    expect(error).toMatchObject({ why: 'not-management', hint: `url = "https://${where}"` });
    expect(error.message).toContain('speaks TLS');
  });

  test('the deadline passes before or during the answer', async () => {
    for (const begin of [false, true]) {
      const { port } = await serve((_request, response) => {
        if (begin) response.writeHead(200, { 'content-length': '10' }).write('{');
      });
      const url = `http://127.0.0.1:${port}`;
      const error = await failure(api({ url, deadline: 80 }).request('GET', path`overview`));
      expect(error).toBeInstanceOf(TimedOut);
      expect(error).toMatchObject({
        message: `no answer to GET /api/overview at 127.0.0.1:${port} within 0.08 s`,
        exitCode: 75,
      });
      const sooner = api({ url, deadline: 60_000 }).request('GET', path`overview`, { deadline: 50 });
      expect(await failure(sooner)).toBeInstanceOf(TimedOut);
    }
  });

  test('a response timeout counts as not reached if there was no connection', async () => {
    const mute = await serve(() => {});
    const url = `http://127.0.0.1:${mute.port}`;
    const limits = { deadline: 5_000, failoverTimeout: 80 };
    const waiting = failure(api({ url }).request('GET', path`overview`, limits));
    expect(await waiting).toMatchObject({
      why: 'timeout',
      reached: true,
      message: `no answer from 127.0.0.1:${mute.port} within 0.08 s`,
    });
    const connect = () => new Promise<never>(() => {});
    for (const method of ['GET', 'PUT'] as const) {
      const error = await failure(api({ url, connect }).request(method, path`overview`, limits));
      expect(error).toMatchObject({ why: 'timeout', reached: false });
    }
  });

  test('the response timeout aborts neither a started answer nor a write', async () => {
    const { port } = await serve((request, response) => {
      if (request.method === 'GET') response.writeHead(200).write('{');
      setTimeout(() => response.end(request.method === 'GET' ? '}' : ''), 200);
    });
    const management = api({ url: `http://127.0.0.1:${port}` });
    expect(await management.request('GET', path`overview`, { failoverTimeout: 100 })).toEqual({});
    expect(await management.request('PUT', path`overview`, { failoverTimeout: 100 })).toBeUndefined();
  });

  test('an abort throws the reason of the caller, or Interrupted', async () => {
    const { port } = await serve(() => {});
    const management = api({ url: `http://127.0.0.1:${port}` });
    const stop = new AbortController();
    const failing = failure(management.request('GET', path`overview`, { signal: stop.signal }));
    stop.abort();
    expect(await failing).toBeInstanceOf(Interrupted);
    expect(await failure(management.request('GET', path`overview`, { signal: stop.signal }))).toBeInstanceOf(
      Interrupted,
    );
    const shortTimeout = AbortSignal.timeout(30);
    expect(await failure(management.request('GET', path`overview`, { signal: shortTimeout }))).toBeInstanceOf(TimedOut);
    const aborted = AbortSignal.abort(new TimedOut('the step took too long'));
    const error = await failure(management.request('GET', path`overview`, { signal: aborted }));
    expect(error.message).toBe('the step took too long');
  });

  test('one slow request does not hold up others', async () => {
    const { port } = await serve((request, response) => {
      if (request.url === '/api/fast') json(response, {});
    });
    const management = api({ url: `http://127.0.0.1:${port}`, deadline: 2_000 });
    const slow = failure(management.request('GET', path`slow`, { deadline: 400 }));
    expect(await management.request('GET', path`fast`)).toEqual({});
    expect(await slow).toBeInstanceOf(TimedOut);
    expect(await management.request('GET', path`fast`)).toEqual({});
  });

  describe('a kept-alive connection closes at the next request', () => {
    /** Answers the first request of the first connection, and hangs up at the second. */
    async function dying() {
      const seen: string[] = [];
      const server = await serveRaw((socket) => {
        const first = seen.length === 0;
        socket.on('data', (data) => {
          seen.push(data.toString('latin1').slice(0, 3));
          if (first && seen.length > 1) socket.destroy();
          else socket.write(`${head('content-length: 2')}{}`);
        });
      });
      const management = api({ url: `http://127.0.0.1:${server.port}` });
      await management.request('GET', path`overview`);
      return { management, seen };
    }

    test('a GET is sent once more', async () => {
      const { management, seen } = await dying();
      expect(await management.request('GET', path`overview`)).toEqual({});
      expect(seen).toEqual(['GET', 'GET', 'GET']);
    });

    test('a write is never repeated', async () => {
      const { management, seen } = await dying();
      const error = await failure(management.request('PUT', path`vhosts/${'v'}`, { body: {} }));
      expect(error).toMatchObject({ why: 'cut', reached: true });
      expect(seen).toEqual(['GET', 'PUT']);
    });
  });
});
