// Groups the warnings and errors of a broker's log by their wording, whether or not rabbitctl knows them.

import { shorten } from '../../format/prose.ts';
import { script } from '../../ssh/script.ts';
import { hideInLog } from '../../text/hide-secrets.ts';
import { crashReasons } from '../facts/crash-reasons.ts';
import { isAboutClient, isOfClient, logEntries, timeOfEntry } from '../facts/log-entries.ts';
import { formatNumber } from '../finding.ts';
import { clientOf, parseEntry } from './client-entry.ts';
import { type LoggingNode, readSelected } from './read-refusals.ts';
import { withoutNames } from './refusal.ts';

export interface LogGroup {
  readonly level: string;
  readonly count: number;
  /** In ms, on this machine's clock. */
  readonly last: number;
  /** The latest entry on one line, without secrets. Of a crash, only the reason. */
  readonly text: string;
  /** The latest first. A caller can look for names in `whole`, which is not for display. */
  readonly entries: readonly Logged[];
  /** A client may have chosen some of its words. */
  readonly isAboutClient: boolean;
  /** The error of one client's connection. */
  readonly isOfClient: boolean;
  /** Healthy brokers log it too. */
  readonly isOrdinary: boolean;
  /** All its entries came while a member restarted, or before this node's last boot. */
  readonly isOfRestart: boolean;
}

/** Reads the groups of a node's log, the latest first. Throws like `readClientLog`. */
export async function readLogGroups(node: LoggingNode, logFiles: readonly string[], now: number) {
  const { lines, zone, ahead } = await readSelected(node, logFiles, now, {
    onNode: script('checks/applications/scripts/logged-warnings.sh'),
    filter: `${script('checks/applications/scripts/select-warnings.sh')}select_warnings`,
  });
  return groupWarnings(lines, zone, now, ahead);
}

/**
 * Groups the lines of `select_warnings`, and counts only the last hour of a group. Leaves out restarts and what healthy
 * brokers write, but never the error of a client. The node's clock is `ahead` by so many ms.
 */
export function groupWarnings(lines: readonly string[], zone: string, now: number, ahead = 0): readonly LogGroup[] {
  const all = lines.flatMap((line) => parseLine(line, zone, ahead)).toSorted((one, other) => one.time - other.time);
  const isInRestart = restartsIn(all);
  const groups = new Map<string, Logged[]>();
  for (const logged of all) {
    const { level, isOfClient, isOrdinary, text, cause, channel } = logged;
    if (!isOfClient && (!/^(warn|erro|crit|aler|emer)/.test(level) || isOrdinary || isInRestart(logged))) continue;
    const key = isOfClient ? `${isOrdinary} ${channel?.operation} ${kindOf(cause)}` : shapeOf(text);
    groups.set(key, [logged, ...(groups.get(key) ?? [])]);
  }
  return [...groups.values()]
    .flatMap((same) =>
      same.slice(0, 1).map(({ level, time, text, isOfClient, isOrdinary }) => ({
        level,
        count: Math.max(1, countOf(same.filter((one) => one.time > now - 3_600_000))),
        last: time,
        text,
        entries: same,
        isAboutClient: same.some((one) => one.isAboutClient),
        isOfClient,
        isOrdinary,
        isOfRestart: same.every(isInRestart),
      })),
    )
    .toSorted((one, other) => other.last - one.last);
}

/** `3 times, last 5 min ago`. */
export function howOften(count: number, last: number, now: number): string {
  const seconds = Math.max(0, Math.round((now - last) / 1000));
  const [size, unit] = seconds < 120 ? [1, 's'] : seconds < 7200 ? [60, 'min'] : [3600, 'h'];
  return `${count === 1 ? 'once,' : `${formatNumber(count)} times, last`} ${formatNumber(Math.round(seconds / size))} ${unit} ago`;
}

/** A process, its supervisor and its behaviour each report the same crash. */
function countOf(same: readonly Logged[]): number {
  const counts = new Map<string, number>();
  for (const { whole, count } of same) {
    const reporter = /^(?:\*\* |\s*crasher:|\s*supervisor:)/.exec(whole)?.[0] ?? '';
    counts.set(reporter, (counts.get(reporter) ?? 0) + count);
  }
  return Math.max(0, ...counts.values());
}

type Logged = ReturnType<typeof parseLine>[number];

function parseLine(line: string, zone: string, ahead: number) {
  const [, count = '', joined = ''] = /^(\d+) (.*)/s.exec(line) ?? [];
  const entries = logEntries(joined.replaceAll('\x1f', '\n'));
  const [entry] = entries;
  const time = timeOfEntry(entry?.time ?? '', zone) - ahead;
  if (entry === undefined || Number.isNaN(time)) return [];
  const whole = entries.map(({ text }) => text).join('\n');
  const prefixed = whole.replace(/^/gm, `2000-01-01 00:00:00.000000 [${entry.level}] <0.0.0> `);
  const crash = crashReasons(prefixed).find(({ kind }) => kind === 'crash');
  const text = crash ? `crash: ${crash.text}` : onOneLine(whole);
  const parsed = parseEntry(`${entry.time} [${entry.level}] <0.0.0> ${whole.replaceAll('\n', '\x1f')}`, zone);
  const { vhost, host } = parsed?.connection ?? {};
  const operation = /^operation (?!none caused a connection)(\S+) caused a /.exec(parsed?.text ?? '')?.[1];
  return [
    {
      count: Number(count),
      time,
      level: entry.level,
      text,
      whole,
      isOrdinary: ofHealthyBrokers.some((pattern) => pattern.test(text)),
      isAboutClient: isAboutClient(entry),
      isOfClient: isOfClient(entry),
      client: parsed ? clientOf(parsed) : '',
      /** The text without the heading that names the client. */
      cause: parsed?.connection ? onOneLine(parsed.text) : text,
      /** Set if a request of AMQP 0-9-1 has ended the channel. */
      channel: vhost !== undefined && operation !== undefined ? { vhost, operation, host } : undefined,
    },
  ];
}

