import { describe, expect, test } from 'vitest';
import { path } from '../../src/api/management-api.ts';
import { api, bodyOf, failure, json, noSecretIn, password, serve } from './servers.ts';

/** A server that accepts one token, which the test can change. Any other token gets RabbitMQ's 401. */
async function brokerWith(taken: { token: string }) {
  const seen: string[] = [];
  const { port } = await serve(async (request, response) => {
    const body = await bodyOf(request);
    seen.push(`${request.method} ${request.headers.authorization?.split(' ')[0]} ${body}`);
    if (request.headers.authorization === `Bearer ${taken.token}`) json(response, { name: 'me' });
    else json(response, { error: 'not_authorized', reason: 'Not_Authorized' }, 401);
  });
  return { url: `http://127.0.0.1:${port}`, seen };
}

describe('a bearer token', () => {
  const withTokens = (url: string, tokens: string[], debug?: (line: string) => void) => {
    const asked: (string | undefined)[] = [];
    const token = async (refused?: string) => {
      asked.push(refused);
      return (tokens.length > 1 ? tokens.shift() : tokens[0]) ?? '';
    };
    const settings = { url, username: '', token, ...(debug && { debug }) };
    return { management: api(settings), asked };
  };

  test('is sent instead of user and password, and fetched once', async () => {
    const { url, seen } = await brokerWith({ token: 'one' });
    const { management, asked } = withTokens(url, ['one']);
    await Promise.all([1, 2, 3].map(() => management.request('GET', path`whoami`)));
    expect(seen).toEqual(['GET Bearer ', 'GET Bearer ', 'GET Bearer ']);
    expect(asked).toEqual([undefined]);
  });

  test('is replaced once if it has expired, also for a write and a stream', async () => {
    const taken = { token: 'one' };
    const { url, seen } = await brokerWith(taken);
    const { management, asked } = withTokens(url, ['one', 'two', 'three']);
    await management.request('GET', path`whoami`);
    taken.token = 'two';
    await management.request('PUT', path`vhosts/${'v'}`, { body: { a: 1 } });
    taken.token = 'three';
    let parts = '';
    for await (const chunk of management.stream('POST', path`definitions`, { chunks: pieces })) parts += chunk;
    expect(parts).toContain('me');
    expect(asked).toEqual([undefined, 'one', 'two']);
    expect(seen).toEqual([
      'GET Bearer ',
      ...Array(2).fill('PUT Bearer {"a":1}'),
      ...Array(2).fill('POST Bearer {"b":2}'),
    ]);
  });

  test('is renewed once if several requests are refused together', async () => {
    const taken = { token: 'one' };
    const { url } = await brokerWith(taken);
    const { management, asked } = withTokens(url, ['one', 'two', 'three']);
    await management.request('GET', path`whoami`);
    taken.token = 'two';
    await Promise.all([1, 2, 3, 4].map(() => management.request('GET', path`whoami`)));
    expect(asked).toEqual([undefined, 'one']);
  });

  test('is fetched again for the next request if fetching failed', async () => {
    const taken = { token: 'one' };
    const { url } = await brokerWith(taken);
    const tokens = [new Error('first away'), 'one', new Error('away again'), 'two'];
    const token = async () => {
      const next = tokens.shift();
      if (typeof next === 'string') return next;
      throw next;
    };
    const management = api({ url, username: '', token });
    const ask = () => management.request('GET', path`whoami`);
    await expect(ask()).rejects.toThrow('first away');
    expect(await ask()).toEqual({ name: 'me' });
    taken.token = 'two';
    await expect(ask()).rejects.toThrow('away again');
    expect(await ask()).toEqual({ name: 'me' });
  });

  test('is not shown in the error if it is still refused', async () => {
    const { url } = await brokerWith({ token: 'other' });
    const lines: string[] = [];
    const { management } = withTokens(url, [password], (line) => lines.push(line));
    const error = await failure(management.request('GET', path`whoami`));
    expect(error).toMatchObject({ credentialsGiven: true });
    expect(error.message).toMatch(/^127\.0\.0\.1:\d+ refused the token$/);
    expect(error.hint).toContain('resource_server_id');
    expect(lines).toHaveLength(1);
    noSecretIn(lines.join('\n'));
  });

  test('is not replaced if it lacks a permission, and the error names the scope', async () => {
    const { port } = await serve((_request, response) =>
      json(response, { error: 'not_authorised', reason: 'Not administrator user' }, 401),
    );
    const { management, asked } = withTokens(`http://127.0.0.1:${port}`, ['one', 'two']);
    const error = await failure(management.request('GET', path`users`));
    expect(error.message).toContain('the user of the token is not allowed to GET /api/users');
    expect(error.hint).toContain('rabbitmq.tag:administrator');
    expect(asked).toEqual([undefined]);
  });

  test('is not used to check the login of another user', async () => {
    const { url, seen } = await brokerWith({ token: 'one' });
    const { management, asked } = withTokens(url, ['one', 'two']);
    const login = { username: 'somebody', password };
    expect((await failure(management.request('GET', path`whoami`, { login }))).message).toContain('user "somebody"');
    expect(seen).toEqual(['GET Basic ']);
    expect(asked).toEqual([]);
  });
});

async function* pieces(): AsyncGenerator<Uint8Array> {
  yield Buffer.from('{"b"');
  yield Buffer.from(':2}');
}
