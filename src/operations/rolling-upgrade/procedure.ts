import { assertKeepsData } from '../../checks/preflight/compose.ts';
import { memberNamed } from '../../cluster/stored-runs/member.ts';
import { runClusterState } from '../../runs/engine/engine.ts';
import { turnRunner } from '../../runs/engine/node-turn.ts';
import type { Procedure } from '../../runs/engine/procedure.ts';
import { backup } from '../../runs/rolling/backup-step.ts';
import { comparePlugins } from '../../runs/rolling/compare-plugins.ts';
import { awaitCatchup, awaitRejoin, gate, soak } from '../../runs/rolling/health-gates.ts';
import { hookAfter, hookBefore, rolling, rollingTurn } from '../../runs/rolling/procedure.ts';
import { awaitBoot, proveDown, start, stop } from '../../runs/rolling/stop-and-start.ts';
import { releaseUpgradedNode, runFinalSteps } from '../../runs/steps/after-nodes.ts';
import { holdPackages, saveInitialDefinitions, stageAgain, stagePackages } from '../../runs/steps/before-nodes.ts';
import { drain, verifyDrain } from '../../runs/steps/drain.ts';
import { enableFlags } from '../../runs/steps/enable-flags.ts';
import { awaitMirrors, awaitQuorum } from '../../runs/steps/replicas.ts';
import { moveLeaders } from '../../runs/steps/stream-leaders.ts';
import { passTrial } from '../../runs/trial/upgrade-trial.ts';
import { prepareMachines } from '../rolling-restart/procedure.ts';
import { endRecord } from '../rolling-restart/restart-record.ts';
import { settleComposeVersion } from './compose-version.ts';
import { install } from './install.ts';
import { dropUnusedPolicies, keepDefaults } from './keep-defaults.ts';
import { leftoverHoldWarnings } from './leftover-holds.ts';
import { planUpgrade } from './plan.ts';
import {
  hidingSettings,
  isFileOnMachines,
  keepingFile,
  planUpgradeRollback,
  putFile,
  putsFile,
} from './put-settings.ts';

/** Upgrades the nodes one after the other, while the cluster serves. */
export const rollingUpgrade: Procedure = {
  ...rolling,
  plan: planUpgrade,
  checkEarlierRuns: async ({ stateDirectory }, plan) => leftoverHoldWarnings(stateDirectory, plan),
  before: async (engine) => {
    await stagePackages(engine);
    if (!(await isFileOnMachines(engine))) await passTrial(engine);
    await saveInitialDefinitions(engine);
    await keepDefaults(engine);
    await holdPackages(engine);
    if (putsFile(engine)) await prepareMachines(engine);
  },
  takeTurn: turnRunner({
    ...rollingTurn,
    steps: [
      // The cluster must be able to do without the node.
      gate,
      hookBefore,
      awaitQuorum,
      awaitMirrors,
      // The node leaves service.
      moveLeaders,
      drain,
      verifyDrain,
      stop,
      proveDown,
      // It gets the new version.
      backup,
      putFile,
      install,
      // It must be a full member again before the next node leaves.
      hidingSettings(start),
      keepingFile(awaitBoot),
      awaitRejoin,
      comparePlugins,
      awaitCatchup,
      hookAfter,
      soak,
    ],
    prepare: async (facts, contextIn) => {
      const { engine, member, plan } = contextIn('gate');
      if (engine.plan.options.byEngine && !facts.onTarget) await assertKeepsData(member, plan.from);
      await rollingTurn.prepare?.(facts, contextIn);
      const isHalfWay = facts.phase !== 'untouched' && !facts.onTarget && facts.jobs.install.state !== 'running';
      if (isHalfWay) await stageAgain(contextIn('install'));
    },
  }),
  after: async (engine) => {
    await runClusterState(engine, 'flags', (timeout) => enableFlags(engine, timeout));
    // Rebalances the leaders, verifies the cluster and releases the lock.
    await runFinalSteps(engine);
  },
  planRollback: async (engine, node) => {
    const member = memberNamed(engine, node.name);
    if (engine.plan.options.byEngine && member) await assertKeepsData(member, node.from);
    return planUpgradeRollback(engine, node);
  },
  releaseNode: async (engine, member, node) => {
    if (putsFile(engine)) await endRecord(engine, member);
    await releaseUpgradedNode(engine, member, node);
    if (node.name !== engine.plan.nodes[0]?.name) return;
    await dropUnusedPolicies(engine);
    if (engine.plan.options.byEngine) await settleComposeVersion(engine);
  },
};
