import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { splitCommandLine } from '../../src/cli/parsing/bridge.ts';
import { parseInput } from '../../src/cli/parsing/parse.ts';
import { inSeveralHops, upgradeCommand } from '../../src/cluster/stored-runs/command-line.ts';
import RollingUpgrade from '../../src/commands/rolling-upgrade.ts';
import { type UpgradeFlags, upgradeOptionsOf } from '../../src/operations/rolling-upgrade/options.ts';
import { queueTypeFor } from '../../src/run-options/conversion.ts';
import { commandLinesIn } from '../cli/example-words.ts';
import { seeded } from '../helpers/properties.ts';
import { table } from '../surface/snapshot.ts';

const values: Record<string, string> = {
  erlang: '27',
  via: '4.1.3,4.2.5',
  put: "it's new/90-a.conf",
  nodes: 'mq1,mq2',
  canary: '1',
  soak: '2m',
  'backup-dir': '-old backups',
  'state-timeout': 'install=15m,verify=20',
  packages: 'dnf',
  'parallel-stage': '2',
  'feature-flags': 'enable',
  'keep-classic': '^(celery|mail)$',
  'default-queue-type': 'a,b=c=quorum',
  'dead-letter-strategy': 'at-least-once',
  'delivery-limit': '50',
};

/** The operator's programs, and the options that concern one invocation instead of the run. */
const notRepeated =
  /^(to|hook-.*|.*-command|commands-on|trial|details|measure|progress|detailed-exit-codes|take-over|accept)$/;

const everyOption = Object.keys(RollingUpgrade.flags)
  .filter((name) => !notRepeated.test(name))
  .map((name) => (name in values ? `--${name}=${values[name]}` : `--${name}`));

async function optionsOf(argv: readonly string[]) {
  const { flags } = await parseInput(RollingUpgrade, 'rolling-upgrade', argv);
  return upgradeOptionsOf(flags as UpgradeFlags);
}

async function typedAgain(line: string) {
  const [words = []] = commandLinesIn(line);
  return optionsOf(splitCommandLine(words, table).argv);
}

it.each(everyOption)('the advised upgrade keeps %s', async (option) => {
  const converts = /^--(keep-classic|default-queue-type|delivery-limit|dead-letter-strategy)=/.test(option)
    ? ['--migrate-queues']
    : [];
  const needed = { '--cold-backup': ['--backup-dir=here'], '--drain-queues': ['--all-at-once'] }[option] ?? converts;
  const options = await optionsOf(['--to=4.3.6', option, ...needed]);
  expect(options).not.toEqual(await optionsOf(['--to=4.3.6', ...needed]));
  expect(await typedAgain(upgradeCommand(options, {}))).toEqual(options);
});

it('the advised upgrade keeps every valid combination of options', async () => {
  const property = fc.property(fc.shuffledSubarray(everyOption, { maxLength: 8 }), async (given) => {
    const options = await optionsOf(['--to=4.3.6', ...given]).catch(() => undefined);
    fc.pre(options !== undefined);
    expect(await typedAgain(upgradeCommand(options, {}))).toEqual(options);
  });
  await fc.assert(property, seeded(100));
});

it('keeps a queue type for all virtual hosts beside those for single ones', async () => {
  const types = ['mesh=quorum', 'classic', 'shop=quorum'].map((word) => `--default-queue-type=${word}`);
  const options = await optionsOf(['--to=4.3.6', '--migrate-queues', ...types]);
  expect(['mesh', 'shop', 'mes'].map((vhost) => queueTypeFor(options.conversion ?? {}, vhost))).toEqual([
    'quorum',
    'quorum',
    'classic',
  ]);
  expect(await typedAgain(upgradeCommand(options, {}))).toEqual(options);
});

it('adds no option that was not given, and no consent', async () => {
  const options = { ...(await optionsOf(['--to=4.3.6'])), yes: true } as const;
  expect(upgradeCommand(options, { put: 'a.conf' }, ['plan'])).toBe(
    'rabbitctl rolling-upgrade --to 4.3.6 --put a.conf plan',
  );
});

const commands = ['install', 'stage', 'stop', 'start', 'version'].map(
  (name) => `--${name}-command=/opt/${name} {node}`,
);

it.each([
  ['--hook-before=/opt/lb "take out" {node}', '--hook-after=/opt/lb', '--hook-on=node'],
  ['--packages=command', ...commands, '--commands-on=local'],
])("the advised upgrade keeps the operator's programs: %s", async (...given) => {
  const options = await optionsOf(['--to=4.3.6', ...given]);
  expect(await typedAgain(upgradeCommand(options, {}))).toEqual(options);
});

it('hides a secret of a hook, as the JSON of a plan does', async () => {
  const options = await optionsOf(['--to=4.3.6', '--hook-before=/opt/notify --password s3cret']);
  expect(upgradeCommand(options, {})).toContain(`--hook-before '["/opt/notify","--password","***"]'`);
});

it.each([
  [['--nodes=mq1', '--hook-before=/opt/lb', '--feature-flags=leave'], 'ask'],
  [['--all-at-once', '--drain-queues', '--feature-flags=enable'], 'enable'],
])('%j becomes a valid upgrade in several hops', async (given, featureFlags) => {
  const options = await optionsOf(['--to=4.3.6', ...given]);
  expect(await typedAgain(upgradeCommand(options, inSeveralHops(options)))).toMatchObject({
    via: 'auto',
    featureFlags,
  });
});

it('does not advise the feature flags that a way enables after a hop', async () => {
  const hop = { ...(await optionsOf(['--to=4.3.6', '--via=auto'])), kind: 'upgrade', featureFlags: 'enable' } as const;
  expect(upgradeCommand(hop, {})).not.toContain('--feature-flags');
});
