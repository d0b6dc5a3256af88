import { assertKeepsData } from '../../checks/preflight/compose.js';
import { memberNamed } from '../../cluster/stored-runs/member.js';
import { runClusterState } from '../../runs/engine/engine.js';
import { turnRunner } from '../../runs/engine/node-turn.js';
import type { Procedure } from '../../runs/engine/procedure.js';
import { backup } from '../../runs/rolling/backup-step.js';
import { comparePlugins } from '../../runs/rolling/compare-plugins.js';
import { awaitCatchup, awaitRejoin, gate, soak } from '../../runs/rolling/health-gates.js';
import { hookAfter, hookBefore, rolling, rollingTurn } from '../../runs/rolling/procedure.js';
import { awaitBoot, proveDown, start, stop } from '../../runs/rolling/stop-and-start.js';
import { releaseUpgradedNode, runFinalSteps } from '../../runs/steps/after-nodes.js';
import { holdPackages, saveInitialDefinitions, stageAgain, stagePackages } from '../../runs/steps/before-nodes.js';
import { drain, verifyDrain } from '../../runs/steps/drain.js';
import { enableFlags } from '../../runs/steps/enable-flags.js';
import { awaitMirrors, awaitQuorum } from '../../runs/steps/replicas.js';
import { moveLeaders } from '../../runs/steps/stream-leaders.js';
import { passTrial } from '../../runs/trial/upgrade-trial.js';
import { prepareMachines } from '../rolling-restart/procedure.js';
import { endRecord } from '../rolling-restart/restart-record.js';
import { settleComposeVersion } from './compose-version.js';
import { install } from './install.js';
import { dropUnusedPolicies, keepDefaults } from './keep-defaults.js';
import { leftoverHoldWarnings } from './leftover-holds.js';
import { planUpgrade } from './plan.js';
import {
  hidingSettings,
  isFileOnMachines,
  keepingFile,
  planUpgradeRollback,
  putFile,
  putsFile,
} from './put-settings.js';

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
