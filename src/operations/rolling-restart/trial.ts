import type { RunFinding, Verdict } from '../../checks/preflight/verdict.ts';
import { readSettingsFile } from '../../checks/survey/settings-file.ts';
import type { Member, RunNodes } from '../../cluster/stored-runs/member.ts';
import { defaultTimeouts } from '../../cluster/stored-runs/state-name.ts';
import { CliError } from '../../errors.ts';
import type { Engine, RunConsole } from '../../runs/engine/engine.ts';
import { nothingToDo, type Plan } from '../../runs/records/plan.ts';
import { strictHider } from '../../runs/trial/config-files.ts';
import { failedTrial, findingsOn, toTrialVerdicts } from '../../runs/trial/judge.ts';
import { explainInterruption, runTrial, type TrialRequest } from '../../runs/trial/run-trial.ts';

/** A restart needs no download, so its trial is part of the plan, and a failure leaves no open run. */
export async function tryRestart(
  { print, signal }: RunConsole,
  { members }: RunNodes,
  plan: Plan,
): Promise<readonly Verdict[]> {
  if (nothingToDo(plan) || plan.options.trial !== true) return [];
  print('Trying the settings in isolation on each node ...\n\n');
  return restartTrialVerdicts({ plan, members, signal }, (node, line) => print(`${node}: ${line}\n`));
}

/**
 * Boots the installed version on all nodes that get a turn, in parallel: with the settings on disk, and the file of
 * `--put`. Throws if it is interrupted, and the errors of `readSettingsFile`.
 */
async function restartTrialVerdicts(
  { plan, members, signal }: Pick<Engine<Plan>, 'members' | 'plan' | 'signal'>,
  note: (node: string, line: string) => void,
): Promise<readonly Verdict[]> {
  const { put, timeouts } = plan.options;
  const seconds = timeouts.trial ?? defaultTimeouts.trial;
  const content = put === undefined ? undefined : readSettingsFile(put, plan.putStamp).content;
  const ofNodes = await Promise.all(
    members.map(async (member) => {
      const node = plan.nodes.find(({ name, standing }) => name === member.name && standing !== 'done');
      // A blocker says why the file has no place on a node.
      if (node === undefined || (content !== undefined && node.settings === undefined)) return [];
      const file = node.settings && { path: node.settings.path, content: content ?? '' };
      const hide = strictHider(file === undefined ? [] : [file]);
      const found = await tryMember(member, {
        steps: [],
        put: file,
        isOfRun: true,
        seconds,
        signal,
        note: (line) => note(member.name, line),
      });
      return findingsOn(member.name, found, hide);
    }),
  ).catch(explainInterruption);
  return toTrialVerdicts(ofNodes.flat(), plan.options);
}

async function tryMember({ node }: Member, request: TrialRequest): Promise<readonly RunFinding[]> {
  try {
    return (await runTrial(node, request)).findings;
  } catch (error) {
    if (!(error instanceof CliError) || request.signal.aborted) throw error;
    return failedTrial('the boot', error);
  }
}
