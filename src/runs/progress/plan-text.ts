import { type Grouped, groupByMessage } from '../../checks/finding.js';
import type { Verdict } from '../../checks/preflight/verdict.js';
import { changesMembers, isUpgrade, mayBeStopped, targetsOneNode } from '../../cluster/runs/run-kind.js';
import { isErlangOnly, overrides, type RunOptions, replacedNode } from '../../cluster/runs/run-options.js';
import { counted, folded, paragraph } from '../../format/prose.js';
import { erlangIn } from '../../ssh/packages/erlang-packages.js';
import { redactArguments } from '../../ssh/redact.js';
import { type NodePlan, nothingToDo, type Plan } from '../records/plan.js';
import { afterwardsText } from './membership-text.js';
import { type Json, plainJson } from './plain-json.js';
import { runTextsOf } from './run-texts.js';
import { changesText, runTitle } from './words.js';

/**
 * Returns the plan as shown before confirmation: the nodes in order with their changes, the verdicts and later prompts.
 * Ends with a newline.
 */
export function planText(plan: Plan, verdicts: readonly Verdict[]): string {
  const { kind, target, erlang } = plan.options;
  const [only] = plan.nodes;
  const pace =
    kind === 'upgrade-all-at-once' ? 'in stop order' : plan.together === true ? 'in parallel' : 'one at a time';
  const subject =
    targetsOneNode(kind) && only !== undefined ? only.name : `${counted(plan.nodes.length, 'node')}, ${pace}`;
  const named = runTitle({ kind, cluster: plan.cluster, target, erlang });
  const isClusterWide = kind === 'restore' || only === undefined;
  const title = isClusterWide ? named : `${named}: ${subject}`;
  // Membership changes and definitions affect all nodes.
  const others = changesMembers(kind) || isClusterWide ? 0 : plan.members.length - plan.nodes.length;
  const paragraphs = [
    others > 0 ? `${title}; ${counted(others, 'other member')} not affected` : title,
    nodesText(plan),
    changesOf(plan),
    plan.details?.join('\n') ?? '',
    plan.afterwards === undefined || nothingToDo(plan) ? '' : paragraph(afterwardsText(plan.afterwards, 'then')),
    nothingToDo(plan) ? '' : paragraph(runTextsOf(kind).course(plan.options, plan)),
    verdictsText(verdicts),
  ];
  return folded(`${paragraphs.filter((text) => text !== '').join('\n\n')}\n`);
}

/** Returns the plan as JSON (docs/runs.md), versioned by `version`. Omits the baseline, which may be large. */
export function planJson(plan: Plan, verdicts: readonly Verdict[]): Json {
  const { baseline: _, ...fields } = plan;
  const blocked = verdicts.some(({ level }) => level === 'blocker');
  const { hookBefore, hookAfter, hookStopped, commands } = plan.options;
  const programs = Object.entries({ hookBefore, hookAfter, hookStopped, commands }).map(([name, one]) => [
    name,
    one && redactPrograms(one),
  ]);
  const options = { ...plan.options, ...Object.fromEntries(programs) };
  return plainJson({ version: 1, blocked, ...fields, options, verdicts });
}

/** Every list in a hook or in the custom commands is an argv. */
const redactPrograms = (programs: object): object =>
  Object.fromEntries(
    Object.entries(programs).map(([key, value]) => [key, Array.isArray(value) ? redactArguments(value) : value]),
  );

function nodesText(plan: Plan): string {
  const { nodes, options } = plan;
  const rows = nodes.map((node, at) => [
    `${at + 1}.`,
    node.name,
    versionsText(node, options),
    progressText(node, plan),
  ]);
  const widths = [0, 1, 2].map((column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)));
  return rows
    .map((row) => `  ${row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join('  ')}`.trimEnd())
    .join('\n');
}

/** `4.0.5  4.0.5-5 → 4.0.9-1`: the running version and the package change. */
function versionsText(
  { from, installed, candidate, standing, packages, erlang }: NodePlan,
  options: RunOptions,
): string {
  const { kind } = options;
  const runningVersion = from === '' && !changesMembers(kind) && !mayBeStopped(kind) ? 'version unknown' : from;
  if (!isUpgrade(kind)) return runningVersion;
  if (isErlangOnly(options)) {
    const change = standing === 'to-do' ? ` → ${erlangIn(erlang) ?? '?'}` : '';
    return `${runningVersion}  Erlang ${erlangIn(packages) ?? '?'}${change}`;
  }
  return standing === 'to-do'
    ? `${runningVersion}  ${installed || '?'} → ${candidate ?? '?'}`
    : `${runningVersion}  ${installed}`;
}

