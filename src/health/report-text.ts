import {
  type Grouped,
  groupByMessage,
  type HealthFinding,
  joinNames,
  type NotChecked,
  type Thresholds,
  worstOf,
} from '../checks/finding.ts';
import { type Paint, painter } from '../format/colours.ts';
import { counted, paragraph, shorten } from '../format/prose.ts';
import { visible, visibleLines } from '../format/visible.ts';
import { migrationAdvice } from '../text/advice.ts';
import { runLines } from './current-run.ts';
import { probeLines } from './probe/results.ts';
import { type HealthReport, notCheckedNames, undetectableFeatures } from './report.ts';

/** Formats the text report: a summary line, the findings with advice (worst first), and the count of passed checks. */
export function reportText(report: HealthReport, colour: boolean, details = false): string {
  const paint = painter(colour);
  const { passed } = report;
  const notChecked = report.notChecked.filter(({ isUsual }) => details || !isUsual);
  const sections = [
    [heading(report, paint), ...(report.run === undefined ? [] : runLines(report.run).map((line) => visible(line)))],
    ...findingSections(report, paint),
    probeLines(report.probe),
    noteLines(report),
    passed.length === 0
      ? []
      : [
          paint(
            `${counted(passed.length, 'check')} passed: ${passed.slice(0, 4).join(', ')}${passed.length > 4 ? ', …' : ''}`,
            'faint',
          ),
        ],
    details ? undetectableLines(report, paint) : [],
    notChecked.length === 0 ? [] : ['not checked', ...notCheckedLines(notChecked)],
    notChecked.length < report.notChecked.length
      ? [paint('Add --details to see all that was not checked.', 'faint')]
      : [],
  ];
  return sections
    .filter((section) => section.length > 0)
    .map((section) => section.join('\n'))
    .join('\n\n');
}

/** Formats the findings alone, for --quiet. Empty if there are none. */
export const findingsText = (report: HealthReport, colour: boolean): string =>
  findingSections(report, painter(colour)).flat().join('\n');

function findingSections({ findings }: HealthReport, paint: Paint): readonly (readonly string[])[] {
  return (['critical', 'warning'] as const).map((level) => {
    const found = findings.filter((finding) => finding.level === level);
    return groupByMessage(found, groupKey).flatMap((group) => groupLines(group, found, paint));
  });
}

function noteLines({ notes = [] }: HealthReport): readonly string[] {
  const lines = notes.flatMap(({ check, problem, advice }) => [
    `  · ${check}: ${problem}`,
    ...advice.split('\n').map((line) => `      ${line}`),
  ]);
  return lines.length === 0 ? [] : ['notes', ...lines.map(visible)];
}

function undetectableLines(report: HealthReport, paint: Paint): readonly string[] {
  const names = undetectableFeatures(report);
  if (names.length === 0) return [];
  return [
    paragraph(`The broker cannot tell whether these deprecated features are in use: ${names.join(', ')}`),
    ...(names.includes('classic_queue_mirroring') ? ['RabbitMQ 4 has no mirrored queues.', migrationAdvice()] : []),
  ].map((line) => paint(line, 'faint'));
}

function heading({ cluster, level, nodes, findings, notes = [], notChecked }: HealthReport, paint: Paint): string {
  const running = nodes.filter((node) => node.running).length;
  const count = (wanted: HealthFinding['level']) => findings.filter((finding) => finding.level === wanted).length;
  const found = [
    ...(count('critical') > 0 ? [`${count('critical')} critical`] : []),
    ...(count('warning') > 0 ? [counted(count('warning'), 'warning')] : []),
    ...(notes.length > 0 ? [counted(notes.length, 'note')] : []),
    ...(notChecked.length > 0 ? [`${notCheckedNames(notChecked).length} not checked`] : []),
  ];
  const word = paint(level, tones[level]);
  return `${visible(cluster)}: ${[word, `${running} of ${counted(nodes.length, 'node')} run`, ...found].join(', ')}`;
}

export const tones = { ok: 'good', warning: 'active', critical: 'bad' } as const;

/** Grouping key: identical findings are printed once for all their nodes. */
export const groupKey = ({ check, problem }: HealthFinding): readonly string[] => [check, problem];

function groupLines({ said, nodes }: Grouped<HealthFinding>, found: readonly HealthFinding[], paint: Paint): string[] {
  const { check, level, problem } = said;
  const mark = paint(level === 'critical' ? '✗' : '!', tones[level]);
  // The advice differs by node, because its commands name the node.
  const same = found.filter((other) => other.check === check && other.problem === problem);
  const todo = new Set(same.flatMap(({ advice }) => advice.split('\n')));
  return [
    `  ${mark} ${visible(subject(check, nodes))}: ${visible(problem)}`,
    ...[...todo].map((line) => `      ${visible(line)}`),
  ];
}

