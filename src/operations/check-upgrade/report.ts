import { andMore } from '../../first-few.js';
import { type Paint, painter, type StreamColours } from '../../format/colours.js';
import { counted, folded } from '../../format/prose.js';
import type { Result } from '../../format/result.js';
import { visible, visibleJson, visibleLines } from '../../format/visible.js';
import type { Facts, Hop } from './facts.js';

/** Something that a finding concerns. */
export interface Subject {
  readonly kind: 'queue' | 'policy' | 'operator_policy' | 'binding' | 'parameter' | 'client' | 'node' | 'feature_flag';
  readonly vhost?: string | undefined;
  readonly name: string;
}

export interface Finding {
  readonly check: string;
  readonly level: 'blocker' | 'warning';
  readonly message: string;
  readonly objects: readonly Subject[];
  readonly advice?: string;
}

/** A check that does not concern the upgrade has no outcome. */
export type Outcome =
  | Finding
  | { readonly check: string; readonly level: 'ok' }
  | { readonly check: string; readonly level: 'unknown'; readonly reason: string };

/** Has the keys of `-o json`. */
export interface Report extends Hop {
  readonly version: 1;
  readonly hops: readonly Hop[];
  readonly blocked: boolean;
  readonly findings: readonly Finding[];
  readonly not_checked: readonly { readonly check: string; readonly reason: string }[];
  readonly passed: readonly string[];
}

export function toReport({ from, to, hops }: Facts, outcomes: readonly Outcome[]): Report {
  const findings = outcomes.filter((outcome) => 'message' in outcome);
  return {
    version: 1,
    from,
    to,
    hops,
    blocked: findings.some(({ level }) => level === 'blocker'),
    findings,
    not_checked: outcomes.filter((outcome) => 'reason' in outcome).map(({ check, reason }) => ({ check, reason })),
    passed: outcomes.filter(({ level }) => level === 'ok').map(({ check }) => check),
  };
}

export const unknown = (check: string, reason: string): Outcome => ({ check, level: 'unknown', reason });

export const orPassed = (check: string, found: readonly Outcome[]): readonly Outcome[] =>
  found.length > 0 ? found : [{ check, level: 'ok' }];

/** Prints the report, and exits with 69 if it has a blocker. */
export function reportResult(
  report: Report,
  { outputFormat, colour }: { readonly outputFormat: string; readonly colour: StreamColours },
): Result {
  return {
    kind: 'passed',
    verbatim: true,
    start: async (sink) => {
      const text =
        outputFormat === 'json'
          ? visibleJson(JSON.stringify(report, null, 2))
          : folded(reportText(report, painter(colour.stdout)));
      await sink('stdout', Buffer.from(`${text}\n`));
      return report.blocked ? 69 : 0;
    },
  };
}

function reportText({ from, to, hops, blocked, findings, not_checked, passed }: Report, paint: Paint): string {
  const ofLevel = (level: Finding['level']) => {
    const some = findings.filter((finding) => finding.level === level);
    const title = paint(counted(some.length, level), level === 'blocker' ? 'bad' : 'warn');
    return some.length === 0 ? [] : [title, ...some.flatMap(findingLines).map(visibleLines)];
  };
  const verdict = blocked ? `The cluster is not ready for ${to}.` : `Nothing known stands in the way of ${to}.`;
  const sections = [
    [visible(`Upgrade: ${[from, ...hops.map((hop) => hop.to)].join(' → ')}`)],
    ofLevel('blocker'),
    ofLevel('warning'),
    ['Not checked', ...not_checked.map(({ check, reason }) => visible(`  ? ${check}: ${reason}`))],
    passed.length === 0 ? [] : [`Passed: ${passed.join(', ')}`],
    [paint(visible(verdict), blocked ? 'bad' : 'good')],
  ];
  return sections.flatMap((lines) => (lines.length === 0 ? [] : lines.join('\n'))).join('\n\n');
}

function findingLines({ check, level, message, objects, advice }: Finding): readonly string[] {
  const kinds = [...new Set(objects.map(({ kind }) => kind))];
  const details = [
    ...kinds.flatMap((kind) => objectLines(objects.filter((object) => object.kind === kind))),
    ...(advice?.split('\n') ?? []),
  ];
  return [`  ${level === 'blocker' ? '✗' : '!'} ${check}: ${message}`, ...details.map((line) => `      ${line}`)];
}

const shown = 10;

const objectLines = (objects: readonly Subject[]): readonly string[] => [
  ...objects
    .slice(0, shown)
    .map(({ kind, vhost, name }) => visible(`- ${kind.replace('_', ' ')} ${name}${vhost ? ` in ${vhost}` : ''}`)),
  ...andMore(objects.length - shown, '- ', ', which -o json lists'),
];