function progressText({ name, standing, leaders, held }: NodePlan, { options, afterwards }: Plan): string {
  const { kind } = options;
  if (standing === 'done' && options.ifNeeded) return 'nothing has changed';
  if (standing === 'done')
    return kind === 'stop-cluster' ? 'already down' : kind === 'start-cluster' ? 'already running' : 'already done';
  if (kind === 'start-cluster') return '';
  if (kind === 'restore' || kind === 'add-node' || kind === 'create-cluster' || kind === 'repair-node') return '';
  const leaves = kind === 'remove-node' || name === replacedNode(options);
  if (kind === 'replace-node' && !leaves)
    return afterwards?.membersBefore.includes(name) ? 'already a member' : 'replacement';
  if (leaves) return leaders === null ? 'replicas unknown' : `${counted(leaders, 'queue')} with a replica on it`;
  const facts = [
    ...(standing === 'half-way' && isUpgrade(kind) ? ['installed, not yet restarted'] : []),
    leaders === null ? 'leaders unknown' : counted(leaders, 'leader'),
    ...(held ? ['package held'] : []),
  ];
  return facts.join(', ');
}

/** Lists package changes, mainly Erlang's, once per group of nodes with the same changes. */
function changesOf({ nodes }: Plan): string {
  const groups = new Map<string, string[]>();
  for (const { name, changes } of nodes.filter(({ standing, changes }) => standing === 'to-do' && changes.length > 0)) {
    const text = changesText(changes);
    groups.set(text, [...(groups.get(text) ?? []), name]);
  }
  const lines = [...groups].map(([text, names]) => `${groups.size === 1 ? 'Packages' : names.join(', ')}: ${text}`);
  return lines.join('\n');
}

/** Lists the blockers, each with its override if it has one, then the warnings, the checks without data and the passed ones. */
export function verdictsText(verdicts: readonly Verdict[]): string {
  const withLevel = (level: Verdict['level']) => verdicts.filter((verdict) => verdict.level === level);
  const blockers = blockersIn(verdicts);
  const warnings = groupByMessage(
    withLevel('warning').filter(({ unchecked }) => !unchecked),
    verdictKey,
  );
  const unchecked = withLevel('warning').filter(({ unchecked }) => unchecked);
  const passed = [...new Set(withLevel('ok').map(({ check }) => check))];
  const sections = [
    ...(blockers.length > 0
      ? [
          [
            `${counted(blockers.length, 'blocker')}: nothing is changed while a blocker remains`,
            ...blockers.flatMap(verdictLines),
          ],
        ]
      : []),
    ...(warnings.length > 0 ? [[counted(warnings.length, 'warning'), ...warnings.flatMap(verdictLines)]] : []),
    ...(unchecked.length > 0 ? [uncheckedLines(unchecked)] : []),
    ...(passed.length > 0 ? [[paragraph(`${counted(passed.length, 'check')} passed: ${passed.join(', ')}`)]] : []),
  ];
  return sections.map((section) => section.join('\n')).join('\n\n');
}

/** Checks with the same reason share a line. */
function uncheckedLines(verdicts: readonly Verdict[]): readonly string[] {
  const checksOf = (some: readonly Verdict[]) => [...new Set(some.map(({ check }) => check))];
  const lines = groupByMessage(verdicts, ({ message }) => message).flatMap(({ said, nodes }) => {
    const check = checksOf(verdicts.filter(({ message }) => message === said.message)).join(', ');
    return verdictLines({ said: { ...said, check }, nodes });
  });
  return [`${counted(checksOf(verdicts).length, 'check')} without data`, ...lines];
}

/** Merges identical blockers across nodes. The plan and the final summary both count them this way. */
export const blockersIn = (verdicts: readonly Verdict[]): readonly Grouped<Verdict>[] =>
  groupByMessage(
    verdicts.filter(({ level }) => level === 'blocker'),
    verdictKey,
  );

const verdictKey = ({ check, message }: Verdict) => [check, message];

function verdictLines({ said, nodes }: Grouped<Verdict>): readonly string[] {
  const { check, message, lasting, override, level } = said;
  const mark = level === 'blocker' ? '✗' : said.unchecked ? '?' : '!';
  const [first = '', ...more] = message.split('\n');
  return [
    `  ${mark} ${[check, nodes.join(', ')].filter(Boolean).join(' ')}: ${first}`,
    ...more.map((line) => `      ${line}`),
    ...(lasting === undefined ? [] : [`      ${waitingHints[lasting]}`]),
    ...(level === 'blocker' && override !== undefined ? [`      --allow-${override}: ${overrides[override]}`] : []),
  ];
}

const waitingHints = {
  structural: 'Waiting does not help: the cause is the layout of the cluster.',
  transient: 'Waiting may help.',
} as const;
