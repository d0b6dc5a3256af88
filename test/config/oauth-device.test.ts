import { describe, expect, it } from 'vitest';
import { NoTokenNow } from '../../src/api/errors.ts';
import { Interrupted, UsageError } from '../../src/errors.ts';
import { given, refusing } from './authorization-server.ts';
import { failing, person, run, secretFree, server } from './oauth-run.ts';

const deviceGrant = 'urn:ietf:params:oauth:grant-type:device_code';
const atTerminal = { askSecret: async () => 'nothing is asked here' };
const device = (more: object = {}) =>
  [
    200,
    { device_code: 'd3vice', user_code: 'WDJB-MJHT', verification_uri: 'https://sso/device', interval: 0.02, ...more },
  ] as const;

describe('a login with a device code', () => {
  it('says where to log in, waits, and stores the token', async () => {
    const { url, asked } = await server({
      '/device': [device()],
      '/token': [
        refusing('authorization_pending'),
        refusing('authorization_pending'),
        given('acc3ss-one', { refresh_token: 'r3fresh' }),
      ],
    });
    const { messages, tokens } = run(atTerminal);
    expect(await tokens.fetch(person(url))).toBe('acc3ss-one');
    expect(messages).toContain('To log in, open https://sso/device and enter the code WDJB-MJHT');
    secretFree(messages);
    expect(asked.map(({ path }) => path)).toEqual(['/device', '/token', '/token', '/token']);
    expect(asked[0]?.form).toEqual({ client_id: 'rabbit ctl', scope: 'rabbitmq.tag:administrator rabbitmq.read:*/*' });
    expect(asked[1]?.form).toEqual({ client_id: 'rabbit ctl', grant_type: deviceGrant, device_code: 'd3vice' });
    // Without a terminal from now on: no prompt appears.
    expect(await run().tokens.fetch(person(url))).toBe('acc3ss-one');
    expect(asked).toHaveLength(4);
  });

  it('is not repeated while the token can be refreshed', async () => {
    const { url, asked } = await server({
      '/device': [device()],
      '/token': [
        given('acc3ss-one', { refresh_token: 'r3fresh', expires_in: 1 }),
        given('acc3ss-two', { expires_in: 1 }),
        given('acc3ss-one'),
      ],
    });
    await run(atTerminal).tokens.fetch(person(url));
    expect(await run().tokens.fetch(person(url))).toBe('acc3ss-two');
    // The server sent no new refresh token, so the old one is kept.
    expect(await run().tokens.fetch(person(url))).toBe('acc3ss-one');
    expect(asked.slice(2).map(({ form }) => form)).toEqual(
      Array(2).fill({ client_id: 'rabbit ctl', grant_type: 'refresh_token', refresh_token: 'r3fresh' }),
    );
  });

  it('is not repeated after a temporary server error', async () => {
    const { url, asked } = await server({
      '/device': [device()],
      '/token': [given('acc3ss-one', { refresh_token: 'r3fresh', expires_in: 1 }), [503, {}], given('acc3ss-two')],
    });
    await run(atTerminal).tokens.fetch(person(url));
    const { tokens } = run(atTerminal);
    expect(await failing(tokens.fetch(person(url)))).toBeInstanceOf(NoTokenNow);
    expect(await tokens.fetch(person(url))).toBe('acc3ss-two');
    expect(asked.filter(({ path }) => path === '/device')).toHaveLength(1);
  });

  it('is requested again when the refresh token expires', async () => {
    const { url } = await server({
      '/device': [device()],
      '/token': [
        given('acc3ss-one', { refresh_token: 'r3fresh', expires_in: 1 }),
        refusing('invalid_grant'),
        given('acc3ss-two'),
      ],
    });
    await run(atTerminal).tokens.fetch(person(url));
    expect(await run(atTerminal).tokens.fetch(person(url))).toBe('acc3ss-two');
  });

  it('needs a terminal', async () => {
    const { url, asked } = await server({ '/device': [device()] });
    const error = await failing(run().tokens.fetch(person(url)));
    expect(error).toBeInstanceOf(UsageError);
    expect(error.hint).toContain('client_credentials');
    expect(asked).toEqual([]);
  });

  it.each<[string, RegExp]>([
    ['access_denied', /access_denied$/],
    ['expired_token', /expired_token$/],
  ])('ends with %s', async (word, says) => {
    const { url } = await server({ '/device': [device()], '/token': [refusing(word)] });
    expect((await failing(run(atTerminal).tokens.fetch(person(url)))).message).toMatch(says);
  });

  it('fails if the user does not log in in time', async () => {
    const { url } = await server({
      '/device': [device({ expires_in: 0.1 })],
      '/token': [refusing('authorization_pending')],
    });
    expect((await failing(run(atTerminal).tokens.fetch(person(url)))).message).toBe('the browser login timed out');
  });

  it('ends with Ctrl-C', async () => {
    const { url } = await server({ '/device': [device({ interval: 60 })] });
    const control = new AbortController();
    const { messages, tokens } = run({ ...atTerminal, signal: control.signal });
    const login = failing(tokens.fetch(person(url)));
    await expect.poll(() => messages.length).toBe(2);
    control.abort();
    expect(await login).toBeInstanceOf(Interrupted);
  });

  it('keeps the server’s control characters off the terminal', async () => {
    const { url } = await server({
      '/device': [
        device({ user_code: 'A\u001b[2J', verification_uri: undefined, verification_url: 'https://sso/\u0007' }),
      ],
      '/token': [given('acc3ss-one')],
    });
    const { messages, tokens } = run(atTerminal);
    await tokens.fetch(person(url));
    expect(messages).toContain('To log in, open https://sso/ and enter the code A[2J');
  });
});
