import { expect, it } from 'vitest';
import { upgradeTexts } from '../../../src/operations/rolling-upgrade/texts.ts';
import { type RunStatus, rollbackText, statusJson, statusText } from '../../../src/runs/progress/status-text.ts';
import { commands } from './look.ts';
import { noon } from './recorded-run.ts';

const status: RunStatus = {
  ...{ run: '20261125-120000-3f2a', kind: 'upgrade', cluster: 'prod', target: '4.0.9' },
  ...{ started: new Date(noon).toISOString(), standing: 'paused', claim: 'ours', heartbeatAge: 754 },
  owner: { user: 'deploy', host: 'bastion', pid: 4711 },
  ...{
    node: 'rabbit@mq2',
    state: 'await-boot',
    message: 'timed out after 900 s: the node does not answer',
    hint: 'See its log.',
  },
  nodes: [
    { name: 'rabbit@mq1', standing: 'done', running: '4.0.9', installed: '4.0.9-1', service: 'active', drained: false },
    {
      ...{ name: 'rabbit@mq2', standing: 'half-way', installed: '4.0.9-1', service: 'failed' },
      wayBack: [['apt-get', 'install', '--allow-downgrades', 'rabbitmq-server=4.0.5-5']],
    },
    { name: 'rabbit@mq3', standing: 'to-do', running: '4.0.5', problem: 'mq3 is not reached' },
  ],
};

it('shows the owner, the current step, each node, and how to resume or roll back', () => {
  expect(statusText(status, commands, upgradeTexts)).toBe(`rolling-upgrade of prod to 4.0.9, run 20261125-120000-3f2a
  started 2026-11-25 12:00:00 by deploy on bastion (process 4711), last heartbeat 12 min 34 s ago
  paused, in await-boot of rabbit@mq2: timed out after 900 s: the node does not answer
    See its log.

  node        progress              version  package  service  drained
  rabbit@mq1  done                  4.0.9    4.0.9-1  active   no
  rabbit@mq2  half-way: await-boot  -        4.0.9-1  failed   -
  rabbit@mq3  to do                 4.0.5    -        -        -        mq3 is not reached

To roll rabbit@mq2 back to its previous packages, run as root on its machine:
  apt-get install --allow-downgrades rabbitmq-server=4.0.5-5

To resume:  ${commands.resume}
To abort:   ${commands.abort}`);
});

it('shows no manual rollback while the run works', () => {
  expect(statusText({ ...status, standing: 'at-work' }, commands, upgradeTexts)).not.toContain('apt-get');
  expect(statusText({ ...status, standing: 'silent' }, commands, upgradeTexts)).toContain('apt-get');
});

it('says that local custom commands belong on this machine', () => {
  const local = { ...status, hasLocalCommands: true };
  expect(statusText(local, commands, upgradeTexts)).toContain(
    'run your own commands here, and any others as root on its machine:',
  );
  expect(statusJson(local)).toEqual(statusJson(status));
});

it.each([
  [true, true, ['  install "a b"', "  mv 'a b'", '  start "a b"']],
  [true, false, ["  install 'a b'", "  mv 'a b'", "  start 'a b'"]],
  [false, true, ["  install 'a b'", "  mv 'a b'", "  start 'a b'"]],
])('quotes each command of a rollback for its shell: Windows %s, local %s', (windows, hasLocalCommands, expected) => {
  const wayBack = ['install', 'mv', 'start'].map((program) => [program, 'a b']);
  const [lines] = rollbackText({ name: 'a', standing: 'half-way', wayBack }, { ...status, hasLocalCommands }, windows);
  expect(lines?.slice(1)).toEqual(expected);
});

it('suggests no commands for an active run', () => {
  const text = statusText({ ...status, standing: 'at-work', nodes: [] }, commands, upgradeTexts);
  expect(text).toContain('running, in await-boot of rabbit@mq2\n');
  expect(text).not.toContain('rabbitctl');
});

it('prints the status as JSON', () => {
  expect(statusJson(status)).toEqual({ version: 1, ...status });
});
