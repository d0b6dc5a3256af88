import { afterEach, describe, expect, it, vi } from 'vitest';
import type { RunKind } from '../../src/cluster/stored-runs/run-kind.ts';
import { FileError } from '../../src/errors.ts';
import { Journal } from '../../src/runs/records/journal.ts';
import { killColdBackup, killRestore, killShardedDeclaration, killShardedDeletion } from '../hosts/kills.ts';
import { killEverywhere } from '../hosts/migration/kills.ts';
import { killVhostMove } from '../hosts/move-vhost/kills.ts';
import { killMoveAtEveryRequest } from './move-kills.ts';
import { openIncident, type SimulatedCause } from './simulation/incidents.ts';
import type { Fate } from './simulation/life.ts';
import type { Action } from './simulation/operator.ts';
import { openScene, type Scene, type SceneOptions, statesOf } from './simulation/scene.ts';
import { killWayAtAnyStep } from './upgrade-via/kills.ts';

vi.mock('node:fs/promises', () => import('./simulation/files-at-once.ts'));
vi.mock('../../src/runs/reach/open-members.ts', async () => {
  const cluster = await import('./simulation/simulated-cluster.ts');
  return { openMembers: cluster.openSimulatedMembers, openOutsiders: cluster.openSimulatedOutsiders };
});
vi.mock('../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('./simulation/owner.ts')).thisSimulatedOwner,
}));

const [mq1, mq2, mq3, mq4] = ['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3', 'rabbit@mq4'] as const;

interface SoundCluster {
  readonly scene: SceneOptions;
  /** Nodes that have not joined the cluster yet. */
  readonly nonMembers?: readonly string[];
  /** Runs first. */
  readonly first?: (scene: Scene) => Promise<unknown>;
}

type Simulated = SoundCluster | { readonly incident: SimulatedCause };

/** An operation that needs more than these clusters have. The test file that has its scene calls this function. */
interface TestedElsewhere {
  readonly killTest: (...scene: never[]) => Promise<unknown>;
}

/** A new kind of run does not compile until it is simulated here or has a kill test. */
const kinds: Readonly<Record<RunKind, Simulated | [Simulated, ...Simulated[]] | TestedElsewhere>> = {
  upgrade: { scene: {} },
  'upgrade-all-at-once': { scene: { options: { kind: 'upgrade-all-at-once' } } },
  restart: { scene: { options: { kind: 'restart' } } },
  'restart-node': { scene: { options: { kind: 'restart-node', nodes: [mq2], overrides: [] } } },
  'drain-node': { scene: { options: { kind: 'drain-node', nodes: [mq2], overrides: [] } } },
  'add-node': { scene: { size: 4, options: { kind: 'add-node', nodes: [mq4], overrides: [] } }, nonMembers: [mq4] },
  'remove-node': { scene: { options: { kind: 'remove-node', nodes: [mq3], overrides: [] } } },
  'replace-node': {
    scene: { size: 4, options: { kind: 'replace-node', nodes: [mq3, mq4], overrides: [] } },
    nonMembers: [mq4],
  },
  'create-cluster': {
    scene: { options: { kind: 'create-cluster', nodes: [mq1, mq2, mq3], overrides: [] } },
    nonMembers: [mq2, mq3],
  },
  'stop-cluster': { scene: { options: { kind: 'stop-cluster', overrides: [] } } },
  'start-cluster': {
    scene: { options: { kind: 'start-cluster', overrides: [] } },
    first: (scene) => scene.useWith('run', { kind: 'stop-cluster' }),
  },
  // One incident for each remedy.
  'repair-node': [{ incident: 'stopped' }, { incident: 'partitioned' }, { incident: 'empty' }],
  'upgrade-via': { killTest: killWayAtAnyStep },
  'move-messages': { killTest: killMoveAtEveryRequest },
  'move-vhost': { killTest: killVhostMove },
  'migrate-queues': { killTest: killEverywhere },
  'change-queue': { killTest: killEverywhere },
  backup: { killTest: killColdBackup },
  restore: { killTest: killRestore },
  'declare-sharded-queue': { killTest: killShardedDeclaration },
  'delete-sharded-queue': { killTest: killShardedDeletion },
};

const simulated = Object.entries(kinds).flatMap(([kind, entry]) =>
  'killTest' in entry
    ? []
    : [entry].flat().map((one) => ['incident' in one ? `${kind}, ${one.incident}` : kind, one] as const),
);

let current: Scene | undefined;
async function open(kind: Simulated): Promise<Scene> {
  current?.end();
  current = 'incident' in kind ? openIncident(kind.incident) : await openSoundCluster(kind);
  return current;
}

async function openSoundCluster({ scene: options, nonMembers = [], first }: SoundCluster): Promise<Scene> {
  const scene = openScene(options);
  const { world } = scene;
  world.queues.length = 0;
  world.queues.push({
    name: 'orders',
    type: 'quorum',
    members: [mq1, mq2, mq3].filter((name) => !nonMembers.includes(name)),
    leader: mq1,
  });
  world.flags.push({ name: 'maintenance_mode_status', state: 'enabled', stability: 'stable' });
  for (const name of nonMembers) world.nonMembers.add(name);
  await first?.(scene);
  return scene;
}
afterEach(() => {
  current?.end();
  current = undefined;
});

/** The commands that `status` offers, in order: resume, then abort. */
const offered = (printed: string): readonly Action[] =>
  [...printed.matchAll(/^To .*?: {2,}(.+)$/gm)].map(([, command]) => command as Action);

describe.each(simulated)('%s', (_, kind) => {
  it('gives the lock back if it cannot begin its journal', async () => {
    const scene = await open(kind);
    const write = vi.spyOn(Journal.prototype, 'write').mockImplementation(() => {
      throw new FileError('no space is left');
    });
    const { error } = await scene.use('run').finally(() => write.mockRestore());
    expect([error?.hint, scene.world.parameters.size]).toEqual([expect.stringContaining('released its lock'), 0]);
    expect(offered((await scene.use('status')).printed)).toEqual([]);
    expect(await scene.use('run')).toMatchObject({ code: 0, error: undefined });
  });

  it.each(['killed', 'interrupted'])('%s in any state: what status offers works', async (how) => {
    const whole = await open(kind);
    const before = statesOf(whole).length;
    expect(await whole.use('run')).toMatchObject({ code: 0, error: undefined });
    const states = [...new Set(statesOf(whole).slice(before))] as NonNullable<Fate['killedIn']>[];
    for (const [index, state] of states.entries()) {
      for (const at of [0, 1]) {
        const scene = await open(kind);
        await scene.use('run', how === 'killed' ? { killedIn: state } : { interruptedIn: state });
        // Half of them from another machine, after the heartbeat has gone stale.
        const desk = (index + at) % 2 === 0 ? scene.one : scene.other;
        await scene.sleep(60);
        const { printed } = await scene.use('status', {}, desk);
        const commands = offered(printed);
        const command = commands[at];
        const where = `${state}, at desk ${desk.host}:\n${printed}`;
        if (command === undefined) {
          expect(scene.world.parameters.size, where).toBe(0);
          continue;
        }
        const { code, error } = await scene.use(command, {}, desk);
        expect({ command, code, error }, where).toEqual({ command, code: at === 0 ? 0 : 76, error: undefined });
        expect(scene.world.parameters.size, where).toBe(0);
        expect(offered((await scene.use('status', {}, desk)).printed), where).toEqual([]);
        expect(scene.world.violations, where).toEqual([]);
      }
    }
  });
});
