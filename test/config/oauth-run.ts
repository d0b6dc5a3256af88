import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { afterEach, beforeEach, expect } from 'vitest';
import type { OAuthClient } from '../../src/config/layer.ts';
import { Tokens } from '../../src/config/secrets.ts';
import type { ProcessContext } from '../../src/config/settings.ts';
import { authorizationServer } from './authorization-server.ts';

export const origin = 'clusters.prod in c.toml:3';
export const secrets = ['cl1ent s3cret', 'acc3ss-one', 'acc3ss-two', 'r3fresh', 'd3vice'];

export let home: string;
const opened: { close(): Promise<void> }[] = [];
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'rabbitctl-oauth-'));
});
afterEach(async () => {
  for (const resource of opened.splice(0)) await resource.close();
  rmSync(home, { recursive: true });
});

export async function server(...settings: Parameters<typeof authorizationServer>) {
  const made = await authorizationServer(...settings);
  opened.push(made);
  return made;
}

/** Simulates one rabbitctl process. Returns its stderr messages, including --debug, and its tokens. */
export function run(more: Partial<ProcessContext> = {}) {
  const messages: string[] = [];
  const env = { XDG_CACHE_HOME: home, CLIENT_SECRET: secrets[0], HTTP_PROXY: 'http://not.used:1' };
  const warn = (line: string) => void messages.push(line);
  return { messages, tokens: new Tokens({ env, warn, debug: warn, ...more }) };
}

export const service = (url: string, more: Partial<OAuthClient> = {}) => ({
  value: {
    from: 'oauth' as const,
    client: {
      flow: 'client_credentials' as const,
      tokenUrl: `${url}/token`,
      clientId: 'rabbit ctl',
      clientSecret: { from: 'environment' as const, variable: 'CLIENT_SECRET' },
      clientAuth: 'basic' as const,
      scopes: ['rabbitmq.tag:administrator', 'rabbitmq.read:*/*'],
      ...more,
    },
  },
  origin,
});

export const person = (url: string, more: Partial<OAuthClient> = {}) => {
  const { value } = service(url, { flow: 'device_code', deviceUrl: `${url}/device`, ...more });
  const { clientSecret: _, ...client } = value.client;
  return { value: { ...value, client }, origin };
};

export const kept = (): readonly string[] =>
  readdirSync(join(home, 'rabbitctl/tokens')).map((name) => join(home, 'rabbitctl/tokens', name));

export function secretFree(...things: unknown[]): void {
  const text = things.map((thing) => (typeof thing === 'string' ? thing : inspect(thing, { depth: 9 }))).join('\n');
  for (const secret of secrets) expect(text).not.toContain(secret);
}

export const failing = async (promise: Promise<unknown>): Promise<Error & { readonly hint?: string }> => {
  const error = await promise.then(
    (value) => expect.fail(`resolved to ${value}`),
    (reason: unknown) => reason as Error,
  );
  secretFree(error);
  return error;
};
