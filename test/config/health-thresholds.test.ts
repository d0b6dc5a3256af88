import { expect, test } from 'vitest';
import { settingsReport } from '../../src/commands/settings.ts';
import { parseConfig } from '../../src/config/config-parser.ts';
import { parseThreshold, resolveThreshold } from '../../src/config/health-thresholds.ts';
import { resolveSettings } from '../../src/config/settings.ts';

test.each([
  ['80', [80]],
  ['80, 95.5', [80, 95.5]],
  ['off', []],
  ['', undefined],
  ['-1', undefined],
  ['80%', [80]],
])('%j as a threshold', (text, given) => {
  expect(parseThreshold('memory', text)).toEqual(given);
});

test('missing thresholds get defaults; the warning never passes the critical value', () => {
  expect(resolveThreshold('memory', undefined)).toEqual({ warning: 80, critical: 95 });
  expect(resolveThreshold('memory', [70])).toEqual({ warning: 70, critical: 95 });
  expect(resolveThreshold('memory', [97])).toEqual({ warning: 97, critical: 97 });
  expect(resolveThreshold('disk', [100])).toEqual({ warning: 100, critical: 100 });
  expect(resolveThreshold('queue-length', [5])).toEqual({ warning: 5, critical: undefined });
  expect(resolveThreshold('memory', [])).toEqual({ warning: undefined, critical: undefined });
});

const settingsOf = async (text: string) => {
  const { config } = await parseConfig(text, '/etc/rabbitctl.toml');
  return resolveSettings({ flags: {}, env: {}, config, machine: { hostname: 'lap', user: 'ops' } });
};

test('thresholds of a cluster override general ones and keep their origin', async () => {
  const settings = await settingsOf(`default = "prod"
[defaults]
health = { memory = 70, queue_length = [5000, 50000] }
[clusters.prod]
nodes = ["rabbit@mq1"]
health = { queue_length = false, skip = ["clock"] }
`);
  expect(settings.health).toEqual({
    memory: { value: [70], origin: 'defaults in /etc/rabbitctl.toml:3' },
    'queue-length': { value: [], origin: 'clusters.prod in /etc/rabbitctl.toml:6' },
    skip: { value: ['clock'], origin: 'clusters.prod in /etc/rabbitctl.toml:6' },
  });
  const rows = settingsReport(settings).filter(({ name }) => name.startsWith('health'));
  expect(rows.map(({ name, value }) => [name, value])).toEqual([
    ['health memory', ['70']],
    ['health queue-length', 'off'],
    ['health skip', ['clock']],
  ]);
});

test.each([
  ['memory = "much"', 'memory takes a percentage such as 80%'],
  ['memory = [90, 80]', 'the warning value of memory (90) must not be above the critical value (80)'],
  ['memroy = 80', "unknown key 'memroy'"],
])('%s is refused', async (line, says) => {
  await expect(settingsOf(`[defaults.health]\n${line}\n`)).rejects.toThrow(says);
});

test('the config file takes values with units', async () => {
  const settings = await settingsOf('[defaults]\ntimeout = "2m"\nhealth = { disk = ["2GB", 500], memory = "80%" }');
  expect(settings).toMatchObject({
    timeout: { value: 120 },
    health: { disk: { value: [2000, 500] }, memory: { value: [80] } },
  });
});
