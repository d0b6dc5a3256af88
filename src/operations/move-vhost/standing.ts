// Finds out whether the target serves: before the run, and when the record of the source may be outdated.

import { listFeatureFlags } from '../../api/feature-flags.ts';
import { connectionLimit } from '../../api/limits.ts';
import { deletePermission, listVhostPermissions, type Permission } from '../../api/permissions.ts';
import { emptyIfNotFound, isFound } from '../../api/refusals.ts';
import { tagsOf } from '../../api/users.ts';
import { getVhost } from '../../api/vhosts.ts';
import { memberNames } from '../../cluster/discovery.ts';
import { isRelayUser } from '../../definitions/own-objects.ts';
import { asUnknown } from '../../errors.ts';
import { countMessages, totalMessages } from '../../queues/message-counts.ts';
import { withTimeLimit } from '../../runs/engine/wait-until.ts';
import { followMajority } from '../../runs/reach/majority-side.ts';
import { connectionsIn } from '../../runs/vhosts/connections.ts';
import { hasKhepri } from '../../versions/khepri.ts';
import { readDefinitions } from './definitions.ts';
import type { OpenCluster } from './options.ts';
import { type MoveRecord, readRecords } from './record.ts';
import type { Side } from './side.ts';

/**
 * Records once whether the target serves applications of its own. The copy of a rehearsal does not count. Call it
 * before the first change; for a run that began without this record, it judges by what is left to see.
 */
export async function noteServed(source: Side, target: Side): Promise<void> {
  const { vhost, served, closed, earlier } = target.record;
  if (served !== undefined) return;
  const [ours, theirs] = await Promise.all([
    readDefinitions(source.cluster, vhost),
    readDefinitions(target.cluster, vhost),
  ]);
  const wasOpen = theirs.vhost !== undefined && (closed ? !earlier : theirs.limits['max-connections'] !== 0);
  const { counted } = source.record;
  const queues = new Set([...ours.queues, ...(counted ?? [])].map(({ name }) => name));
  const administrators = theirs.users.filter((user) => tagsOf(user).includes('administrator'));
  const users = new Set([...ours.permissions.map(({ user }) => user), ...administrators.map(({ name }) => name)]);
  const isUsed = async () =>
    theirs.queues.some(({ name, counts }) => !queues.has(name) || (counted === undefined && counts?.messages)) ||
    theirs.permissions.some(({ user }) => !users.has(user)) ||
    (await connectionsIn(target, vhost, theirs.permissions)).some(({ user }) => !isRelayUser(user));
  const newcomers = newcomersOf(target, ours.permissions, theirs.permissions);
  await target.save(wasOpen && (await isUsed()) ? { served: true, newcomers } : { served: false });
}

/** Call it before a rehearsal copies permissions, which a later move could not tell from the target's own. */
export async function noteRehearsal(source: Side, target: Side): Promise<void> {
  const [ours = [], theirs = []] = await Promise.all(
    [source, target].map(({ api, vhost }) => emptyIfNotFound(api, listVhostPermissions(api, vhost))),
  );
  const rehearsed = [...new Set([...(target.record.rehearsed ?? []), ...newcomersOf(target, ours, theirs)])];
  if (rehearsed.length > 0) await target.save({ rehearsed });
}

/** Returns the users of the source who have no permission on the target, or have it only from a rehearsal. */
export function newcomersOf(
  { user: login, record: { rehearsed = [] } }: Pick<Side, 'user' | 'record'>,
  ours: readonly Permission[],
  theirs: readonly Permission[],
): readonly string[] {
  const copied = new Set(rehearsed);
  const permitted = new Set([login, ...theirs.flatMap(({ user = '' }) => (copied.has(user) ? [] : user))]);
  return ours.flatMap(({ user = '' }) => (permitted.has(user) ? [] : user));
}

