import type { Level } from '../checks/finding.ts';
import { visibleJson } from '../format/visible.ts';
import type { watch } from '../output/answers/reports.ts';
import type { None, Undeclared } from '../output/report.ts';
import type { eventKinds } from './event-kinds.ts';

/** One interval of `watch`: a line of its NDJSON output or of a recording. Within one `version`, keys are only added. */
export interface WatchRecord {
  readonly version: 1;
  /** Request time in ISO 8601, UTC. */
  readonly time: string;
  readonly cluster: string;
  /** Requested interval between records in seconds. */
  readonly interval: number;
  /** The node that reported the members; null if none answers. */
  readonly answered_by: string | null;
  /** Time of the totals, rates, alarms and node metrics. Earlier than `time` if the server is slow; null if there are none. */
  readonly statistics_time: string | null;
  /** Why no node answers. */
  readonly problem: string | null;
  readonly nodes: readonly NodeRecord[];
  readonly totals: TotalsRecord;
  readonly rates: RatesRecord;
  readonly queues: QueuesRecord | null;
  readonly alarms: readonly AlarmRecord[];
  /** The parts of this record that lack data. Absent if there are none, and in older recordings. */
  readonly gaps?: readonly GapRecord[];
  /** Changes since the previous record. */
  readonly events: readonly EventRecord[];
  /** Only `health --every` writes this key. */
  readonly health?: HealthRecord;
}

/** Does not compile if a record has a field that its output shape lacks. */
export type PrintedRecord = None<Undeclared<WatchRecord, typeof watch>>;

/** An empty list or a sum of this subject does not cover the whole cluster. */
export interface GapRecord {
  readonly subject: 'statistics' | 'alarms' | 'partitions' | 'queues' | 'totals';
  readonly reason: string;
}

export const hasGap = ({ gaps }: Pick<WatchRecord, 'gaps'>, subject: GapRecord['subject']): boolean =>
  gaps?.some((gap) => gap.subject === subject) === true;

export interface HealthRecord {
  readonly level: Level;
  /** True if the problems differ from those of the previous check. */
  readonly changed: boolean;
  readonly findings: readonly (CheckRecord & { readonly level: Level; readonly message: string })[];
  readonly not_checked: readonly (CheckRecord & { readonly reason: string })[];
}

interface CheckRecord {
  readonly check: string;
  readonly node: string | null;
}

/** Unknown values are null. */
export interface NodeRecord {
  readonly name: string;
  /** As the node that answered sees it. */
  readonly running: boolean | null;
  /** Result of probing the node at its own address; null until the first probe finishes. */
  readonly http: HttpRecord | null;
  readonly version: string | null;
  readonly drained: boolean | null;
  /** In milliseconds. */
  readonly uptime: number | null;
  /** Bytes. */
  readonly memory: UsedRecord;
  /** In bytes. `free` must stay above `limit`. */
  readonly disk: { readonly free: number | null; readonly limit: number | null };
  readonly file_descriptors: UsedRecord;
  readonly erlang_processes: UsedRecord;
  readonly run_queue: number | null;
  /** New connections per second. */
  readonly connections_opened: number | null;
  readonly channels_opened: number | null;
  /** Nodes that it is partitioned from. */
  readonly partitions: readonly string[];
}

export interface HttpRecord {
  readonly answers: boolean;
  readonly milliseconds: number;
  readonly problem: string | null;
}

export interface UsedRecord {
  readonly used: number | null;
  readonly limit: number | null;
}

/** Cluster-wide totals. */
export interface TotalsRecord {
  readonly messages: number | null;
  readonly ready: number | null;
  readonly unacknowledged: number | null;
  readonly queues: number | null;
  readonly connections: number | null;
  readonly channels: number | null;
  readonly consumers: number | null;
}

export const rateNames = [
  ...(['publish', 'confirm', 'deliver', 'acknowledge', 'redeliver', 'unroutable'] as const),
  ...(['connections_opened', 'connections_closed', 'channels_opened', 'queues_declared'] as const),
] as const;
export type RateName = (typeof rateNames)[number];

/** Rates per second, averaged by the server over its last samples; null if it keeps none. */
export type RatesRecord = { readonly [Name in RateName]: number | null };

export interface QueuesRecord {
  /** Request time in ISO 8601. Queues are fetched less often than other data if the request is slow. */
  readonly time: string;
  /** Number of the queues that the user may see. */
  readonly count: number;
  readonly sorted_by: QueueSort;
  /** The longest queues, in descending order, then those without a count. */
  readonly longest: readonly QueueRecord[];
}

export const queueSorts = ['messages', 'ready', 'unacknowledged'] as const;
export type QueueSort = (typeof queueSorts)[number];

export interface QueueRecord {
  readonly vhost: string;
  readonly name: string;
  readonly type: string | null;
  readonly state: string | null;
  /** Null if the queue is down or new, and for a stream if the statistics are off. */
  readonly messages: number | null;
  readonly ready: number | null;
  readonly unacknowledged: number | null;
  readonly consumers: number | null;
  /** Messages per second. */
  readonly publish: number | null;
  readonly deliver: number | null;
}

/** Sorts by a count in descending order, with unknown counts last. */
export const longestFirst = (queues: readonly QueueRecord[], sort: QueueSort): readonly QueueRecord[] =>
  queues.toSorted((a, b) => (b[sort] ?? -1) - (a[sort] ?? -1));

export interface AlarmRecord {
  readonly node: string;
  readonly resource: 'memory' | 'disk' | 'file_descriptors';
}

export interface EventRecord {
  readonly time: string;
  readonly kind: EventKind;
  /** Null for a cluster-wide event. */
  readonly node: string | null;
  readonly message: string;
}

export type EventKind = keyof typeof eventKinds;

/** Whether an event needs attention. */
export const needsAttention = ({ kind }: Pick<EventRecord, 'kind'>): boolean =>
  ['down', 'silent', 'restarted', 'alarm', 'partition', 'nobody_answers'].includes(kind) ||
  ['health_warning', 'health_critical'].includes(kind);

/**
 * Formats a record as an NDJSON line with its newline. Escapes control characters, so that untrusted names cannot
 * control the terminal.
 */
export const recordLine = (record: WatchRecord): string => `${visibleJson(JSON.stringify(record))}\n`;
