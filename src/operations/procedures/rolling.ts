import { runFinalSteps } from '../after-nodes.js';
import { holdPackages, saveInitialDefinitions, stagePackages } from '../before-nodes.js';
import { halfWayFirst } from '../half-way-first.js';
import { makePlan } from '../make-plan.js';
import { turnRunner } from '../node-turn.js';
import type { Procedure } from '../procedure.js';
import { planRollingRollback, rollingStateAfterAbort } from '../rolling-retreat.js';
import { rollingStatus } from '../rolling-status.js';
import { rollingTurn } from '../rolling-turn.js';

/** Upgrades or restarts nodes, one after the other. */
export const rolling: Procedure = {
  plan: (cluster, { members }, options) => makePlan(cluster, members, options),
  inOrder: halfWayFirst,
  before: async (engine) => {
    await stagePackages(engine);
    await saveInitialDefinitions(engine);
    await holdPackages(engine);
  },
  takeTurn: turnRunner(rollingTurn),
  after: runFinalSteps,
  nodeStatus: rollingStatus,
  planRollback: planRollingRollback,
  stateAfterAbort: rollingStateAfterAbort,
};
