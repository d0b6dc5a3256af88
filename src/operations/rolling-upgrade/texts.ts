import { isErlangOnly, type RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { counted } from '../../format/prose.ts';
import { erlangIn } from '../../machines/packages/erlang-packages.ts';
import { rabbitVersion } from '../../machines/packages/package-manager.ts';
import { leadersText, nodesToDo, type RunTexts, runningVersionText } from '../../runs/progress/run-texts.ts';
import type { NodePlan, Plan } from '../../runs/records/plan.ts';
import { endText, rollingTexts, turnText } from '../../runs/rolling/texts.ts';
import { avoidComposeUp, composeCourse } from './compose-version.ts';
import { upgradeReview } from './review.ts';

export const upgradeTexts: RunTexts = {
  ...rollingTexts,
  review: upgradeReview,
  nodeVersions: versionsText,
  nodeProgress: (node) => `${node.standing === 'half-way' ? 'installed, not yet restarted, ' : ''}${leadersText(node)}`,
  course: (options) =>
    `Each node in turn: ${turnText(options, [...(options.put === undefined ? [] : ['given the new settings']), 'upgraded'])} ${upgradeEndText(options)}${options.byEngine ? ` ${composeCourse} ${avoidComposeUp}` : ''}`,
  whilePaused: ({ options }) => options.byEngine && avoidComposeUp,
  question: (plan) => `Upgrade ${counted(nodesToDo(plan), 'node')} of ${plan.cluster}, one by one?`,
  done: (plan) => ({ message: doneText(plan) }),
  nothing: () => 'every node has the target version and was started after its installation',
};

/** `RabbitMQ 4.2.5 runs on every node, and all replicas have caught up`. */
function doneText({ options, nodes, members }: Plan): string {
  const { candidate = '', erlang } = nodes[0] ?? {};
  const version = isErlangOnly(options)
    ? `Erlang ${erlangIn(erlang) ?? options.erlang}`
    : `RabbitMQ ${rabbitVersion(candidate)}`;
  const where = nodes.length === members.length ? 'every node' : `${nodes.length} of ${members.length} nodes`;
  return `${version} runs on ${where}, and all replicas have caught up`;
}

/** `4.0.5  4.0.5-5 → 4.0.9-1`: the running version and the package change. */
function versionsText(node: NodePlan, { options }: Plan): string {
  const { installed, candidate, standing, packages, erlang } = node;
  const runningVersion = runningVersionText(node);
  if (isErlangOnly(options)) {
    const change = standing === 'to-do' ? ` → ${erlangIn(erlang) ?? '?'}` : '';
    return `${runningVersion}  Erlang ${erlangIn(packages) ?? '?'}${change}`;
  }
  return standing === 'to-do'
    ? `${runningVersion}  ${installed || '?'} → ${candidate ?? '?'}`
    : `${runningVersion}  ${installed}`;
}

export function upgradeEndText(options: RunOptions): string {
  const flags = {
    ask: 'disabled feature flags are listed, and enabled if you confirm',
    enable: 'disabled feature flags are enabled',
    leave: 'feature flags are left as they are',
  }[options.featureFlags];
  return endText(options, [flags + (options.khepri ? ', khepri_db too' : '')]);
}