/** One line for all checks that are missing on the same nodes for the same reason. */
function notCheckedLines(notChecked: readonly NotChecked[]): readonly string[] {
  const checksByRest = new Map<string, readonly string[]>();
  for (const { said, nodes } of groupByMessage(notChecked, ({ check, reason }) => [check, reason])) {
    const rest = `${nodes.length === 0 ? '' : ` ${nodes.join(', ')}`}: ${said.reason}`;
    checksByRest.set(rest, [...(checksByRest.get(rest) ?? []), said.check]);
  }
  return [...checksByRest].map(([rest, checks]) => `  · ${checks.join(', ')}${visible(rest)}`);
}

/** Omits the name of the check `running`, which would read as the state of a node that is down. */
export const subject = (check: string, nodes: readonly string[]): string =>
  [check === 'running' && nodes.length > 0 ? '' : check, nodes.join(', ')].filter(Boolean).join(' ');

/** Formats a Nagios plugin line: the state, the problems, and performance data after a `|`. */
export function nagiosLine(report: HealthReport, limits: Thresholds): string {
  const { cluster, level, nodes, findings, passed, notChecked } = report;
  const running = nodes.filter((node) => node.running).length;
  const worst = findings.filter((finding) => finding.level === worstOf(findings));
  const summary = [
    ...worst.slice(0, 5).map(nagiosFinding),
    ...(findings.length > worst.slice(0, 5).length ? [`${findings.length - worst.slice(0, 5).length} more`] : []),
    ...(findings.length === 0 ? [`${passed.length} checks passed`] : []),
    ...(notChecked.length > 0 ? [nagiosNotChecked(notChecked)] : []),
  ];
  const text = `${cluster}: ${running} of ${nodes.length} nodes run; ${summary.join('; ')}`;
  return `RABBITMQ ${isUnknown(report) ? 'UNKNOWN' : level.toUpperCase()} - ${onOneLine(text)} | ${performanceData(report, limits)}`;
}

/** For Nagios, a part that could not be seen outranks a warning, but not what is critical. */
export const isUnknown = ({ level, findings }: HealthReport): boolean =>
  level === 'warning' && findings.some(({ check }) => check === 'access');

/** A lock-out and missing access have one remedy, so the alert carries it. */
const nagiosFinding = ({ check, node, problem, advice }: HealthFinding): string =>
  `${node === undefined ? '' : `${node} `}${problem}${check === 'lock-out' || check === 'access' ? ` (${advice.split('\n')[0]})` : ''}`;

/** Gives the first reasons only, because Nagios cuts a long line, and the performance data with it. */
function nagiosNotChecked(notChecked: readonly NotChecked[]): string {
  const reasons = [...new Set(notChecked.map(({ reason }) => reason))];
  const shown = reasons.slice(0, 3).map((reason) => {
    const checks = notCheckedNames(notChecked.filter((one) => one.reason === reason));
    return `${joinNames(checks)} (${shorten(reason, 100)})`;
  });
  return `${notCheckedNames(notChecked).length} not checked: ${shown.join(', ')}${reasons.length > 3 ? ' and others' : ''}`;
}

/** Formats the UNKNOWN line for when nothing could be checked. The cluster may be unspecified. */
export const unknownLine = (reason: string, cluster?: string): string =>
  visibleLines(`RABBITMQ UNKNOWN - ${onOneLine(cluster === undefined ? reason : `${cluster}: ${reason}`)}`);

/** Replaces `|` and newlines, which Nagios treats as delimiters. */
const onOneLine = (text: string): string => text.replaceAll('|', '/').replaceAll(/\s+/g, ' ');

/** Formats performance data as label, value, warning, critical, min, max: `'rabbit@mq1 memory'=12.5%;80;95;0;100`. */
function performanceData({ nodes, totals }: HealthReport, limits: Thresholds): string {
  const { warning, critical } = limits.memory;
  const nodeData = nodes.flatMap(({ name, memory, disk }) => [
    ...(memory.used === undefined || !memory.limit
      ? []
      : [datum(`${name} memory`, `${((memory.used / memory.limit) * 100).toFixed(1)}%`, [warning, critical, 0, 100])]),
    ...(disk.free === undefined ? [] : [datum(`${name} disk free`, `${disk.free}B`, [])]),
  ]);
  const clusterData = Object.entries(totals).flatMap(([name, value]) =>
    value === undefined ? [] : [datum(name, value, [])],
  );
  return [datum('nodes', nodes.filter(({ running }) => running).length, []), ...clusterData, ...nodeData].join(' ');
}

function datum(label: string, value: string | number, rest: readonly (number | undefined)[]): string {
  const name = label.replaceAll(/['=]/g, '_');
  return [`'${name}'=${value}`, ...rest.map((limit) => limit ?? '')].join(';');
}