const onOneLine = (text: string): string => shorten(withoutData(hideInLog(text, [])).replace(/\s+/g, ' ').trim(), 400);

/** Erlang prints the state, mailbox and arguments of a process. They may hold messages, or passwords without a key. */
const withoutData = (text: string): string =>
  text
    .replace(
      /^(?:\*\* (?:Last (?:message|event)|When [Ss]erver state)|\s*(?:[Oo]ffender|messages|dictionary):).*/ms,
      '…',
    )
    .replace(/(\[\{\w+,\s*[\w']+,)\s*\[.*/s, '$1…');

/** Entries of one kind differ in names, numbers and Erlang terms. */
const shapeOf = (text: string): string =>
  text
    .replace(/'[^']*'|"[^"]*"|\S*[\d@]\S*/g, '')
    .replace(/[^a-z]+/gi, ' ')
    .slice(0, 120);

/** The broker's own words at both ends of a client's error, and the argument that it refuses. */
const kindOf = (cause: string): string =>
  withoutNames(cause.replace(/ arg '([\w-]+)'/, ' $1').replace(/^vhost .* not found$/, 'vhost not found'))
    .replace(/'.*…$|\S*[\d@]\S*/g, '')
    .replace(/[^a-z]+/gi, ' ')
    .slice(0, 240);

/**
 * A restart causes warnings without number, on every member. So nothing counts before this node's last boot, nor from
 * the stop of another member to its return. While a member stays away, its warnings do count.
 */
function restartsIn(all: readonly Logged[]): (logged: Logged) => boolean {
  const margin = 5000;
  const spans: (readonly [from: number, until: number])[] = [];
  const downSince = new Map<string, number>();
  for (const { level, time, whole } of all) {
    if (!/^(info|noti)/.test(level)) continue;
    const [, peer = '', state] = /^rabbit on node (\S+) (up|down)$/.exec(whole) ?? [];
    if (whole.startsWith('Server startup complete')) spans.push([0, time + margin]);
    if (state === undefined) continue;
    spans.push([(downSince.get(peer) ?? time) - margin, time + margin]);
    if (state === 'up') downSince.delete(peer);
    else downSince.set(peer, downSince.get(peer) ?? time);
  }
  return ({ time, text }) => !notOfRestarts.test(text) && spans.some(([from, until]) => time >= from && time <= until);
}

/**
 * These count also during a restart. A member that is cut off also goes down and comes up. And a queue reports stuck
 * dead letters and their cycle only once, when it gets a new leader.
 */
const notOfRestarts =
  /^(?:\*\* Node \S+ not responding|Mnesia\(\S+ \*\* ERROR|Partial partition|Cluster minority|Cannot forward any dead-letter|Dead-letter queues cycle)/;

/** From the logs of 3.13, 4.2 and 4.3 while clients come and go, declare and delete queues, and nodes are drained. */
const ofHealthyBrokers = [
  /^Deprecated features: /,
  /^closing AMQP connection .*(?:client unexpectedly closed TCP connection|maintenance mode)/i,
  /^Error on AMQP connection .* connection_forced/,
  /^Channel error on connection .* operation \w+\.declare caused a channel exception not_found/,
  /^Channel is stopping with \d+ pending publisher confirms/,
  /^(?:This node is being put into maintenance|Suspended all listeners|Closed \d+ local|Resumed all listeners)/,
  /^Message store \S+ rebuilding indices from scratch/,
  /^.*: (?:worker exited with shutdown|await_condition - Leader node \S+ might be down\. Re-entering follower state\.)$/,
  /^(?:Skipping leadership transfer|Mnesia->Khepri fallback handling: Mnesia function failed)/,
  // The trace of a check that `health` itself asks for.
  /^Leader health check result/,
  // A virtual host is deleted.
  /^(?:Supervisor for vhost .* not found during deletion|Tried to delete storage directories for vhost .* ENOENT$)/,
  /^(?:Virtual host .* is gone\. Stopping|Queue .* is down\. Forcing queue deletion)/,
  // A stream is deleted before its replicas have started.
  /^\S+ \[osiris_replica_reader:init\/1\] osiris writer for .* is down/,
  /^(?:\S+ \[osiris_replica:\S+ failed to start replica reader|rabbit_stream_coordinator: Error while starting replica)[^{]*\{+(?:(?:shutdown|bad_return_value|case_clause),\{*)*(?:normal|noproc|writer_unavailable|missing_file)\b/,
  /^crash: (?:\{*noproc\b|.{0,30}\b(?:writer_unavailable|missing_file)\b)/,
];
