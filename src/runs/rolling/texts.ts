import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { counted } from '../../format/prose.ts';
import {
  leadersText,
  nodesToDo,
  oneAtATime,
  type RunTexts,
  runningVersionText,
  withUnaffected,
} from '../progress/run-texts.ts';

/** The texts of a run that restarts nodes one by one. */
export const rollingTexts: RunTexts = {
  subject: (plan) => withUnaffected(oneAtATime(plan), plan),
  nodeVersions: runningVersionText,
  nodeProgress: leadersText,
  course: (options) => `Each node in turn: ${turnText(options)} ${endText(options)}`,
  question: (plan) => `Restart ${counted(nodesToDo(plan), 'node')} of ${plan.cluster}, one by one?`,
  nothing: () =>
    'no node needs a restart, because no change of settings or software was found since the brokers started',
  done: (plan) => ({
    message: `the run restarted ${counted(plan.nodes.length - (plan.alreadyDone ?? 0), 'node')}, and all replicas have caught up`,
  }),
  advisesBringingBack: true,
};

/** Describes a node's turn in one sentence. */
export function turnText(options: RunOptions, whileDown: readonly string[] = []): string {
  const { hookBefore, hookAfter, coldBackup, backupDir, soak, canary } = options;
  const steps = [
    'checked',
    ...(hookBefore === undefined ? [] : ['your hook']),
    'drained',
    'stopped',
    ...(coldBackup && backupDir !== undefined ? ['backed up'] : []),
    ...whileDown,
    'started',
    'monitored until its replicas have caught up',
    ...(hookAfter === undefined ? [] : ['your hook']),
    ...(soak > 0 ? [`watched for ${soak} s`] : []),
  ];
  const stop = canary === undefined ? '' : ` After ${counted(canary, 'node')} the run pauses for confirmation.`;
  return `${steps.join(', ')}.${stop}`;
}

/** Describes the steps after the last node, beginning with the operation's own. */
export function endText({ hold }: RunOptions, first: readonly string[] = []): string {
  const parts = [
    ...first,
    'leaders are rebalanced',
    'the cluster is compared with its current state',
    ...(hold ? ['the package stays held'] : []),
  ];
  return `Finally, ${parts.join('; ')}.`;
}
