import { counted, paragraph } from '../../format/prose.js';
import type { Verdict } from '../preflight/verdict.js';
import { overrides } from '../run-options.js';
import { type Grouped, groupByMessage } from './grouped.js';

/** Lists the blockers, each with its override if it has one, then the warnings, then the count of passed checks. */
export function verdictsText(verdicts: readonly Verdict[]): string {
  const withLevel = (level: Verdict['level']) => verdicts.filter((verdict) => verdict.level === level);
  const blockers = blockersIn(verdicts);
  const warnings = groupByMessage(withLevel('warning'), verdictKey);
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
    ...(passed.length > 0 ? [[paragraph(`${counted(passed.length, 'check')} passed: ${passed.join(', ')}`)]] : []),
  ];
  return sections.map((section) => section.join('\n')).join('\n\n');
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
  const mark = level === 'blocker' ? '✗' : '!';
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
