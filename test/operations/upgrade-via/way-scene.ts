import type { RunOptions } from '../../../src/cluster/stored-runs/run-options.ts';
import { runClusterState } from '../../../src/runs/engine/engine.ts';
import type { ClusterProcedure } from '../../../src/runs/engine/procedure.ts';
import type { MigrationRunOptions } from '../../../src/runs/migration/options.ts';
import type { Scene, SceneOptions } from '../simulation/scene.ts';
import { versionOf, type World } from '../simulation/world.ts';

let current: World | undefined;

export const offeredVersions = async (): Promise<readonly string[]> => current?.shape.between ?? [];

export const wayFrom = (
  old: string,
  options: Partial<RunOptions> = {},
  between = ['3.13.6-1', '3.13.7-1', '4.1.3-1', '4.2.5-1'],
): SceneOptions => ({
  shape: { old, new: '4.3.0-1', khepri: false, between },
  options: {
    kind: 'upgrade-via',
    target: '4.3.0',
    via: 'auto',
    khepri: true,
    featureFlags: 'ask',
    overrides: [],
    ...options,
  },
});

/** Gives the cluster the feature flags of the way, all off, and no classic queue. */
export function prepareWay(scene: Scene): Scene {
  const { world } = scene;
  current = world;
  world.restartOnly = false;
  world.queues.splice(0, Infinity, ...world.queues.filter(({ type }) => type !== 'classic'));
  for (const [name, since] of Object.entries({
    message_containers: '3.13.0',
    'rabbitmq_4.2.0': '4.2.0',
    khepri_db: '4.2.0',
  }))
    world.flags.push({ name, since, state: 'disabled', stability: 'stable' });
  return scene;
}

export function addMirroredQueue({ world }: Scene, name = 'orders'): void {
  world.policies.set('ha', {
    pattern: '^orders',
    'apply-to': 'all',
    priority: 0,
    definition: { 'ha-mode': 'all', 'max-length': 5 },
  });
  world.queues.push({ name, type: 'classic', members: ['rabbit@mq1'], leader: 'rabbit@mq1' });
}

export const versionsIn = ({ world }: Scene): readonly string[] => [...new Set(world.nodes.map(versionOf))].toSorted();

/** The simulation has no messages. This migration only changes the type of the queues; real hosts test the real one. */
export const simulatedMigration: ClusterProcedure = {
  plan: async (cluster, { members }, options) => {
    const queues = current?.queues.filter(({ type }) => type === 'classic') ?? [];
    const task = JSON.stringify({
      way: 'in-place',
      vhost: '/',
      defaultQueueType:
        (options as MigrationRunOptions).migration?.['default-queue-type'] === 'quorum' ? 'quorum' : undefined,
      copies: [],
      done: [],
      queues,
      predictedSeconds: 12 * queues.length,
    });
    const plan = { cluster: cluster.name, options, nodes: [], members: members.map(({ name }) => name), task };
    return { plan: { ...plan, toDo: queues.length > 0 ? ['replace'] : [] }, verdicts: [] };
  },
  run: async (engine) => {
    await runClusterState(engine, 'replace', async () => {
      current?.log(`queues are converted on ${(await engine.cluster.version()).rabbitmq}`);
      for (const queue of current?.queues.filter(({ type }) => type === 'classic') ?? [])
        Object.assign(queue, { type: 'quorum', members: engine.plan.members });
    });
    return undefined;
  },
  progress: async () => ({ details: ['moving'] }),
  planAbort: async () => ({ lines: ['Clients are let in.'], go: async () => ({ message: 'clients are let in' }) }),
};
