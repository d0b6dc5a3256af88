import { commandToType } from '../advice.js';
import { CliError, Interrupted, NotPermitted } from '../errors.js';
import { isOwnRun, type RunUnderWay, runUnderWay, waitsFor } from '../operations/health/run-under-way.js';
import { answering, type NodeAnswers } from './ask-nodes.js';
import type { Finding } from './finding.js';
import { membersOf } from './members-of.js';

/** `hidden` means that the user is not permitted to see runs. */
export type RunSeen = RunUnderWay | 'hidden' | undefined;

/** Returns the run that currently holds the cluster. Ignores a failed request, because the other checks query the same node. */
export async function seeRun(nodes: readonly NodeAnswers[]): Promise<RunSeen> {
  const [first] = answering(nodes);
  if (first === undefined) return undefined;
  try {
    return await runUnderWay(first.node.api, membersOf(nodes));
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    return error instanceof NotPermitted ? 'hidden' : undefined;
  }
}

/** Changes the advice to point at the current run: the user must not start or revive a node that a run stopped or drained. */
export function aboutRun(finding: Finding, run: RunSeen): Finding {
  if (run === undefined || !(finding.check === 'running' || finding.check === 'maintenance')) return finding;
  if (run === 'hidden') {
    const advice = `First ask whether somebody works on it: only a user with the tag policymaker sees runs of rabbitctl.\n${finding.advice}`;
    return { ...finding, advice };
  }
  if (finding.node !== undefined && waitsFor(run, finding.node)) return finding;
  return { ...finding, advice: `${runText(run)}\n${nextStep(run)}` };
}

/** `rolling-restart is at work on rabbit@mq2 (stop). It was started by ann on desk (process 4711).` */
export function runText({ command, standing, owner, node, state }: RunUnderWay): string {
  const place = `${node ?? 'the cluster'}${state === undefined ? '' : ` (${state})`}`;
  const does = {
    'at-work': 'is at work on',
    paused: 'is paused at',
    silent: 'gives no sign of life since it worked on',
  };
  return `${command} ${does[standing]} ${place}. It was started by ${owner.user} on ${owner.host} (process ${owner.pid}).`;
}

function nextStep(run: RunUnderWay): string {
  const { command, standing } = run;
  const status = `How far it is: ${commandToType(command, ['status'])}`;
  if (standing === 'at-work') return `Leave the node to it. ${status}`;
  return `${status}\nTo go on with it: ${commandToType(command, ['resume'], { 'take-over': !isOwnRun(run) })}`;
}
