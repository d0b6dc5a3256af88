import type { NodeProgress } from '../../checks/survey/survey.ts';
import type { LockRecord } from '../../cluster/stored-runs/lock-record.ts';
import { type RunKind, runTitle } from '../../cluster/stored-runs/run-kind.ts';
import type { StateName } from '../../cluster/stored-runs/state-name.ts';
import { folded } from '../../format/prose.ts';
import { duration, localTime } from '../../format/time-text.ts';
import type { BrokerProbe } from '../../machines/broker/broker-service.ts';
import type { AnyStatus } from '../../output/answers/operations.ts';
import { asReport, type Report } from '../../output/report.ts';
import { isWindows } from '../../system/platform.ts';
import { commandLine } from '../../text/advice.ts';
import { quoteWords } from '../../text/quote.ts';
import type { ApplicationRecord } from '../records/outages.ts';
import { recordLines } from './outage-text.ts';
import type { RunCommands } from './renderer.ts';
import type { RunTexts } from './run-texts.ts';

/** The status of a run, from its journal, the cluster lock and the nodes. */
export interface RunStatus {
  readonly run: string;
  readonly kind: RunKind;
  readonly cluster: string;
  readonly target?: string;
  readonly erlang?: string;
  readonly started: string;
  /** `silent`: the lock shows the run as active, but its heartbeat has stopped. `over`: the lock is gone from the cluster. */
  readonly standing: 'at-work' | 'silent' | 'paused' | 'over';
  readonly owner?: LockRecord['owner'];
  /**
   * Whether `resume` and `abort` work from this machine directly (`ours`) or need --take-over. `gone`: the run ended
   * elsewhere.
   */
  readonly claim: Claim;
  /** Seconds since the owner's last heartbeat. */
  readonly heartbeatAge?: number;
  /** Where the run is working, or where it stopped. */
  readonly node?: string;
  readonly state?: StateName;
  /** The message of the journal's last `ended` event. */
  readonly message?: string;
  readonly hint?: string;
  readonly nodes: readonly NodeStatus[];
  /** The progress of a run without node turns, as lines of text. */
  readonly details?: readonly string[];
  readonly queues?: readonly QueueStatus[];
  /** For an upgrade in several hops: its steps, and the run of the current step if that is open. */
  readonly steps?: readonly StepStatus[];
  readonly part?: RunStatus;
  /** Only the machine that works on a run has this record. */
  readonly applications?: ApplicationRecord;
  /** The run's custom commands run on the operator's machine. Not part of the JSON. */
  readonly hasLocalCommands?: boolean;
}

/**
 * Whether `resume` and `abort` can claim a run directly (`ours`) or need `--take-over`. `gone` means that the run ended
 * elsewhere or its lock was removed. `status` suggests commands accordingly, and `resume` enforces it.
 */
export type Claim = 'ours' | 'take-over' | 'gone';

export interface StepStatus {
  readonly state: StateName;
  readonly title: string;
  /** Absent if the cluster does not show it. */
  readonly standing?: NodeProgress;
}

/** A queue that holds messages of `queue` during a migration. */
export interface QueueStatus {
  readonly queue: string;
  readonly vhost: string;
  readonly name: string;
  readonly type: string;
  /** Null if the queue does not answer. */
  readonly messages: number | null;
}

/** A field is undefined if it could not be fetched; `problem` says why. */
export interface NodeStatus {
  readonly name: string;
  readonly standing: NodeProgress;
  /** The running RabbitMQ version. */
  readonly running?: string;
  /** The installed package version. */
  readonly installed?: string;
  readonly drained?: boolean;
  readonly service?: BrokerProbe['service'];
  readonly problem?: string;
  /** Commands that restore the old packages, to run as root on the node's machine. Set only while a rollback is safe. */
  readonly wayBack?: readonly (readonly string[])[];
}

/** Returns the status as JSON (docs/reference/json.md), versioned by `version`. */
export const statusJson = (status: RunStatus): Report<AnyStatus> =>
  asReport({ ...publicFields(status), steps: status.steps, part: status.part && publicFields(status.part) });

const publicFields = ({ hasLocalCommands, steps, part, ...status }: RunStatus) => ({ version: 1, ...status });

/** Returns the status as text, with the possible next steps. */
export function statusText(status: RunStatus, commands: RunCommands, texts: RunTexts): string {
  return [...statusParagraphs(status), nextText(status, commands, texts)]
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.join('\n'))
    .join('\n\n');
}

