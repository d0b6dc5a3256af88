import { turnRunner } from '../engine/node-turn.js';
import type { Procedure } from '../engine/procedure.js';
import { makePlan } from '../preflight/make-plan.js';
import { rollingUpgradeChecks } from '../preflight/preflight.js';
import { runFinalSteps } from '../steps/after-nodes.js';
import { holdPackages, saveInitialDefinitions, stagePackages } from '../steps/before-nodes.js';
import { passTrial } from '../trial/upgrade-trial.js';
import { planRollingRollback, rollingStateAfterAbort } from './rollback.js';
import { halfWayFirst, rollingStatus } from './status.js';
import { rollingTurn } from './turn.js';

/** Upgrades or restarts nodes, one after the other. */
export const rolling: Procedure = {
  plan: (cluster, { members }, options) =>
    makePlan(cluster, members, options, options.kind === 'upgrade' ? { checks: rollingUpgradeChecks } : {}),
  inOrder: halfWayFirst,
  before: async (engine) => {
    await stagePackages(engine);
    await passTrial(engine);
    await saveInitialDefinitions(engine);
    await holdPackages(engine);
  },
  takeTurn: turnRunner(rollingTurn),
  after: runFinalSteps,
  nodeStatus: rollingStatus,
  planRollback: planRollingRollback,
  stateAfterAbort: rollingStateAfterAbort,
};
