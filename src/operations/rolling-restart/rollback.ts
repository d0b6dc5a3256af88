import { memberNamed } from '../../cluster/stored-runs/member.ts';
import { CheckFailed } from '../../errors.ts';
import type { Engine } from '../../runs/engine/engine.ts';
import { jobName, jobText } from '../../runs/engine/job.ts';
import { type NodeContext, nodeContext } from '../../runs/engine/node-turn.ts';
import type { NodeAfterAbort, Rollback } from '../../runs/engine/procedure.ts';
import { ifUnreachable } from '../../runs/reach/unreachable.ts';
import type { NodePlan, Plan } from '../../runs/records/plan.ts';
import { awaitRejoin } from '../../runs/rolling/health-gates.ts';
import { contextOf, enterState, planRollingRollback, rollingStateAfterAbort } from '../../runs/rolling/rollback.ts';
import { awaitBoot, start } from '../../runs/rolling/stop-and-start.ts';
import { checkPackages } from './patch-and-reboot.ts';
import { checkNoAlarm, putBack, settingsHider } from './put-settings.ts';
import { awaitBootAttempt, inspectRestart, type RestartFacts } from './restart-facts.ts';
import { readRecord } from './restart-record.ts';

/**
 * Plans `abort` for a node whose machine the run changes. A node that is down or fails with the new settings gets the
 * previous ones back, and is started. What the hook did stays.
 */
export async function planRestartRollback(engine: Engine<Plan>, node: NodePlan): Promise<Rollback> {
  if (memberNamed(engine, node.name) === undefined) return planRollingRollback(engine, node);
  const context = contextOf(engine, node, 'gate');
  await awaitJobs(context);
  await awaitBootAttempt(context);
  const facts = await inspectRestart(context);
  const isDown = (await context.member.service.probe()).service !== 'active';
  const putsBack = facts.isSaved && node.standing !== 'done' && (isDown || (await runsBadly(context, facts)));
  if (!isDown && !putsBack) return planRollingRollback(engine, node);
  if (engine.plan.options.hookStopped !== undefined) await checkPackages(context);
  const hide = await settingsHider(context);
  const go = async () => {
    for (const step of [...(putsBack ? [putBack] : []), start, awaitBoot, awaitRejoin]) {
      await step.perform(await enterState(engine, node, step.state)).catch((error: unknown) => {
        if (!(error instanceof CheckFailed)) throw error;
        throw new CheckFailed(hide(error.message), { node: node.name, hint: hide(error.hint ?? '') });
      });
    }
  };
  const words = putsBack
    ? `${node.name} will get its previous ${node.settings?.path} back, and will be started with it`
    : `${node.name} is down and will be started as it is`;
  return { words, go };
}

/** Whether a running node was started in the middle of the write, does not answer, or has an alarm. */
async function runsBadly(context: NodeContext, { left, drained }: RestartFacts): Promise<boolean> {
  if (left.includes('put-settings')) return true;
  return !drained && (await checkNoAlarm(context).catch(ifUnreachable('it does not answer'))) !== true;
}

/** Waits for a stop or a hook to finish. Ending a package manager half-way would damage the machine. */
async function awaitJobs({ engine, member, plan }: NodeContext): Promise<void> {
  for (const [job, state] of [
    ['stop', 'stop'],
    ['hook', 'hook-stopped'],
  ] as const) {
    const hasEnded = async () =>
      (await member.launcher.state(jobName(engine, job, member.name))).state !== 'running' ||
      jobText({ member, engine }, job);
    await nodeContext(engine, member, plan, state).wait(hasEnded, { helps: () => false });
  }
}

/** A node that was started again without all its work is not done. */
export async function restartStateAfterAbort(engine: Engine, node: NodePlan): Promise<NodeAfterAbort> {
  const state = await rollingStateAfterAbort(engine, node);
  const member = memberNamed(engine, node.name);
  if (member === undefined || node.standing === 'done' || state.standing !== 'done') return state;
  if ((await readRecord(engine, member)).left.length === 0) return state;
  return { ...state, standing: state.inService ? 'to-do' : 'half-way' };
}
