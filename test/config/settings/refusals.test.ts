import { describe, expect, it } from 'vitest';
import type { Environment, SettingsFlags } from '../../../src/config/settings.ts';
import { type CliError, ConfigError, DataError, UsageError } from '../../../src/errors.ts';
import { file, twoCalledMq1 } from './config-files.ts';
import { resolved } from './resolved.ts';

interface Refusal {
  readonly file?: string;
  readonly flags?: SettingsFlags;
  readonly env?: Environment;
  readonly error: typeof CliError | typeof UsageError | typeof DataError | typeof ConfigError;
  readonly says: string | RegExp;
}

const refusals: Readonly<Record<string, Refusal>> = {
  'a bad head': { flags: { node: 'ra bbit@mq1' }, error: DataError, says: "invalid node name 'ra bbit@mq1'" },
  'a bad host': { flags: { node: 'rabbit@m q1' }, error: DataError, says: "'m q1' is not a host name" },
  'an unknown cluster, the nearest first': {
    flags: { cluster: 'prdo' },
    error: ConfigError,
    says: /no cluster 'prdo' in c\.toml.*Did you mean prod\? Known: prod, /s,
  },
  'a node that is in no list of the cluster': {
    flags: { cluster: 'prod', node: 'mq9' },
    error: DataError,
    says: /no node of prod is called 'mq9'.*rabbit@mq1, rabbit@mq2/s,
  },
  'a node that may be two': {
    flags: { cluster: 'prod', node: 'rabbit' },
    error: DataError,
    says: "'rabbit' is ambiguous: rabbit@mq1 or rabbit@mq2",
  },
  'a node that two clusters have': {
    file: twoCalledMq1,
    flags: { node: 'mq1' },
    error: DataError,
    says: "'mq1' is ambiguous: rabbit@mq1.staging of staging or rabbit@mq1.prod of prod. Add -C CLUSTER",
  },
  'nodes of which two clusters have one': {
    file: twoCalledMq1,
    flags: { nodes: ['mq1'] },
    error: DataError,
    says: 'Add -C CLUSTER',
  },
  'a URL without scheme': { flags: { url: 'mq1:8080' }, error: UsageError, says: '--url: must be a URL' },
  'an invalid URL': { flags: { url: 'http://' }, error: UsageError, says: '--url: must be a valid URL' },
  'a URL of another kind': { flags: { url: 'amqp://mq1' }, error: UsageError, says: 'must begin with http' },
  'a URL with a query': { flags: { url: 'http://mq1?x=1' }, error: UsageError, says: 'must not contain a query (?)' },
  'a bad URL in the environment': {
    env: { RABBITCTL_URL: 'x' },
    error: ConfigError,
    says: 'RABBITCTL_URL: must be a URL',
  },
  'an SSH target that is an option': { flags: { ssh: '-oProxyCommand=x' }, error: UsageError, says: '--ssh: must be' },
  'an invalid SSH port': { flags: { ssh: 'mq1:99999' }, error: UsageError, says: 'invalid port 99999' },
  'an SSH target without host': { flags: { ssh: 'ops@' }, error: UsageError, says: '--ssh: must be' },
  'a switch that is no switch': {
    env: { RABBITCTL_TUNNEL: 'maybe' },
    error: ConfigError,
    says: 'RABBITCTL_TUNNEL must be true or false',
  },
  'a timeout that is no number': {
    env: { RABBITCTL_TIMEOUT: 'soon' },
    error: ConfigError,
    says: 'RABBITCTL_TIMEOUT must be a number',
  },
  'no time at all': {
    env: { RABBITCTL_TIMEOUT: '0' },
    error: ConfigError,
    says: "RABBITCTL_TIMEOUT must be a number of seconds, 1 or more, not '0'",
  },
  'a timeout beyond what a clock here can hold': {
    flags: { timeout: 1_000_001 },
    error: UsageError,
    says: '--timeout must be at most 1000000 seconds, not 1000001',
  },
  'such a timeout of the environment': {
    env: { RABBITCTL_TIMEOUT: '99999999999' },
    error: ConfigError,
    says: 'RABBITCTL_TIMEOUT must be at most 1000000 seconds, not 99999999999',
  },
  'a token and a user': {
    flags: { 'token-file': 'x', username: 'ops' },
    error: UsageError,
    says: '--token-file cannot be combined with a username or password',
  },
  'an invalid TLS version': {
    env: { RABBITCTL_TLS_MIN_VERSION: '1.3' },
    error: ConfigError,
    says: 'must be TLSv1.2 or TLSv1.3',
  },
  'two sources of a password': {
    flags: { 'password-stdin': true, 'password-file': 'x' },
    error: UsageError,
    says: 'cannot be combined',
  },
};

describe('settings refuse', () => {
  for (const [name, row] of Object.entries(refusals)) {
    it(name, async () => {
      const failure = await resolved({ file, ...row }).then(
        () => undefined,
        (error: CliError) => error,
      );
      expect(failure).toBeInstanceOf(row.error);
      expect(`${failure?.message} ${failure?.hint ?? ''}`).toMatch(row.says);
    });
  }

  it('notes each variable that may lead a named cluster elsewhere', async () => {
    const env = { RABBITCTL_URL: 'http://dev:15672', RABBITCTL_SSH: 'dev', RABBITCTL_NODE: 'rabbit@dev' };
    const variables = async (flags: object) =>
      (await resolved({ file, env, flags })).detour?.variables.map(({ value }) => value);
    expect(await variables({ cluster: 'prod' })).toEqual(Object.values(env));
    expect(await variables({ cluster: 'prod', url: 'http://x:1', node: 'rabbit@x' })).toEqual(['dev']);
    expect(await variables({})).toBeUndefined();
  });

  it('never shows a password of a URL', async () => {
    const failure = await resolved({ flags: { url: 'http://ops:s3cret@mq1:99999999' } }).catch(
      (error: CliError) => error,
    );
    expect(String((failure as CliError).message)).not.toContain('s3cret');
  });
});
