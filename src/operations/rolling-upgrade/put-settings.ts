// `rolling-upgrade --put`: the file goes in with the new version, and out again with a rollback to the old one.

import { memberNamed } from '../../cluster/stored-runs/member.ts';
import { CheckFailed } from '../../errors.ts';
import type { Engine } from '../../runs/engine/engine.ts';
import { hasReachedPhase, inspectNode } from '../../runs/engine/node-facts.ts';
import type { NodeContext, Step } from '../../runs/engine/node-turn.ts';
import type { Rollback } from '../../runs/engine/procedure.ts';
import type { NodePlan } from '../../runs/records/plan.ts';
import { contextOf, planRollingRollback } from '../../runs/rolling/rollback.ts';
import { commandToType } from '../../text/advice.ts';
import { keepScript, putBackScript, putSettings, settingsHider } from '../rolling-restart/put-settings.ts';
import { readRecord, runOnRecord } from '../rolling-restart/restart-record.ts';

export const putsFile = ({ plan }: Pick<Engine, 'plan'>): boolean => plan.options.put !== undefined;

/** The machines get the file after the trial. From then on the run needs no local file, so another machine can take over. */
export async function isFileOnMachines(engine: Engine): Promise<boolean> {
  const members = putsFile(engine) ? engine.plan.nodes.flatMap(({ name }) => memberNamed(engine, name) ?? []) : [];
  const records = await Promise.all(members.map((member) => readRecord(engine, member)));
  return records.some(({ isPrepared, left }) => isPrepared || left.length === 0);
}

const lacksFile = async ({ engine, member }: NodeContext): Promise<boolean> =>
  putsFile(engine) && (await readRecord(engine, member)).left.includes('put-settings');

/** Comes before the installation, so that the new version never starts without the file, even after a reboot. */
export const putFile: Step = {
  ...putSettings,
  applies: lacksFile,
  isDone: (facts) => hasReachedPhase(facts, 'starting'),
};

/** A broker logs the values that it refuses, so the error of a failed start must not show the secrets of the file. */
export const hidingSettings = (step: Step): Step => ({
  ...step,
  perform: (context) =>
    step.perform(context).catch(async (error: unknown) => {
      if (!putsFile(context.engine) || !(error instanceof CheckFailed)) throw error;
      const hide = await settingsHider(context);
      throw new CheckFailed(hide(error.message), { node: context.member.name, hint: hide(error.hint ?? '') });
    }),
});

/** A node that has booted keeps the file. Throws CheckFailed if it was started outside the run, without the file. */
export const keepingFile = (step: Step): Step => ({
  ...step,
  perform: (context) => step.perform(context).then(() => keepFile(context)),
});

async function keepFile(context: NodeContext): Promise<void> {
  const { engine, member, plan } = context;
  if (!putsFile(engine)) return;
  if (await lacksFile(context)) {
    const restart = commandToType('rolling-restart', [], { put: engine.plan.options.put, nodes: member.name });
    throw new CheckFailed(`${member.name} was started outside the run, and lacks ${plan.settings?.path}`, {
      node: member.name,
      hint: `Abort the run, then: ${restart}\nAfter that, repeat the command of this upgrade.`,
    });
  }
  await runOnRecord(engine.run, member, 'cannot record its progress', [keepScript]);
}

/** A node that has not come up with the new version gets its previous file back. */
export async function planUpgradeRollback(engine: Engine, node: NodePlan): Promise<Rollback> {
  const rollback = await planRollingRollback(engine, node);
  const member = memberNamed(engine, node.name);
  if (!putsFile(engine) || member === undefined || node.wasUp || node.standing === 'done') return rollback;
  const isUpgraded = async () => (await inspectNode(contextOf(engine, node, 'gate'))).phase === 'replaced';
  if (!(await readRecord(engine, member)).isSaved || (await isUpgraded())) return rollback;
  const go = async () => {
    await engine.lock.check();
    await runOnRecord(engine.run, member, `cannot restore ${node.settings?.path}`, [putBackScript]);
    await rollback.go();
  };
  return { words: `${rollback.words ?? `${node.name} runs`}; it gets its previous ${node.settings?.path} back`, go };
}
