// Shows the errors of clients in a log, however rare or old: a client that never tries again logs only once.

import type { Node } from '../../cluster/cluster.ts';
import { asUnknown } from '../../errors.ts';
import { visible } from '../../format/visible.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { andMore } from '../../text/first-few.ts';
import { type DoctorItem, ok, warning } from '../doctor-item.ts';
import { askEach } from '../facts/node-queries.ts';
import { type Finding, joinNames, type Subject } from '../finding.ts';
import { howOften, type LogGroup, readLogGroups } from './log-groups.ts';
import { listLogFiles } from './read-refusals.ts';

/** Lists each kind once. It warns only of the last hour, and not of what also happens to sound clients or HTTP requests. */
export function judgeClientErrors(node: string, errors: readonly LogGroup[], now: number): readonly DoctorItem[] {
  if (errors.length === 0) return [];
  const urgent = errors.filter(
    ({ isOrdinary, isOfRestart, count, last, entries }) =>
      !isOrdinary && !isOfRestart && last > now - 3_600_000 && (count >= 3 || entries[0]?.channel?.host !== undefined),
  );
  const all = [...new Set([...urgent, ...errors])].map(({ entries }) => entries);
  const problem = lines('each kind in the log, with its latest entry', ...errorLines(all, now, 50));
  const more = `See the whole entries: ${commandToType('log_tail', [], { node, number: '500' })}`;
  if (urgent.length === 0) return [ok('client errors', problem)];
  return [warning('client errors', problem, lines(...remedies(all.slice(0, urgent.length)), more))];
}

/**
 * Returns the lines about the errors that name one of these queues. The error of a consumer names only its connection,
 * and ends that consumer. So those of the whole virtual host count, for a day.
 */
export function errorsOfQueues(objects: readonly Subject[], groups: readonly LogGroup[], now: number) {
  const queues = objects.filter(({ kind }) => kind === 'queue');
  const names = new Set(queues.map(({ vhost = '/', name }) => `queue '${name}' in vhost '${vhost}'`));
  const vhosts = new Set(queues.map(({ vhost = '/' }) => vhost));
  const errors = groups.filter(({ isOfClient, isOrdinary }) => isOfClient && !isOrdinary);
  const kinds = (matches: (entry: Entries[number]) => boolean) =>
    errors
      .map(({ entries }) => entries.filter(matches))
      .filter((entries) => entries.length > 0)
      .toSorted(([one], [other]) => (other?.time ?? 0) - (one?.time ?? 0));
  const queueIn = (whole: string) => /queue '.*?' in vhost '.*?'/s.exec(whole)?.[0];
  const naming = kinds(({ whole }) => names.has(queueIn(whole) ?? ''));
  const ofConsumers = kinds(
    ({ whole, channel, time }) =>
      time > now - 86_400_000 &&
      !!channel &&
      vhosts.has(channel.vhost) &&
      consumes.test(channel.operation) &&
      !queueIn(whole),
  );
  const section = (heading: string, some: readonly Entries[]) =>
    some.length === 0 ? [] : [heading, ...errorLines(some, now, 5).map((line) => `  ${line}`)];
  const texts = [
    ...section(`These errors in the log name ${names.size === 1 ? 'the queue' : 'one of the queues'}:`, naming),
    ...section(
      'Consumers in the same virtual host have lost their channel. The log does not say of which queue:',
      ofConsumers,
    ),
    ...remedies([...naming, ...ofConsumers]),
  ];
  return { texts, namesQueue: naming.length > 0 };
}

/** `none` is a consumer timeout. */
const consumes = /^(?:basic\.(?:ack|nack|reject|recover\w*|qos|consume|cancel)|none)$/;

/**
 * Puts `errorsOfQueues` before the advice of each finding about a queue. Without such a finding it asks nothing, and a
 * log that cannot be read adds nothing.
 */
export async function withChannelErrors<Found extends Finding<string> & { readonly advice: string }>(
  found: readonly Found[],
  getNodes: () => Promise<readonly Node[]>,
): Promise<readonly Found[]> {
  if (!found.some(({ objects }) => objects?.some(({ kind }) => kind === 'queue'))) return found;
  const nodes = (await getNodes().catch(asUnknown)) ?? [];
  const files = await (nodes[0] && listLogFiles(nodes[0].api).catch(asUnknown));
  const now = Date.now();
  const logs = await askEach(nodes, (node) => readLogGroups(node, files?.get(node.name) ?? [], now));
  return found.map((one) => ({
    ...one,
    advice: lines(...errorsOfQueues(one.objects ?? [], logs.found, now).texts, one.advice),
  }));
}

/** Of one kind, the latest first. */
type Entries = LogGroup['entries'];

function errorLines(kinds: readonly Entries[], now: number, most: number): readonly string[] {
  const shown = kinds.slice(0, most).flatMap((entries) =>
    entries.slice(0, 1).map(({ time, client, cause }) => {
      const count = entries.reduce((sum, one) => sum + one.count, 0);
      const others = [...new Set(entries.map((one) => one.client))].filter((one) => one !== '' && one !== client);
      const also = others.length > 0 ? ` (earlier: ${joinNames(others)})` : '';
      return `${howOften(count, time, now)}${client && `, ${client}`}: ${visible(cause)}${also}`;
    }),
  );
  return [...shown, ...andMore(kinds.length - most)];
}

function remedies(kinds: readonly Entries[]): readonly string[] {
  const has = (start: RegExp) => kinds.some(([latest]) => latest?.channel && start.test(latest.cause));
  return [
    has(/^[^:]* precondition_failed: "?unknown delivery tag/) &&
      'A consumer must acknowledge each message only once, on the channel that delivered it, and not at all with automatic acknowledgement.',
    has(/^[^:]* resource_locked: /) &&
      `An exclusive queue serves one connection. Give each client its own queue name, or declare it without exclusive everywhere. List the owners: ${commandToType('list_queues', ['name', 'exclusive', 'owner_pid'], { 'all-vhosts': true })}`,
  ].filter((line) => line !== false);
}
