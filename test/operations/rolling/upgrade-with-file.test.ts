import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { Engine } from '../../../src/runs/engine/engine.ts';
import { machineOf } from '../simulation/restart-work.ts';
import { endedOf, openScene, statesOf } from '../simulation/scene.ts';
import { serves, versionOf } from '../simulation/world.ts';

vi.mock('node:fs/promises', () => import('../simulation/files-at-once.ts'));
vi.mock('../../../src/runs/reach/open-members.ts', async () => ({
  openMembers: (await import('../simulation/simulated-cluster.ts')).openSimulatedMembers,
}));
vi.mock('../../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('../simulation/owner.ts')).thisSimulatedOwner,
}));
vi.mock('../../../src/checks/machine/machine-inspection.ts', async (original) => ({
  ...(await original<typeof import('../../../src/checks/machine/machine-inspection.ts')>()),
  readLogTail: async () => 'BOOT FAILED\nrefused: Hunter-2\n',
}));

vi.mock('../../../src/runs/trial/upgrade-trial.ts', () => ({
  missingTrialWarnings: async () => [],
  // Like the real trial, it needs the local file.
  passTrial: async ({ plan }: Engine) => void (plan.options.trial && readFileSync(plan.options.put ?? '')),
}));

const [oldText, newText] = ['heartbeat = 60\n', 'heartbeat = 45\nmy_plugin.word = Hunter-2\n'];

function open(content = newText) {
  const scene = openScene();
  onTestFinished(() => {
    scene.end();
    expect(scene.world.violations).toEqual([]);
  });
  const put = join(scene.one.stateDirectory, '../50-limits.conf');
  writeFileSync(put, content);
  for (const node of scene.world.nodes) machineOf(node).settings = oldText;
  const nodes = () => scene.world.nodes.map((node) => [versionOf(node), machineOf(node).settings, serves(node)]);
  return { ...scene, put, nodes };
}

it.each(['prepare-machines', 'put-settings', 'install', 'await-boot'] as const)(
  'gives each node the file in its one turn, also after a kill in %s',
  async (killedIn) => {
    const scene = open();
    expect((await scene.useWith('run', { put: scene.put }, { killedIn })).killed).toBe(true);
    expect(await scene.use('resume'), endedOf(scene)).toMatchObject({ code: 0 });
    expect(scene.nodes()).toEqual(Array(3).fill(['4.0.9', newText, true]));
    expect(statesOf(scene).filter((state) => state === 'stop')).toHaveLength(3);
    expect(endedOf(scene)).toContain('RabbitMQ 4.0.9 runs on every node');
  },
);

it('hides the secret that a node refuses, and abort brings back the old package with the old file', async () => {
  const scene = open();
  for (const node of scene.world.nodes) machineOf(node).refuses = 'my_plugin';
  const { code, printed } = await scene.useWith('run', { put: scene.put });
  expect([code, endedOf(scene)]).toEqual([75, expect.stringContaining('refused: ***')]);
  expect(printed + JSON.stringify([scene.events, [...scene.world.parameters]])).not.toContain('Hunter');
  expect((await scene.use('abort')).code).toBe(76);
  expect(scene.nodes()).toEqual(Array(3).fill(['4.0.5', oldText, true]));
});

it('needs no local file once the machines have it', async () => {
  const scene = open();
  await scene.useWith('run', { put: scene.put, trial: true }, { killedIn: 'install' });
  rmSync(scene.put);
  expect(await scene.use('resume --take-over', {}, scene.other), endedOf(scene)).toMatchObject({ code: 0 });
  expect(scene.nodes()).toEqual(Array(3).fill(['4.0.9', newText, true]));
});

it('judges the nodes with the file', async () => {
  const scene = open('cluster_formation.node_cleanup.only_log_warning = false\n');
  expect((await scene.use('plan')).code).toBe(0);
  expect(await scene.useWith('plan', { put: scene.put })).toMatchObject({ code: 69 });
});

it('blocks if a node that is already upgraded would not get the file', async () => {
  const scene = open();
  await scene.useWith('run', { nodes: ['rabbit@mq3'] });
  const { code, printed } = await scene.useWith('plan', { put: scene.put });
  expect([code, printed]).toEqual([69, expect.stringMatching(/rolling-restart --put \S+ --nodes rabbit@mq3/)]);
});
