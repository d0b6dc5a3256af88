import { expect, test } from 'vitest';
import { withSettingsFile } from '../../../src/checks/preflight/advised-settings.ts';
import { deprecatedFeatures } from '../../../src/checks/preflight/features.ts';
import { withPrefetchWays } from '../../../src/checks/preflight/global-prefetch.ts';
import type { Verdict } from '../../../src/checks/preflight/verdict.ts';
import { commandToType } from '../../../src/text/advice.ts';
import { type Facts, member, survey, upgradeTo } from './surveys.ts';

const connected = {
  consumers: [{ queue: { name: 'celery', vhost: 'tasks' }, channel_details: { name: 'c' } }],
  channels: [{ name: 'c', global_prefetch_count: 4 }],
};

async function ofUpgrade({ log = '', conf = '', ...facts }: Facts & { log?: string; conf?: string }, to = '4.3.6') {
  const tools = { 'rabbitmq-server': { code: 0, stdout: `2030-01-10\n${log}` } };
  const files = { 'rabbitmq.conf': conf, 'advanced.config': '', enabled_plugins: '' };
  const cluster = survey([member('rabbit@mq1', { version: '3.13.7', tools, files, ...facts })]);
  return (await deprecatedFeatures(cluster, upgradeTo(to))).filter(({ rule }) => rule === 'global-prefetch');
}

test.each([
  [{}, []],
  [{ log: 'global_qos 2029-01-01' }, ['warning']],
  [{ log: 'global_qos 2030-01-10' }, ['blocker']],
  [{ answers: connected }, ['blocker']],
  [{ answers: connected, conf: 'deprecated_features.permit.global_qos = true' }, []],
  [{ answers: connected, conf: 'deprecated_features.permit.global_qos = false' }, []],
])('the upgrade to 4.3 asks for a decision only if global prefetch is in use, and once (%#)', async (facts, levels) => {
  expect((await ofUpgrade(facts)).map(({ level }) => level)).toEqual(levels);
  expect(await ofUpgrade(facts, '4.2.5')).toEqual([]);
});

test('one finding has all ways, and the advised file takes none of them', async () => {
  const ofVhost = (vhost: string, name: string): Verdict => ({
    check: 'clients',
    level: 'blocker',
    rule: 'global-prefetch',
    problem: `in ${vhost}`,
    objects: [{ kind: 'queue', vhost, name }],
  });
  const other: Verdict = { check: 'config', level: 'blocker', problem: 'other', settings: ['a.b = true'] };
  const verdicts = [
    ofVhost('a', 'celery'),
    ofVhost('b', 'mail.eu'),
    ...(await ofUpgrade({ answers: connected })),
    other,
  ];
  const keep = (pattern: string, put?: string) =>
    commandToType('rolling-upgrade', [], { 'keep-classic': pattern, put });
  const found = withSettingsFile(withPrefetchWays(verdicts, { keep, kept: '^old' }));
  expect(found.map(({ advice }) => advice?.match(/(?<=^ +|: )(echo|rabbitctl) .*/gm))).toEqual([
    [
      "echo 'deprecated_features.permit.global_qos = true' > 90-global_qos.conf",
      "rabbitctl rolling-upgrade --keep-classic '^old|^(?:celery|mail'\\\\'.eu)$' --put 90-global_qos.conf",
      "echo 'deprecated_features.permit.global_qos = false' > 90-global_qos.conf",
      'rabbitctl rolling-restart --put 90-global_qos.conf',
    ],
    ["echo 'a.b = true' > 90-b.conf", 'rabbitctl rolling-restart --put 90-b.conf'],
  ]);
  expect(found[0]?.override).toBeUndefined();
  const [celery] = withPrefetchWays([{ ...ofVhost('a', 'celery'), rule: 'celery-prefetch' }], { keep });
  expect(celery?.advice?.match(/(?<=(rabbitctl|echo) \S+ )\S+/g)).toEqual(['--keep-classic']);
});
