import { vi } from 'vitest';
import { CliError } from '../../../src/errors.ts';
import { type OfflineRun, restoreNodes } from '../../../src/operations/restore/offline-steps.ts';
import type { OfflineSurvey } from '../../../src/operations/restore/offline-survey.ts';
import { replaceNodeData } from '../../../src/runs/backup-files/node-data.ts';
import {
  dataLocationScript,
  isRestoredScript,
  listPreviousDataScript,
} from '../../../src/runs/backup-files/node-data-scripts.ts';
import { script } from '../../../src/ssh/script.ts';
import { Life } from '../simulation/life.ts';
import { thisSimulatedOwner } from '../simulation/owner.ts';
import { openScene, type Scene } from '../simulation/scene.ts';
import { openSimulatedOutsiders, simulatedCluster } from '../simulation/simulated-cluster.ts';
import { answers, closing, losesPower, mq1, mq3, row, runs, sets } from './table.ts';

const placesScript = script('runs/backup-files/scripts/data-places.sh');

/** A restore has no `resume`: the same command continues it. */
async function restore({ world }: Scene): Promise<void> {
  const life = new Life(world.timeline, world.random.fork('restore'), thisSimulatedOwner(), {});
  const names = world.nodes.map(({ name }) => name);
  const members = await openSimulatedOutsiders(simulatedCluster(world, life), names);
  const nodes = members.map((member) => ({
    member,
    node: { name: member.name, replicas: 0 },
    files: [],
    verdicts: [],
  }));
  const run = {
    console: { clock: life.clock, signal: life.interrupt.signal, print: () => {} },
    plan: { members: names, options: { restores: ['data'] } },
    progress: new Map(),
    emit: () => {},
  };
  const survey = { nodes, cookies: { receivers: [] } };
  await restoreNodes(run as unknown as OfflineRun, survey as unknown as OfflineSurvey);
}

export const restoreRow = row<Scene>({
  step: "restore --data replaces the first node's data",
  open: async () => {
    const scene = closing(openScene({ options: { kind: 'stop-cluster', overrides: [] } }));
    await scene.use('run');
    for (const text of [placesScript, dataLocationScript, listPreviousDataScript]) answers(text, {})(scene);
    answers(isRestoredScript, { code: 1 })(scene);
    vi.mocked(replaceNodeData).mockClear();
    return scene;
  },
  act: async (scene, change) => {
    change();
    try {
      await scene.world.timeline.until(restore(scene));
      return '';
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      return error.message;
    }
  },
  isTaken: () => vi.mocked(replaceNodeData).mock.calls.some(([{ name }]) => name === mq1),
  versions: [['mq3 is newer', runs(mq3, '4.0.9-1'), { takenBecause: 'the current data is kept, and no node starts' }]],
  silent: [['mq3 is off', losesPower(mq3), /mq3 is not reached/]],
  unread: [['the place of its data', answers(placesScript), /data of rabbit@mq1 cannot be found/]],
  resumed: [['mq3 was started', sets(mq3, { service: 'activating' }), /mq3 was started during the restore/]],
});
