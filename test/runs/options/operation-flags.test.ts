import { expect, it } from 'vitest';
import { UsageError } from '../../../src/errors.ts';
import { type UpgradeFlags, upgradeOptionsOf } from '../../../src/operations/rolling-upgrade/options.ts';
import { checkOptions, checkTimeouts, runOptionsOf } from '../../../src/runs/options/operation-flags.ts';
import { specs } from '../../operations/specs.ts';

const plain: UpgradeFlags = {
  ...{ nodes: undefined, canary: undefined, soak: undefined, 'hook-before': undefined, 'hook-after': undefined },
  ...{ 'hook-on': 'local', 'state-timeout': {}, 'backup-dir': undefined, 'cold-backup': false },
};
const upgrade: UpgradeFlags = { ...plain, to: '4.0.9', packages: 'auto' };
const own: Partial<UpgradeFlags> = {
  ...{ packages: 'command', 'install-command': ['i', '{version}'], 'stop-command': ['s'] },
  ...{ 'start-command': ['t'], 'version-command': ['v'], 'commands-on': 'local' },
};

it('leaves omitted options unset or at their defaults', () => {
  expect(upgradeOptionsOf(upgrade)).toEqual({
    ...{ kind: 'upgrade', target: '4.0.9', soak: 0, parallelStage: 5, timeouts: {}, packages: 'auto', hold: false },
    ...{ coldBackup: false, overrides: [], featureFlags: 'ask', khepri: false },
  });
});

it('accepts every flag', () => {
  const asked: UpgradeFlags = {
    ...{ ...upgrade, ...own, nodes: ['rabbit@mq2'], canary: 1, soak: 30, 'backup-dir': '/b', 'cold-backup': true },
    ...{ 'hook-before': ['/h', 'x'], 'hook-on': 'node', 'state-timeout': { install: 9 }, hold: true, khepri: true },
    ...{ 'allow-unsupported-path': true, 'allow-small-disk': false, 'parallel-stage': 2, 'feature-flags': 'leave' },
  };
  expect(upgradeOptionsOf(asked)).toMatchObject({
    ...{ nodes: ['rabbit@mq2'], canary: 1, soak: 30, backupDir: '/b', coldBackup: true, timeouts: { install: 9 } },
    ...{ hookBefore: { argv: ['/h', 'x'], where: 'node' }, overrides: ['unsupported-path'], parallelStage: 2 },
    ...{ hold: true, khepri: true, featureFlags: 'leave' },
    commands: { install: ['i', '{version}'], stop: ['s'], start: ['t'], version: ['v'], where: 'local' },
  });
});

it.each<[string, UpgradeFlags, string]>([
  ['an upgrade without a version', { ...plain, packages: 'auto' }, 'missing target version'],
  ['cold backups to nowhere', { ...upgrade, 'cold-backup': true }, 'needs --backup-dir'],
  ['a time for a state that there is not', { ...upgrade, 'state-timeout': { instal: 9 } }, 'unknown state instal'],
  ['own commands for apt', { ...upgrade, 'stop-command': ['s'] }, 'need --packages command'],
  ['half of the commands', { ...upgrade, ...own, 'version-command': undefined }, 'and --version-command'],
])('refuses %s', (_, asked, expected) => {
  expect(() => checkOptions(specs.upgrade, 'run', asked, () => upgradeOptionsOf(asked))).toThrow(UsageError);
  expect(() => checkOptions(specs.upgrade, 'run', asked, () => upgradeOptionsOf(asked))).toThrow(expected);
});

it('a restart with custom commands needs all three, but no package manager', () => {
  const three: UpgradeFlags = { ...plain, 'stop-command': ['s'], 'start-command': ['t'], 'version-command': ['v'] };
  expect(runOptionsOf('restart', three)).toMatchObject({
    ...{ packages: 'command', commands: { stop: ['s'], start: ['t'], version: ['v'], where: 'node' } },
  });
  expect(() => runOptionsOf('restart', { ...three, 'version-command': undefined })).toThrow('--version-command');
});

it('suggests the closest state name', () => {
  try {
    checkTimeouts(specs.restart, { 'state-timeout': { 'await-bot': 9 } });
  } catch (error) {
    expect((error as UsageError).hint).toBe('Did you mean await-boot?');
  }
});

it('only plan and run need a target', () => {
  const asked = (action: 'resume' | 'plan' | undefined) => () =>
    checkOptions(specs.upgrade, action, plain, () => upgradeOptionsOf(plain));
  expect(asked('resume')).not.toThrow();
  expect(asked('plan')).toThrow(UsageError);
  expect(asked(undefined)).toThrow(UsageError);
});
