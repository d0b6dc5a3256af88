import {
  type AlarmRecord,
  type EventKind,
  type EventRecord,
  hasGap,
  type NodeRecord,
  type WatchRecord,
} from './record.ts';

export type WatchSample = Omit<WatchRecord, 'events'>;

/** Returns the changes between two records. For the first record, returns the existing problems. */
export function eventsBetween(before: WatchSample | undefined, after: WatchSample): readonly EventRecord[] {
  const event = (kind: EventKind, node: string | null, message: string): EventRecord => ({
    time: after.time,
    kind,
    node,
    message,
  });
  return [
    ...answerEvents(before, after, event),
    // If no node answered, the member list is unknown.
    ...(after.answered_by === null ? [] : memberEvents(before, after, event)),
    ...after.nodes.flatMap((node) => nodeEvents(before?.nodes.find(sameName(node)), node, event)),
    ...alarmEvents(before, { ...after, alarms: lastKnownAlarms(before, after) }, event),
  ];
}

/**
 * Returns the record to compare the next one with, replacing unknown values with the last known ones. A node that was
 * already down is then not reported again after a period without answers.
 */
export function mergeLastKnown(before: WatchSample | undefined, after: WatchSample): WatchSample {
  const nodes = after.nodes.map((node): NodeRecord => {
    const known = before?.nodes.find(sameName(node));
    if (known === undefined) return node;
    if (node.running === null && after.answered_by === null) return { ...known, http: node.http };
    // Keep no values of a node that is down: it returns as a new process.
    if (node.running === false) return node;
    return node.uptime === null ? { ...node, uptime: known.uptime, partitions: known.partitions } : node;
  });
  return { ...after, nodes, alarms: lastKnownAlarms(before, after) };
}

/** An alarm does not end because its node has stopped reporting. */
function lastKnownAlarms(before: WatchSample | undefined, after: WatchSample): readonly AlarmRecord[] {
  if (before === undefined || (after.statistics_time !== null && !hasGap(after, 'alarms'))) return after.alarms;
  return [...before.alarms, ...after.alarms.filter((alarm) => !isIn(before.alarms, alarm))];
}

const isIn = (alarms: readonly AlarmRecord[], { node, resource }: AlarmRecord): boolean =>
  alarms.some((one) => one.node === node && one.resource === resource);

type EventFactory = (kind: EventKind, node: string | null, message: string) => EventRecord;

const sameName =
  ({ name }: { readonly name: string }) =>
  (other: { readonly name: string }): boolean =>
    other.name === name;

function answerEvents(
  before: WatchSample | undefined,
  after: WatchSample,
  event: EventFactory,
): readonly EventRecord[] {
  const answeredBefore = before === undefined || before.answered_by !== null;
  const answersNow = after.answered_by !== null;
  if (answeredBefore && !answersNow) return [event('nobody_answers', null, after.problem ?? 'no node answers')];
  return !answeredBefore && answersNow ? [event('somebody_answers', null, `${after.answered_by} answers`)] : [];
}

function memberEvents(
  before: WatchSample | undefined,
  after: WatchSample,
  event: EventFactory,
): readonly EventRecord[] {
  if (before === undefined) return [];
  const joined = after.nodes.filter((node) => !before.nodes.some(sameName(node)));
  const left = before.nodes.filter((node) => !after.nodes.some(sameName(node)));
  return [
    ...joined.map(({ name }) => event('joined', name, `${name} joined the cluster`)),
    ...left.map(({ name }) => event('left', name, `${name} left the cluster`)),
  ];
}

function nodeEvents(before: NodeRecord | undefined, after: NodeRecord, event: EventFactory): readonly EventRecord[] {
  const { name } = after;
  const events: EventRecord[] = [];
  const add = (kind: EventKind, message: string) => events.push(event(kind, name, `${name} ${message}`));
  if (after.running === false && before?.running !== false) add('down', 'is down');
  if (after.running === true && before?.running === false) add('up', 'is running again');
  else if (wasRestarted(before, after)) add('restarted', 'was restarted');
  const { http } = after;
  if (http?.answers === false && after.running !== false && before?.http?.answers !== false)
    add('silent', `does not answer over HTTP: ${http.problem ?? ''}`);
  if (http?.answers === true && before?.http?.answers === false) add('answers', 'answers over HTTP again');
  if (after.drained === true && before?.drained !== true) add('drained', 'is under maintenance');
  if (after.drained === false && before?.drained === true) add('revived', 'is back in service');
  if (before?.version && after.version && before.version !== after.version)
    add('version', `runs RabbitMQ ${after.version}, previously ${before.version}`);
  const partitionsOf = (node: NodeRecord | undefined) => node?.partitions.join(', ') ?? '';
  if (partitionsOf(after) !== '' && partitionsOf(after) !== partitionsOf(before))
    add('partition', `is partitioned from ${partitionsOf(after)}`);
  if (partitionsOf(after) === '' && partitionsOf(before) !== '' && after.running === true && after.uptime !== null)
    add('partition_over', 'is no longer partitioned');
  return events;
}

/** Detects a restart between two records by a lower uptime. */
const wasRestarted = (before: NodeRecord | undefined, { uptime, running }: NodeRecord): boolean =>
  before?.uptime != null && uptime !== null && running === true && uptime < before.uptime;

function alarmEvents(before: WatchSample | undefined, after: WatchSample, event: EventFactory): readonly EventRecord[] {
  const raised = after.alarms.filter((alarm) => !isIn(before?.alarms ?? [], alarm));
  const cleared = (before?.alarms ?? []).filter((alarm) => !isIn(after.alarms, alarm));
  return [
    ...raised.map((alarm) => event('alarm', alarm.node, `${alarm.node} has a ${alarmLabel(alarm)} alarm`)),
    ...cleared.map((alarm) =>
      event('alarm_over', alarm.node, `${alarm.node} no longer has a ${alarmLabel(alarm)} alarm`),
    ),
  ];
}

/** Returns a resource's display name, such as `file descriptors`. */
export const alarmLabel = ({ resource }: Pick<AlarmRecord, 'resource'>): string => resource.replace('_', ' ');
