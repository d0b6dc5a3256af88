import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { openCluster } from '../../src/cluster/open.ts';
import { emptyConfig } from '../../src/config/config-file.ts';
import { parseEnvConf } from '../../src/config/local-broker.ts';
import { resolveSettings, type SettingsFlags } from '../../src/config/settings.ts';
import { Unavailable } from '../../src/errors.ts';
import { fakeApi } from '../commands/fakes.ts';
import { seeded } from '../helpers/properties.ts';

test.each([
  ['# NODENAME=rabbit\n', undefined, false],
  ['NODENAME=app@localhost # Zulip\n', 'app@localhost', false],
  ['export RABBITMQ_NODENAME="a"\nNODENAME=b\nUSE_LONGNAME=\'Yes\'', 'a', true],
  ['NODENAME=rabbit@$(hostname -f)\nUSE_LONGNAME=true', null, true],
  ['if [ -f /x ]; then\n  NODENAME=a\nfi', null, false],
  ['. /etc/default/rabbitmq', null, false],
])('reads %j', (text, nodeName, longnames) => {
  expect(parseEnvConf(text)).toEqual({ nodeName, longnames });
});

test('a name that it reads is the one that sh assigns', async () => {
  const line = fc
    .tuple(
      fc.constantFrom('', 'export ', '# ', ' ', 'X=1 ', 'X_'),
      fc.constantFrom('NODENAME', 'RABBITMQ_NODENAME'),
      fc.constantFrom('a', 'b@h.x', '"c@h"', "'d'", '', '$X', 'e#f', 'g # h', 'i; true'),
    )
    .map(([before, name, value]) => `${before}${name}=${value}`);
  const property = fc.property(fc.array(line, { maxLength: 3 }), (lines) => {
    const { nodeName } = parseEnvConf(lines.join('\n'));
    const script = `${lines.join('\n')}\nprintf %s "\${RABBITMQ_NODENAME:-$NODENAME}"`;
    if (nodeName !== null) expect(nodeName ?? '').toBe(execFileSync('sh', ['-c', script], { encoding: 'utf8' }));
  });
  await fc.assert(property, seeded(100));
});

function target(text: string, flags: SettingsFlags = {}, { env = {} } = {}) {
  const broker = { hasTools: true, file: 'env.conf', ...parseEnvConf(text) };
  const machine = { hostname: 'mq1', fqdn: 'mq1.lan', user: 'me', broker };
  const [{ name, api, ssh }] = resolveSettings({ flags, env, config: emptyConfig, machine }).nodes;
  return [name.value, new URL(api.url.value).hostname, ssh.host.value];
}

test('the local node is the one of the file, unless another is named', () => {
  expect(target('NODENAME=app@alias')).toEqual(['app@alias', 'localhost', undefined]);
  expect(target('USE_LONGNAME=true')).toEqual(['rabbit@mq1.lan', 'localhost', undefined]);
  expect(target('USE_LONGNAME=true', { node: 'two' })).toEqual(['two@mq1.lan', 'localhost', undefined]);
  expect(target('NODENAME=app@$HOSTNAME')).toEqual([undefined, 'localhost', undefined]);
  expect(target('NODENAME=app', {}, { env: { RABBITMQ_NODENAME: 'other' } })[0]).toBe('other@mq1');
});

test.each<readonly [SettingsFlags, boolean, string | undefined, string | undefined]>([
  [{ node: 'rabbit@mq2' }, true, 'mq2', 'first'],
  [{ node: 'rabbit@mq2', tunnel: true }, true, 'mq2', 'last'],
  [{ node: 'rabbit@mq2' }, false, 'mq2', 'last'],
  [{ node: 'rabbit@mq2', ssh: 'other' }, true, 'other', undefined],
  [{ node: 'rabbit@localhost', ssh: 'other' }, false, 'other', undefined],
  [{ node: 'rabbit@mq1' }, true, undefined, undefined],
])('with %j, as a tool: %s, the SSH host is %s and the cookie comes %s', (flags, actsAsTool, host, order) => {
  const broker = { hasTools: true, file: 'env.conf', ...parseEnvConf('') };
  const machine = { hostname: 'mq1', user: 'me', broker, actsAsTool };
  const [{ ssh }] = resolveSettings({ flags, env: {}, config: emptyConfig, machine }).nodes;
  expect([ssh.host.value, ssh.localTools]).toEqual([host, order]);
});

test('a computed name comes from the tool, then from HTTP, then from the host name', async () => {
  const broker = { hasTools: true, file: 'env.conf', ...parseEnvConf('. /etc/default/rabbitmq') };
  const machine = { hostname: 'mq1', user: 'me', broker };
  const settings = resolveSettings({ flags: {}, env: {}, config: emptyConfig, machine });
  const found = (node: string | undefined, overview: unknown) => {
    const run = async () => ({ stdout: JSON.stringify({ node }), stderr: '', code: node ? 0 : 69, seconds: 0 });
    const openApi = () => fakeApi({ 'GET overview': overview });
    return openCluster(settings, { env: {}, warn: () => {}, openApi, openHost: () => ({ run }) as never }).target();
  };
  const named = await found('app@mq1', { node: 'other@mq1' });
  expect(named.name).toBe('app@mq1');
  await expect(named.api.request('GET', 'users' as never)).rejects.toThrow('answered by other@mq1');
  expect((await found(undefined, { node: 'other@mq1' })).name).toBe('other@mq1');
  expect((await found(undefined, new Unavailable('refused'))).name).toBe('rabbit@mq1');
});
