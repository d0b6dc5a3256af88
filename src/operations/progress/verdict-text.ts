import { counted, paragraph } from '../../format/prose.js';
import type { Verdict } from '../preflight/verdict.js';
import { overrides } from '../run-options.js';
import { type Grouped, grouped } from './grouped.js';

/** Lists the blockers, each with its override if it has one, then the warnings, then the count of passed checks. */
export function verdictsText(verdicts: readonly Verdict[]): string {
  const of = (level: Verdict['level']) => verdicts.filter((verdict) => verdict.level === level);
  const blockers = blockersIn(verdicts);
  const warnings = grouped(of('warning'), sameWords);
  const fine = [...new Set(of('ok').map(({ check }) => check))];
  const sections = [
    ...(blockers.length > 0
      ? [
          [
            `${counted(blockers.length, 'blocker')}: nothing is changed while a blocker remains`,
            ...blockers.flatMap(lines),
          ],
        ]
      : []),
    ...(warnings.length > 0 ? [[counted(warnings.length, 'warning'), ...warnings.flatMap(lines)]] : []),
    ...(fine.length > 0 ? [[paragraph(`${counted(fine.length, 'check')} passed: ${fine.join(', ')}`)]] : []),
  ];
  return sections.map((section) => section.join('\n')).join('\n\n');
}

/** Merges identical blockers across nodes. The plan and the final summary both count them this way. */
export const blockersIn = (verdicts: readonly Verdict[]): readonly Grouped<Verdict>[] =>
  grouped(
    verdicts.filter(({ level }) => level === 'blocker'),
    sameWords,
  );

const sameWords = ({ check, message }: Verdict) => [check, message];

function lines({ said, nodes }: Grouped<Verdict>): readonly string[] {
  const { check, message, lasting, override, level } = said;
  const mark = level === 'blocker' ? '✗' : '!';
  const [first = '', ...more] = message.split('\n');
  return [
    `  ${mark} ${[check, nodes.join(', ')].filter(Boolean).join(' ')}: ${first}`,
    ...more.map((line) => `      ${line}`),
    ...(lasting === undefined ? [] : [`      ${lastingWords[lasting]}`]),
    ...(level === 'blocker' && override !== undefined ? [`      --allow-${override}: ${overrides[override]}`] : []),
  ];
}

const lastingWords = {
  structural: 'Waiting does not help: the cause is the layout of the cluster.',
  transient: 'Waiting may help.',
} as const;