/** Opens a target that served, without the permissions that the run has copied: no client may get into both sides. */
export async function openAsBefore(target: Side): Promise<void> {
  const { vhost, served, closed, newcomers = [] } = target.record;
  if (!served || !closed) return;
  await target.verify();
  for (const user of newcomers) await isFound(deletePermission(target.api, vhost, user));
  await target.open();
}

export interface TargetAnswer {
  readonly isOpen: boolean;
  /** Its record of the virtual host. A finished move leaves none. */
  readonly record: MoveRecord | undefined;
  /** The queues that have moved are empty, as after a rebuild from definitions, or after consumers have caught up. */
  readonly mayBeRebuilt?: boolean;
}

/** Changes nothing. Undefined if the target does not answer within seconds, or its address leads to another cluster. */
export function askTarget(source: Side, openCluster: OpenCluster): Promise<TargetAnswer | undefined> {
  const { vhost, run, to, peers, counted, opened } = source.record;
  const ask = async () => {
    const cluster = await openCluster(to);
    await followMajority(cluster);
    const { api } = cluster;
    const members = await memberNames(api);
    const record = (await readRecords(api, members)).find((one) => one.vhost === vhost);
    if (!members.some((name) => peers.includes(name)) || (record?.run === run && record.role === 'source')) return;
    const exists = await isFound(getVhost(api, vhost));
    const isOpen = exists && record?.access === undefined && (await connectionLimit(api, vhost)) !== 0;
    if (record !== undefined || !isOpen || counted === undefined) return { isOpen, record };
    // Only the end of the move removes the record. Otherwise the target has lost its data, even if it has the queues.
    if (!opened && !(await mayHaveFinished(source))) return undefined;
    if (counted.length === 0) return { isOpen, record };
    // A blank cluster with the same names lacks the queues that have moved.
    const names = new Set<unknown>(counted.map(({ name }) => name));
    const moved = await countMessages(api, { vhost, only: ({ name }) => names.has(name), acceptsLag: true });
    return moved.length === 0 ? undefined : { isOpen, record, mayBeRebuilt: moved.every(({ messages }) => !messages) };
  };
  return withTimeLimit(source.engine.clock, 5, ask()).catch(asUnknown);
}

/** True if the target serves although the record of the source has both sides closed. An abort may have opened it. */
export const servesUnrecorded = ({ record: { closed, opened } }: Side, answer: TargetAnswer | undefined): boolean =>
  closed !== undefined && !opened && answer?.isOpen === true && !answer.record?.ended;

/** True if this run has opened the target, and the end of a partition has taken that out of the source's record. */
export const hasFinished = (source: Side, answer: TargetAnswer | undefined): boolean =>
  servesUnrecorded(source, answer) && source.record.counted !== undefined && !answer?.record?.closed;

/**
 * True if the target can have opened without a trace in the record of the source. Only Mnesia forgets writes, and the
 * run makes sure that all members have `arrived` before it goes on.
 */
export const mayBeOutdated = async (source: Side): Promise<boolean> =>
  source.record.members.length > 1 &&
  (source.record.arrived ?? source.record.hook) !== undefined &&
  (await forgetsWrites(source));

/**
 * Earlier versions did not record `arrived`, so the empty queues of the source count too. Even a single node with Mnesia
 * can lose its last writes, in a power failure.
 */
export async function mayHaveFinished(source: Side): Promise<boolean> {
  if (!(await forgetsWrites(source))) return false;
  const { vhost, arrived, hook, counted = [] } = source.record;
  if ((arrived ?? hook) !== undefined) return true;
  const names = new Set<unknown>(counted.map(({ name }) => name));
  const only = ({ name }: { readonly name?: string }) => names.has(name);
  return totalMessages(await countMessages(source.api, { vhost, only, acceptsLag: true })) === 0;
}

async function forgetsWrites({ api, version }: Side): Promise<boolean> {
  const flags = await listFeatureFlags(api).catch(asUnknown);
  return !hasKhepri({ flags, members: [{ overview: { rabbitmq_version: version } }] });
}
