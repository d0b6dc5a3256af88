import { expect, it } from 'vitest';
import { isReplaced } from '../../../src/checks/survey/survey.ts';
import type { Member } from '../../../src/cluster/stored-runs/member.ts';
import type { BrokerProbe } from '../../../src/machines/broker/broker-service.ts';
import type { InstalledPackages } from '../../../src/machines/packages/package-manager.ts';
import type { Engine } from '../../../src/runs/engine/engine.ts';
import { inspectNode } from '../../../src/runs/engine/node-facts.ts';
import { nodeContext } from '../../../src/runs/engine/node-turn.ts';
import type { NodePlan } from '../../../src/runs/records/plan.ts';
import type { JobState } from '../../../src/ssh/launcher.ts';
import { withTool } from '../../cluster/with-tool.ts';

const noon = 1_795_600_000;
const runs: BrokerProbe = { service: 'active', instance: 'b:1:1', startedAt: noon, processes: 1, registered: true };
const down: BrokerProbe = {
  service: 'inactive',
  instance: undefined,
  startedAt: undefined,
  processes: 0,
  registered: false,
};
const old: InstalledPackages = {
  version: '4.0.5-1',
  rabbitmq: '4.0.5',
  installedAt: noon - 9000,
  held: false,
  packages: [],
};
const fresh: InstalledPackages = { ...old, version: '4.0.9-1', rabbitmq: '4.0.9', installedAt: noon + 100 };
const restarted: BrokerProbe = { ...runs, instance: 'b:2:2', startedAt: noon + 200 };

it.each<[string, BrokerProbe, InstalledPackages | undefined, boolean]>([
  ['a node with the old package', runs, old, false],
  ['one that was not restarted after the installation', runs, fresh, false],
  ['one that was started after it', restarted, fresh, true],
  ['one that was started in the same second', { ...restarted, startedAt: noon + 99 }, fresh, true],
  ['one that is down', down, fresh, false],
  ['one that says itself that it runs another version', { ...restarted, version: '4.0.5' }, fresh, false],
  ['in a restart: the same process', runs, undefined, false],
  ['in a restart: another process', restarted, undefined, true],
])('detects whether the broker was replaced: %s', (_, probe, installed, replaced) => {
  expect(isReplaced(probe, 'b:1:1', installed, { candidate: '4.0.9-1' })).toBe(replaced);
});

interface Shown {
  readonly probe: BrokerProbe;
  readonly installed?: InstalledPackages;
  readonly jobs?: Readonly<Record<string, JobState>>;
  readonly drained?: boolean;
}

function lookAtNode({ probe, installed = old, jobs = {}, drained = false }: Shown) {
  const fakeMember = (name: string, request: () => unknown): Member =>
    ({ name, node: withTool({ name, api: { request: async () => request() }, host: {} }) }) as unknown as Member;
  const peer = fakeMember('rabbit@mq2', () => [{ name: 'rabbit@mq1', running: true, being_drained: drained }]);
  const member: Member = {
    ...fakeMember('rabbit@mq1', () => []),
    service: { probe: async () => probe, stopArgv: [], startArgv: [] },
    launcher: { state: async (name: string) => jobs[name.split('-').at(-1) ?? ''] ?? { state: 'absent' } },
    packages: { installed: async () => installed },
  } as unknown as Member;
  const plan = { name: 'rabbit@mq1', instance: 'b:1:1', candidate: '4.0.9-1' } as NodePlan;
  const engine = {
    spec: { upgradesPackages: true },
    cluster: {},
    ...{ run: 'r', members: [member, peer], plan: { options: { kind: 'upgrade', timeouts: {} } } },
  } as unknown as Engine;
  return inspectNode(nodeContext(engine, member, plan, 'gate'));
}

const running: JobState = { state: 'running' };
const failed: JobState = { state: 'failed', code: 1 };

it.each<[string, Shown, string]>([
  ['runs as before', { probe: runs }, 'untouched'],
  ['is drained', { probe: runs, drained: true }, 'drained'],
  ['crashed and is started again by systemd', { probe: { ...down, service: 'activating' } }, 'untouched'],
  ['has a running stop job', { probe: runs, jobs: { stop: running } }, 'stopping'],
  ['stops', { probe: { ...runs, service: 'deactivating' } }, 'stopping'],
  ['is stopped', { probe: down }, 'down'],
  ['failed', { probe: { ...down, service: 'failed' } }, 'down'],
  ['has a running start job', { probe: down, installed: fresh, jobs: { start: running } }, 'starting'],
  ['boots the new version', { probe: { ...restarted, service: 'activating' }, installed: fresh }, 'starting'],
  [
    'fails to boot again and again',
    { probe: { ...down, service: 'activating' }, installed: fresh, jobs: { start: failed } },
    'starting',
  ],
  ['runs the new version', { probe: restarted, installed: fresh }, 'replaced'],
])('a node that %s', async (_, shown, phase) => {
  expect(await lookAtNode(shown)).toMatchObject({ phase });
});

it.each<[string, Shown, boolean]>([
  ['the old package', { probe: down }, false],
  ['the new one', { probe: down, installed: fresh }, true],
  ['half of it', { probe: down, installed: { ...fresh, version: '4.0.9-1 (half-configured)' } }, false],
  ['the new one while its installation goes on', { probe: down, installed: fresh, jobs: { install: running } }, false],
  ['the new one though its installation failed', { probe: down, installed: fresh, jobs: { install: failed } }, false],
])('detects whether the target is installed: %s', async (_, shown, onTarget) => {
  expect(await lookAtNode(shown)).toMatchObject({ onTarget });
});

it('reports a node that was drained after its restart', async () => {
  expect(await lookAtNode({ probe: restarted, installed: fresh, drained: true })).toMatchObject({
    phase: 'replaced',
    drained: true,
  });
});