const statusParagraphs = (status: RunStatus): readonly (readonly string[])[] => [
  [headline(status), ...owner(status), ...stateLines(status)],
  recordLines(status.applications, 15).map((line) => folded(line)),
  status.steps?.map(stepLine) ?? status.details ?? table(status),
  // Commands typed beside a working run would race with its steps.
  ...(status.standing === 'at-work' ? [] : status.nodes.flatMap((node) => rollbackText(node, status))),
  ...(status.part === undefined ? [] : statusParagraphs(status.part)),
];

const stepLine = ({ title, standing }: StepStatus, index: number): string =>
  `  ${`${index + 1}.`.padEnd(3)} ${(standing === undefined ? 'unknown' : progressLabels[standing]).padEnd(8)}  ${title}`;

const headline = (status: RunStatus): string => `${runTitle(status)}, run ${status.run}`;

function owner({ started, owner, heartbeatAge }: RunStatus): readonly string[] {
  const by = owner === undefined ? '' : ` by ${owner.user} on ${owner.host} (process ${owner.pid})`;
  const heartbeat = heartbeatAge === undefined ? '' : `, last heartbeat ${duration(heartbeatAge)} ago`;
  return [`  started ${localTime(started)}${by}${heartbeat}`];
}

function stateLines({ standing, node, state, message, hint }: RunStatus): readonly string[] {
  if (standing === 'over') return [`  ${runStateLabels.over}`];
  const place = [state, node].filter((word) => word !== undefined).join(' of ');
  const where = place === '' ? '' : `, in ${place}`;
  const detail = message === undefined || standing === 'at-work' ? '' : `: ${message.replaceAll('\n', '\n  ')}`;
  return [
    `  ${runStateLabels[standing]}${where}${detail}`,
    ...(hint ?? '')
      .split('\n')
      .filter(Boolean)
      .map((line) => `    ${line}`),
  ];
}

const runStateLabels: Readonly<Record<RunStatus['standing'], string>> = {
  'at-work': 'running',
  silent: 'its process has died or stopped responding',
  paused: 'paused',
  over: 'ended: another account or machine ended it, or its lock was removed from the cluster',
};

function table({ nodes, node, state }: RunStatus): readonly string[] {
  if (nodes.length === 0) return ['  No node has been changed yet.'];
  const rows = nodes.map((entry) => [
    entry.name,
    entry.standing === 'half-way' && entry.name === node && state !== undefined
      ? `half-way: ${state}`
      : progressLabels[entry.standing],
    ...[entry.running ?? '-', entry.installed ?? '-', entry.service ?? '-'],
    ...[entry.drained === undefined ? '-' : entry.drained ? 'yes' : 'no', entry.problem ?? ''],
  ]);
  const all = [['node', 'progress', 'version', 'package', 'service', 'drained', ''], ...rows];
  const widths = all[0]?.map((_, column) => Math.max(...all.map((row) => row[column]?.length ?? 0))) ?? [];
  return all.map((row) => `  ${row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join('  ')}`.trimEnd());
}

const progressLabels: Readonly<Record<NodeProgress, string>> = {
  'to-do': 'to do',
  'half-way': 'half-way',
  done: 'done',
};

export function rollbackText(
  { name, wayBack }: NodeStatus,
  { hasLocalCommands }: RunStatus,
  windows = isWindows,
): readonly (readonly string[])[] {
  if (wayBack === undefined || wayBack.length === 0) return [];
  const where = hasLocalCommands ? 'your own commands here, and any others as root' : 'as root';
  const title = `To roll ${name} back to its previous packages, run ${where} on its machine:`;
  // The install command comes first and the start command last. Those between them move the node's data.
  const isForWindows = (at: number) => windows && hasLocalCommands && (at === 0 || at === wayBack.length - 1);
  return [
    [title, ...wayBack.map((argv, at) => `  ${isForWindows(at) ? commandLine(argv, '', true) : quoteWords(argv)}`)],
  ];
}

function nextText(status: RunStatus, { resume, abort }: RunCommands, texts: RunTexts): readonly string[] {
  const { standing, claim, nodes } = status;
  if (standing === 'at-work') return [];
  if (standing === 'over') {
    const halfWay = texts.advisesBringingBack ? nodes.filter((node) => node.standing === 'half-way') : [];
    if (halfWay.length === 0) return [];
    return [`To bring back ${halfWay.map(({ name }) => name).join(', ')}:  ${abort} --take-over`];
  }
  const takeOverFlag = claim === 'take-over' ? ' --take-over' : '';
  // A run that never stored its plan cannot be resumed.
  return [
    ...(nodes.length === 0 && (status.details ?? status.steps) === undefined
      ? []
      : [`To resume:  ${resume}${takeOverFlag}`]),
    `To abort:   ${abort}${takeOverFlag}`,
  ];
}
