import { messageOf, type Subject } from '../../checks/finding.ts';
import type { RunCheckName } from '../../checks/preflight/run-checks.ts';
import { type RunFinding, toVerdicts, type Verdict } from '../../checks/preflight/verdict.ts';
import type { Hop } from '../../checks/upgrade/path.ts';
import { type Paint, painter, type StreamColours } from '../../format/colours.ts';
import { counted, folded } from '../../format/prose.ts';
import type { Result } from '../../format/result.ts';
import { visible, visibleLines } from '../../format/visible.ts';
import type { upgradeCheck } from '../../output/answers/reports.ts';
import { asReport, type Report as Checked } from '../../output/report.ts';
import { commandToType } from '../../text/advice.ts';
import { andMore } from '../../text/first-few.ts';
import { type Facts, hopName } from './facts.ts';

/** Has the keys of `-o json`. */
export interface Report extends Hop {
  readonly version: 1;
  readonly hops: readonly Hop[];
  readonly blocked: boolean;
  readonly findings: readonly ReturnType<typeof toJson>[];
  readonly not_checked: readonly { readonly check: string; readonly reason: string }[];
  readonly passed: readonly string[];
}

export function toReport({ from, to, hops }: Facts, verdicts: readonly Verdict[]): Report {
  const findings = verdicts.filter(({ level, unchecked }) => level !== 'ok' && !unchecked).map(toJson);
  return {
    version: 1,
    from,
    to,
    hops,
    blocked: findings.some(({ level }) => level === 'blocker'),
    findings,
    not_checked: verdicts
      .filter(({ unchecked }) => unchecked)
      .map(({ check, problem }) => ({ check, reason: problem })),
    passed: verdicts.filter(({ level }) => level === 'ok').map(({ check }) => check),
  };
}

/** Advice that continues the line of its problem is part of `message`. */
function toJson(verdict: Verdict) {
  const { check, level, problem, objects = [], advice, separator } = verdict;
  const hasOwnLines = advice !== undefined && separator === undefined;
  const message = hasOwnLines ? problem : messageOf(verdict);
  return { check, level, message, objects, ...(hasOwnLines && { advice }) };
}

export const unknown = (check: RunCheckName, problem: string): Verdict => ({
  check,
  level: 'warning',
  unchecked: true,
  problem,
});

/** A check that does not concern the upgrade returns no verdict instead. */
export const orPassed = (check: RunCheckName, found: readonly RunFinding[]): readonly Verdict[] =>
  toVerdicts(check, found, 'passed');

/** Declares that a check reads what each node holds, so that it cannot pass while a node is down. */
export const needsAllNodes = (check: (facts: Facts) => Promise<readonly Verdict[]>) => async (facts: Facts) => {
  const isNodeDown = facts.nodes.some(({ running }) => running === false);
  return (await check(facts)).map((one) =>
    isNodeDown && one.level === 'ok' ? unknown(one.check, 'a node is down') : one,
  );
};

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
          ? JSON.stringify(reportJson(report))
          : folded(reportText(report, painter(colour.stdout)));
      await sink('stdout', Buffer.from(`${text}\n`));
      return report.blocked ? 69 : 0;
    },
  };
}

const reportJson = (report: Report): Checked<typeof upgradeCheck> =>
  asReport({
    ...report,
    findings: report.findings.map((one) => ({
      ...one,
      objects: one.objects.map(({ shortLived, ...subject }) => subject),
    })),
  });

function reportText({ from, to, hops, blocked, findings, not_checked, passed }: Report, paint: Paint): string {
  const ofLevel = (level: Verdict['level']) => {
    const some = findings.filter((finding) => finding.level === level);
    const title = paint(counted(some.length, level), level === 'blocker' ? 'bad' : 'warn');
    return some.length === 0 ? [] : [title, ...some.flatMap(findingLines).map(visibleLines)];
  };
  const verdict = blocked ? `The cluster is not ready for ${to}.` : `Nothing known stands in the way of ${to}.`;
  const plan = commandToType('rolling-upgrade', ['plan'], { to, via: hops.length > 1 ? 'auto' : undefined });
  const sections = [
    [visible(`Upgrade: ${[from, ...hops.map((hop) => hopName({ hops }, hop.to))].join(' → ')}`)],
    ofLevel('blocker'),
    ofLevel('warning'),
    [
      'Not checked',
      ...not_checked.map(({ check, reason }) => visible(`  ? ${check}: ${reason}`)),
      `  With SSH, this also checks the machines, their configuration and their logs: ${plan}`,
    ],
    passed.length === 0 ? [] : [`Passed: ${passed.join(', ')}`],
    [paint(visible(verdict), blocked ? 'bad' : 'good')],
  ];
  return sections.flatMap((lines) => (lines.length === 0 ? [] : lines.join('\n'))).join('\n\n');
}

function findingLines({ check, level, message, objects, advice }: Report['findings'][number]): readonly string[] {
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
