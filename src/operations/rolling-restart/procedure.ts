import { mapSideBySide } from '../../async/side-by-side.ts';
import { memberNamed } from '../../cluster/stored-runs/member.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { CliError } from '../../errors.ts';
import { type Engine, Paused, runClusterState } from '../../runs/engine/engine.ts';
import { nodeConditions, type Step, type Turn, turnRunner } from '../../runs/engine/node-turn.ts';
import type { NodeStatusInput, Procedure } from '../../runs/engine/procedure.ts';
import { noteFinishedPart } from '../../runs/lock/finished-parts.ts';
import type { NodeStatus } from '../../runs/progress/status-text.ts';
import type { NodePlan, Plan } from '../../runs/records/plan.ts';
import { awaitCatchup, awaitRejoin, soak } from '../../runs/rolling/health-gates.ts';
import { endStoppedTurn, halfWayFirst, rolling, rollingStatus, rollingTurn } from '../../runs/rolling/procedure.ts';
import { awaitBoot, start } from '../../runs/rolling/stop-and-start.ts';
import { clearJobs } from '../../runs/steps/after-nodes.ts';
import { commandToType } from '../../text/advice.ts';
import { changesMachines } from './options.ts';
import { hookStopped, reboot } from './patch-and-reboot.ts';
import { planRestart } from './plan.ts';
import { keepScript, orPutBack, orPutBackAtAlarm, putSettings, SettingsFailed, watchAlarms } from './put-settings.ts';
import { localBootId } from './reboot-check.ts';
import { awaitRestartFacts, inspectRestart, type RestartFacts } from './restart-facts.ts';
import { endRecord, prepareMachine, readRecord, runOnRecord } from './restart-record.ts';
import { planRestartRollback, restartStateAfterAbort } from './rollback.ts';
import { tryRestart } from './trial.ts';

/** `rolling-restart`. Without work on the machines, it is the procedure `rolling`. */
export const rollingRestart: Procedure<Plan> = {
  ...rolling,
  plan: planRestart,
  tryPlan: tryRestart,
  inOrder: (engine, progress) => halfWayFirst(engine, progress, hasWork(engine) ? inspectRestart : undefined),
  before: async (engine) => {
    await rolling.before(engine);
    if (hasWork(engine)) await prepareMachines(engine);
  },
  takeTurn: async (engine, member, ...rest) => {
    const { options } = engine.plan;
    await (hasWork(engine) ? turnRunner(turnWithWork(options)) : rolling.takeTurn)(engine, member, ...rest);
    if (options.put !== undefined) await runOnRecord(engine.run, member, 'cannot record its progress', [keepScript]);
  },
  after: async (engine, progress) => {
    await noteFinishedPart(engine.cluster, engine.plan.options.partOf);
    await rolling.after(engine, progress);
  },
  releaseNode: async (engine, member, node) => {
    if (hasWork(engine)) await endRecord(engine, member);
    await clearJobs(engine, member, node);
  },
  nodeStatus: restartStatus,
  planRollback: (engine, node) => (hasWork(engine) ? planRestartRollback : rolling.planRollback)(engine, node),
  stateAfterAbort: (engine, node) => (hasWork(engine) ? restartStateAfterAbort : rolling.stateAfterAbort)(engine, node),
};

const hasWork = ({ plan }: Pick<Engine, 'plan'>): boolean => changesMachines(plan.options);

/** A machine that cannot hold its packages or take the file stops the run before the first node stops. */
export const prepareMachines = (engine: Engine): Promise<void> =>
  runClusterState(engine, 'prepare-machines', async (timeout) => {
    const prepare = async (node: NodePlan) => {
      const member = memberNamed(engine, node.name);
      if (member !== undefined && node.standing !== 'done') await prepareMachine(engine, member, node, timeout);
    };
    await mapSideBySide(engine.plan.nodes, prepare, engine.plan.options.parallelStage);
  });

/** The turn of a restart, with the work on the machine before `start`. The reboot comes last, because it starts the broker. */
function turnWithWork(options: RunOptions): Turn<RestartFacts> {
  const work = [
    ...(options.hookStopped === undefined ? [] : [hookStopped]),
    ...(options.put === undefined ? [] : [putSettings]),
    ...(options.reboot ? [reboot] : []),
  ];
  const guarded = options.put === undefined ? (step: Step) => step : orPutBack;
  const replacements = new Map<Step, readonly Step<RestartFacts>[]>([
    [start, [...work, guarded(start)]],
    [awaitBoot, [guarded(awaitBoot)]],
    [awaitRejoin, [guarded(awaitRejoin), ...(options.put === undefined ? [] : [guarded(watchAlarms)])]],
    ...(options.put === undefined ? [] : [awaitCatchup, soak]).map((step) => [step, [orPutBackAtAlarm(step)]] as const),
  ]);
  return {
    ...rollingTurn,
    steps: rollingTurn.steps.flatMap((step) => replacements.get(step) ?? step),
    look: awaitRestartFacts,
    prepare: async (facts, contextIn) => {
      // The plan has checked this only for the machine on which the run began.
      if (facts.left.includes('reboot') && facts.bootId === localBootId())
        throw new Paused('reboot', 'rabbitctl itself runs on the machine that is to reboot', {
          hint: `Resume from another machine: ${commandToType('rolling-restart', ['resume'], { 'take-over': true })}`,
        });
      await rollingTurn.prepare?.(facts, contextIn);
    },
    stopped: async (stop) => {
      const { error, facts, mark } = stop;
      if (facts === undefined) return 'the node could not be inspected';
      if (!(error instanceof SettingsFailed)) return endStoppedTurn(stop, inspectRestart);
      if (!error.isBack) return nodeConditions['put-back'];
      mark('to-do');
      return 'the node has its previous settings back and is in service';
    },
  };
}

async function restartStatus(input: NodeStatusInput): Promise<NodeStatus> {
  // --if-needed has skipped a node that is done in the plan.
  const done = input.done || input.node.standing === 'done';
  const status = await rollingStatus({ ...input, done });
  if (done || !hasWork(input) || status.standing === 'to-do' || status.problem !== undefined) return status;
  try {
    if ((await readRecord(input, input.member)).left.length === 0) return status;
    return { ...status, standing: status.running !== undefined && !status.drained ? 'to-do' : 'half-way' };
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return { ...status, standing: 'half-way', problem: error.message };
  }
}
