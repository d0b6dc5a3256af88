import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { chmod, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { NoTokenNow } from '../../src/api/errors.ts';
import type { Tokens } from '../../src/config/secrets.ts';
import { ConfigError, NotPermitted } from '../../src/errors.ts';
import { Authority } from '../api/certificates.ts';
import { skipWithout } from '../helpers/skipping.ts';
import { given, refusing } from './authorization-server.ts';
import { failing, home, kept, origin, run, secretFree, server, service } from './oauth-run.ts';

describe('client credentials', () => {
  it('are exchanged for a token, which is cached in a private file', async () => {
    const { url, asked } = await server({ '/token': [given('acc3ss-one')] });
    const first = run();
    expect(await Promise.all([1, 2].map(() => first.tokens.fetch(service(url))))).toEqual(['acc3ss-one', 'acc3ss-one']);
    expect(await run().tokens.fetch(service(url))).toBe('acc3ss-one');
    expect(asked).toEqual([
      {
        path: '/token',
        authorization: `Basic ${Buffer.from('rabbit+ctl:cl1ent+s3cret').toString('base64')}`,
        form: { grant_type: 'client_credentials', scope: 'rabbitmq.tag:administrator rabbitmq.read:*/*' },
      },
    ]);
    const [file = '', ...others] = kept();
    expect(others).toEqual([]);
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(statSync(join(home, 'rabbitctl/tokens')).mode & 0o777).toBe(0o700);
    expect(readFileSync(file, 'utf8')).not.toContain('s3cret');
    secretFree(first.messages, file);
    expect(first.messages).toEqual([expect.stringMatching(/^POST http:.*\/token -> 200 \(\d+ ms\)$/)]);
  });

  it('are sent in the form if the server requires it, together with the audience', async () => {
    const { url, asked } = await server({ '/token': [given('acc3ss-one')] });
    await run().tokens.fetch(service(url, { clientAuth: 'post', scopes: [], audience: 'rabbitmq' }));
    expect(asked).toEqual([
      {
        path: '/token',
        authorization: undefined,
        form: {
          client_id: 'rabbit ctl',
          client_secret: 'cl1ent s3cret',
          grant_type: 'client_credentials',
          audience: 'rabbitmq',
        },
      },
    ]);
  });

  it('give a separate token for another client or other scopes', async () => {
    const { url } = await server({ '/token': [given('acc3ss-one'), given('acc3ss-two')] });
    expect(await run().tokens.fetch(service(url))).toBe('acc3ss-one');
    expect(await run().tokens.fetch(service(url, { scopes: [] }))).toBe('acc3ss-two');
    expect(kept()).toHaveLength(2);
  });

  it('are exchanged again if the token expires or is refused, or if its file is damaged or not private', async () => {
    const { url, asked } = await server({ '/token': [given('acc3ss-one', { expires_in: '5' }), given('acc3ss-two')] });
    expect(await run().tokens.fetch(service(url))).toBe('acc3ss-one');
    expect(await run().tokens.fetch(service(url))).toBe('acc3ss-two');
    expect(await run().tokens.fetch(service(url), 'acc3ss-two')).toBe('acc3ss-two');
    expect(asked).toHaveLength(3);
    const [file = ''] = kept();
    writeFileSync(file, '{"accessToken": "acc3ss');
    const damaged = run();
    expect(await damaged.tokens.fetch(service(url))).toBe('acc3ss-two');
    expect(damaged.messages[0]).toBe(`${file} is ignored: it is damaged`);
    await chmod(file, 0o640);
    const open = run();
    expect(await open.tokens.fetch(service(url))).toBe('acc3ss-two');
    expect(open.messages[0]).toBe(`${file} is ignored: other users can read or write it`);
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(asked).toHaveLength(5);
  });

  it('work if the token cannot be cached', async () => {
    const { url } = await server({ '/token': [given('acc3ss-one')] });
    await mkdir(join(home, 'rabbitctl'));
    writeFileSync(join(home, 'rabbitctl/tokens'), 'a file');
    const { messages, tokens } = run();
    expect(await tokens.fetch(service(url))).toBe('acc3ss-one');
    expect(messages.at(-1)).toMatch(/^the token could not be cached for the next run: E/);
  });

  it('fail with the server’s reason and their origin if they are refused', async () => {
    const { url } = await server({ '/token': [refusing('invalid_client', { error_description: 'no such client' })] });
    const error = await failing(run().tokens.fetch(service(url)));
    expect(error).toBeInstanceOf(NotPermitted);
    expect(error.message).toBe(
      `${url}/token did not issue a token to client "rabbit ctl": invalid_client: no such client`,
    );
    expect(error.hint).toContain(origin);
  });

  it.each<[name: string, answer: readonly [number, unknown], says: RegExp]>([
    ['an error page', [502, 'Bad gateway'], /did not issue a token to client "rabbit ctl": HTTP 502$/],
    ['no object', [200, ['acc3ss-one']], /\/token did not return a token$/],
    ['no token', [200, { token_type: 'Bearer' }], /\/token did not return a token$/],
    ['a malformed token', [200, { access_token: 'a\r\nX: y' }], /\/token did not return a token$/],
  ])('fail if the answer is %s', async (_name, answer, says) => {
    const { url } = await server({ '/token': [answer] });
    const error = await failing(run().tokens.fetch(service(url)));
    expect(error).toBeInstanceOf(NotPermitted);
    expect(error.message).toMatch(says);
  });

  it('are tried again after a server error', async () => {
    const { url } = await server({ '/token': [[503, {}], given('acc3ss-one'), [502, ''], given('acc3ss-two')] });
    const { tokens } = run();
    expect(await failing(tokens.fetch(service(url)))).toBeInstanceOf(NoTokenNow);
    expect(await tokens.fetch(service(url))).toBe('acc3ss-one');
    expect(await failing(tokens.fetch(service(url), 'acc3ss-one'))).toBeInstanceOf(NoTokenNow);
    expect(await tokens.fetch(service(url), 'acc3ss-one')).toBe('acc3ss-two');
  });

  it('are exchanged once if several nodes refuse a token at the same time', async () => {
    const { url, asked } = await server({ '/token': [given('acc3ss-one'), given('acc3ss-two')] });
    const { tokens } = run();
    await tokens.fetch(service(url));
    const renewed = [1, 2, 3].map(() => tokens.fetch(service(url), 'acc3ss-one'));
    expect(await Promise.all(renewed)).toEqual(Array(3).fill('acc3ss-two'));
    expect(asked).toHaveLength(2);
  });

  it('fail if the server is unreachable', async () => {
    const error = await failing(run().tokens.fetch(service('http://127.0.0.1:1')));
    expect(error).toBeInstanceOf(NotPermitted);
    expect(error.message).toBe('could not get a login token: nothing listens on 127.0.0.1:1');
    expect(error.hint).toBe('the request was POST http://127.0.0.1:1/token');
  });

  it('fail if the secret is missing', async () => {
    const missing = service('http://127.0.0.1:1', { clientSecret: { from: 'file', file: '/nowhere' } });
    const error = await failing(run().tokens.fetch(missing));
    expect(error).toBeInstanceOf(ConfigError);
    expect(error.message).toBe('the client secret file /nowhere cannot be read: no such file');
  });

  it('use the endpoints that the issuer publishes', async () => {
    const described = await server({ '/realms/mq/.well-known/openid-configuration': [], '/t': [given('acc3ss-one')] });
    const { url } = await server({
      '/.well-known/openid-configuration': [[200, { token_endpoint: `${described.url}/t` }]],
    });
    const issued = (issuer: string) => {
      const { value } = service(url);
      const { tokenUrl: _, ...client } = value.client;
      return { value: { ...value, client: { ...client, issuer } }, origin };
    };
    expect(await run().tokens.fetch(issued(`${url}/`))).toBe('acc3ss-one');
    expect((await failing(run().tokens.fetch(issued(`${described.url}/realms/mq`)))).message).toMatch(/HTTP 404$/);
  });

  it.for(['client_credentials', 'device_code'] as const)(
    'are not sent without TLS if the issuer uses TLS, unless a setting allows it (%s)',
    async (flow, context) => {
      skipWithout(context, 'openssl');
      const authority = new Authority();
      try {
        const plain = await server({ '/t': [given('acc3ss-one')], '/d': [refusing('invalid_client')] });
        const described = { token_endpoint: `${plain.url}/t`, device_authorization_endpoint: `${plain.url}/d` };
        const issuer = await server(
          { '/.well-known/openid-configuration': [[200, described]] },
          authority.issue('issuer', 'IP:127.0.0.1'),
        );
        const { tokenUrl: _, ...client } = service(plain.url, { flow, issuer: issuer.url, ca: authority.ca }).value
          .client;
        const source = (more = {}) => ({ value: { from: 'oauth' as const, client: { ...client, ...more } }, origin });
        const error = await failing(run({ askSecret: async () => '' }).tokens.fetch(source()));
        expect(error.message).toContain(`without TLS, ${plain.url}`);
        expect(error.hint).toContain(flow === 'device_code' ? 'device_url' : 'token_url');
        expect(plain.asked).toEqual([]);
        if (flow === 'client_credentials') {
          expect(await run().tokens.fetch(source({ tokenUrl: `${plain.url}/t` }))).toBe('acc3ss-one');
        }
      } finally {
        authority.remove();
      }
    },
  );
});

describe('a token of another program', () => {
  const from = (value: Parameters<Tokens['fetch']>[0]['value']) => ({ value, origin });

  it('comes from a file, a command or the environment', async () => {
    const file = join(home, 'token');
    writeFileSync(file, ' acc3ss-one \n');
    const { tokens } = run({ env: { TOKEN: 'acc3ss-two' } });
    expect(await tokens.fetch(from({ from: 'file', file }))).toBe('acc3ss-one');
    expect(await tokens.fetch(from({ from: 'command', argv: ['echo', 'acc3ss-two'] }))).toBe('acc3ss-two');
    expect(await tokens.fetch(from({ from: 'environment', variable: 'TOKEN' }))).toBe('acc3ss-two');
  });

  it('is read again when a node refuses it, because another process refreshes the file', async () => {
    const file = join(home, 'token');
    writeFileSync(file, 'acc3ss-one');
    const { tokens } = run();
    await tokens.fetch(from({ from: 'file', file }));
    writeFileSync(file, 'acc3ss-two');
    expect(await tokens.fetch(from({ from: 'file', file }))).toBe('acc3ss-one');
    expect(await tokens.fetch(from({ from: 'file', file }), 'acc3ss-one')).toBe('acc3ss-two');
    // A second node has also refused the first token.
    expect(await tokens.fetch(from({ from: 'file', file }), 'acc3ss-one')).toBe('acc3ss-two');
  });

  it('is refused and not shown if it is malformed', async () => {
    const source = { from: 'command', argv: ['printf', 'acc3ss-one with blanks'] } as const;
    const error = await failing(run().tokens.fetch(from(source)));
    expect(error).toBeInstanceOf(ConfigError);
    expect(error.hint).toContain(origin);
  });
});
