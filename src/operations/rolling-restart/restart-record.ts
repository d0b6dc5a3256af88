// What a restart has done on a machine. The record is on that machine's disk, because a reboot erases the job units.
// A new broker process counts only if the record is complete. It also holds the file of `--put`, which may have secrets
// and therefore is in no plan. `rolling-upgrade --put` uses it too.

import { readSettingsFile } from '../../checks/survey/settings-file.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { CheckFailed, Unavailable } from '../../errors.ts';
import { retryFunction } from '../../machines/packages/apt-scripts.ts';
import type { Engine } from '../../runs/engine/engine.ts';
import { jobName } from '../../runs/engine/job.ts';
import type { NodePlan, Plan } from '../../runs/records/plan.ts';
import type { ExecOptions } from '../../ssh/host.ts';
import { script } from '../../ssh/script.ts';
import { runAsRoot } from '../../ssh/sudo.ts';

/** The states that change a machine while its broker is down, in order. */
export type MachineWork = 'hook-stopped' | 'put-settings' | 'reboot';

export interface RestartRecord {
  readonly isPrepared: boolean;
  /** The work of this run that the machine still lacks. */
  readonly left: readonly MachineWork[];
  /** The previous file of settings is saved, and the node has not yet finished its turn with the new one. */
  readonly isSaved: boolean;
  readonly bootId: string;
  /** The run has asked for a reboot in this boot. */
  readonly awaitsReboot: boolean;
}

type ThisRun = Pick<Engine, 'run' | 'plan'>;

/** Throws Unavailable while the machine shuts down, and the errors of `runOnRecord`. */
export async function readRecord({ run, plan }: ThisRun, member: Member): Promise<RestartRecord> {
  const lines = (await runOnRecord(run, member, 'cannot report its progress', [readScript])).split('\n');
  if (lines.includes('stopping')) {
    throw new Unavailable(`the machine of ${member.name} is shutting down`, { node: member.name });
  }
  return {
    isPrepared: lines.includes('prepared'),
    left: workOf(plan.options).filter((work) => !lines.includes(work)),
    isSaved: lines.includes('saved'),
    bootId: lines.find((line) => line.startsWith('boot '))?.slice('boot '.length) ?? '',
    awaitsReboot: lines.includes('asked'),
  };
}

const workOf = ({ hookStopped, put, reboot }: RunOptions): readonly MachineWork[] => [
  ...(hookStopped === undefined ? [] : (['hook-stopped'] as const)),
  ...(put === undefined ? [] : (['put-settings'] as const)),
  ...(reboot ? (['reboot'] as const) : []),
];

/**
 * Holds the packages for a hook, and copies the file of settings to a place that only root can read. From then on the
 * run needs no local file. Throws the errors of `readSettingsFile` and `runOnRecord`.
 */
export async function prepareMachine(
  engine: Engine<Plan>,
  member: Member,
  node: NodePlan,
  seconds: number,
): Promise<void> {
  const { isPrepared, left } = await readRecord(engine, member);
  if (isPrepared || left.length === 0) return;
  const { put, hookStopped } = engine.plan.options;
  const input = put === undefined ? '' : readSettingsFile(put, engine.plan.putStamp).content;
  const argv = [prepareScript, hookStopped === undefined ? '' : 'hold', node.settings?.path ?? ''] as const;
  await runOnRecord(engine.run, member, 'cannot be prepared', argv, { input, deadline: seconds * 1000 });
}

/** Releases the holds that the run added, and clears the hook's job. */
export async function endRecord(engine: Engine, member: Member): Promise<void> {
  await runOnRecord(engine.run, member, 'cannot release its packages', [endScript], { deadline: 400_000 });
  await member.launcher.clear(jobName(engine, 'hook', member.name));
}

/** A script that begins with restart-record.sh, and its own arguments. */
type RecordScript = readonly [script: string, ...words: string[]];

export const recordArgv = (run: string, node: string, [text, ...words]: RecordScript): readonly string[] => [
  ...['sh', '-c', text, 'rabbitctl', node, run],
  ...words,
];

/** Returns the script's output. Throws CheckFailed with `problem` if it fails, and the errors of `runAsRoot`. */
export async function runOnRecord(
  run: string,
  { name, node }: Member,
  problem: string,
  argv: RecordScript,
  options: ExecOptions = { deadline: 60_000 },
): Promise<string> {
  const { code, stdout, stderr } = await runAsRoot(node.host, recordArgv(run, name, argv), options);
  if (code === 0) return stdout;
  const hint = stderr.trim() || `The script ended with code ${code}.`;
  throw new CheckFailed(`the machine of ${name} ${problem}`, { node: name, hint });
}

export const readScript = script('operations/rolling-restart/scripts/read-record.sh');
export const prepareScript = retryFunction + script('operations/rolling-restart/scripts/prepare-machine.sh');
export const endScript = retryFunction + script('operations/rolling-restart/scripts/end-record.sh');
