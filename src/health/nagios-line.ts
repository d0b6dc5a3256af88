import { worstOf } from '../checks/finding.js';
import type { Thresholds } from '../checks/thresholds.js';
import { visibleLines } from '../format/visible.js';
import type { HealthReport } from './report.js';

/** Formats a Nagios plugin line: the state, the problems, and performance data after a `|`. */
export function nagiosLine(report: HealthReport, limits: Thresholds): string {
  const { cluster, level, nodes, findings, passed, notChecked } = report;
  const running = nodes.filter((node) => node.running).length;
  const worst = findings.filter((finding) => finding.level === worstOf(findings));
  const summary = [
    ...worst.slice(0, 5).map(({ node, message }) => `${node === undefined ? '' : `${node} `}${message}`),
    ...(findings.length > worst.slice(0, 5).length ? [`${findings.length - worst.slice(0, 5).length} more`] : []),
    ...(findings.length === 0 ? [`${passed.length} checks passed`] : []),
    ...(notChecked.length > 0 ? [`${new Set(notChecked.map(({ check }) => check)).size} not checked`] : []),
  ];
  const text = `${cluster}: ${running} of ${nodes.length} nodes run; ${summary.join('; ')}`;
  return `RABBITMQ ${level.toUpperCase()} - ${onOneLine(text)} | ${performanceData(report, limits)}`;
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
