import { type Grouped, groupByMessage } from '../../checks/finding.ts';
import { type StoredVerdict, toStored, type Verdict } from '../../checks/preflight/verdict.ts';
import { runTitle } from '../../cluster/stored-runs/run-kind.ts';
import { overrides } from '../../cluster/stored-runs/run-options.ts';
import { counted, folded, paragraph } from '../../format/prose.ts';
import { nothingToDo, type Plan } from '../records/plan.ts';
import { afterwardsText } from './membership-text.ts';
import type { RunTexts } from './run-texts.ts';
import { changesText } from './words.ts';

/**
 * Returns the plan as shown before confirmation: the nodes in order with their changes, the verdicts and later prompts.
 * Ends with a newline.
 */
export function planText({ texts }: { readonly texts: RunTexts }, plan: Plan, verdicts: readonly Verdict[]): string {
  const title = runTitle({ ...plan.options, cluster: plan.cluster });
  const paragraphs = [
    texts.subject === undefined || plan.nodes.length === 0 ? title : `${title}: ${texts.subject(plan)}`,
    texts.review?.(plan).join('\n') ?? '',
    nodesText(texts, plan),
    changesOf(plan),
    plan.details?.join('\n') ?? '',
    plan.afterwards === undefined || nothingToDo(plan) ? '' : paragraph(afterwardsText(plan.afterwards, 'then')),
    nothingToDo(plan) ? '' : paragraph(texts.course(plan.options, plan)),
    verdictsText(
      texts.condense?.(verdicts, plan) ?? verdicts,
      plan.options.details ? 'full' : texts.isBrief?.(plan) ? 'brief' : 'usual',
    ),
  ];
  return folded(`${paragraphs.filter((text) => text !== '').join('\n\n')}\n`);
}

function nodesText(texts: RunTexts, plan: Plan): string {
  const rows = plan.nodes.map((node, at) => [
    `${at + 1}.`,
    node.name,
    texts.nodeVersions?.(node, plan) ?? node.from,
    texts.nodeProgress?.(node, plan) ?? (node.standing === 'done' ? 'already done' : ''),
  ]);
  const widths = [0, 1, 2].map((column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)));
  return rows
    .map((row) => `  ${row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join('  ')}`.trimEnd())
    .join('\n');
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

/** With more warnings, the minor ones are only counted. */
const fewWarnings = 5;

/** Lists the passed checks, those without data and the warnings. The blockers come last, where the reader's eye rests. */
export function verdictsText(verdicts: readonly Verdict[], extent: 'brief' | 'usual' | 'full' = 'usual'): string {
  const withLevel = (level: Verdict['level']) => verdicts.filter((verdict) => verdict.level === level).map(toStored);
  const blockers = blockersIn(verdicts);
  const all = groupByMessage(
    withLevel('warning').filter(({ unchecked }) => !unchecked),
    verdictKey,
  );
  const minor = all.length > fewWarnings && extent !== 'full' ? all.filter(({ said }) => said.minor) : [];
  const warnings = all.filter((one) => !minor.includes(one));
  const notes = `${counted(minor.length, 'minor note')}, which ${extent === 'brief' ? '--details' : '-o json'} shows: ${[...new Set(minor.map(({ said }) => said.check))].join(', ')}`;
  const unchecked = withLevel('warning').filter(({ unchecked }) => unchecked);
  const passed = [...new Set(withLevel('ok').map(({ check }) => check))];
  const summary = [
    ...(passed.length > 0
      ? [`${counted(passed.length, 'check')} passed${extent === 'brief' ? '' : `: ${passed.join(', ')}`}`]
      : []),
    ...(minor.length > 0 ? [notes] : []),
  ];
  const sections = [
    ...(extent === 'brief' ? [] : summary.map((text) => [paragraph(text)])),
    ...(unchecked.length > 0 ? [uncheckedLines(unchecked)] : []),
    ...(warnings.length > 0 ? [[counted(warnings.length, 'warning'), ...warnings.flatMap(verdictLines)]] : []),
    ...(blockers.length > 0
      ? [
          [
            `${counted(blockers.length, 'blocker')}: nothing is changed while a blocker remains`,
            ...blockers.flatMap(verdictLines),
          ],
        ]
      : []),
  ];
  const texts = sections.map((section) => section.join('\n'));
  return extent === 'brief' && summary.length > 0
    ? [summary.join('; '), texts.join('\n\n')].filter(Boolean).join(warnings.length > 0 ? '\n' : '\n\n')
    : texts.join('\n\n');
}

/** Checks with the same reason share a line. */
function uncheckedLines(verdicts: readonly StoredVerdict[]): readonly string[] {
  const checksOf = (some: readonly StoredVerdict[]) => [...new Set(some.map(({ check }) => check))];
  const lines = groupByMessage(verdicts, ({ message }) => message).flatMap(({ said, nodes }) => {
    const check = checksOf(verdicts.filter(({ message }) => message === said.message)).join(', ');
    return verdictLines({ said: { ...said, check }, nodes });
  });
  return [`${counted(checksOf(verdicts).length, 'check')} without data`, ...lines];
}

/** Merges identical blockers across nodes. The plan and the final summary both count them this way. */
export function blockersIn(verdicts: readonly Verdict[]): readonly Grouped<StoredVerdict>[] {
  const all = verdicts.filter(({ level }) => level === 'blocker').map(toStored);
  // Checks that lack their data for one reason share a line.
  const merged = all.flatMap((one) => {
    const alike = all.filter(
      ({ unchecked, node, message, override }) =>
        unchecked && node === one.node && message === one.message && override === one.override,
    );
    if (!alike.includes(one)) return [one];
    return alike[0] === one ? [{ ...one, check: [...new Set(alike.map(({ check }) => check))].join(', ') }] : [];
  });
  return groupByMessage(merged, verdictKey);
}

const verdictKey = ({ check, message }: StoredVerdict) => [check, message];

export function verdictLines({ said, nodes }: Grouped<StoredVerdict>): readonly string[] {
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
