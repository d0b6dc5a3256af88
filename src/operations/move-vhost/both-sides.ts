// Opens the two sides of a run. The engine has locked the source; the target gets the same lock.

import { joinNames } from '../../checks/finding.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { memberNames } from '../../cluster/discovery.ts';
import { readMemberView } from '../../cluster/member-states.ts';
import { thisOwner } from '../../cluster/stored-runs/lock-record.ts';
import { asUnknown, CheckFailed, CliError, Locked } from '../../errors.ts';
import type { Engine } from '../../runs/engine/engine.ts';
import { withTimeLimit } from '../../runs/engine/wait-until.ts';
import { RunLock } from '../../runs/lock/run-lock.ts';
import { followMajority } from '../../runs/reach/majority-side.ts';
import { asLockHolder } from '../../runs/runner/guard-writes.ts';
import { returnPermissions } from '../../runs/vhosts/permissions.ts';
import { commandInCluster, lines } from '../../text/advice.ts';
import { moveOptionsOf, type OpenCluster, type VhostMovePlan } from './options.ts';
import type { MoveRecord } from './record.ts';
import { Side } from './side.ts';
import { askTarget } from './standing.ts';

export async function openSource(engine: Engine<VhostMovePlan>): Promise<Side> {
  const { run, plan } = engine;
  const { vhost, from, to } = moveOptionsOf(plan.options);
  const peers = plan.vhostMove?.targetMembers ?? [];
  const source = await Side.open(engine, { vhost, run, role: 'source', from, to, members: plan.members, peers });
  if (source.record.role === 'target') throw isTargetError(source.record, 'resume');
  return source;
}

export const isTargetError = ({ from, to, vhost }: MoveRecord, action: string): CheckFailed =>
  new CheckFailed(`this cluster is ${to}, the target of the move of ${vhost}`, {
    hint: lines(
      `Type the command for the source cluster instead: ${commandInCluster(from, 'move-vhost', [action])}`,
      `If that command leads here too, give ${from} a URL in the config file that still reaches ${from} after the applications have switched.`,
      `If ${from} has no open run, this lock is left over, probably from a network partition that has healed. Remove it: ${commandInCluster(to, 'clear_global_parameter', ['rabbitctl_lock'])}`,
      `If the move had finished, then repeat it to open ${to}: ${commandInCluster(from, 'move-vhost', [], { vhost, to })}`,
    ),
  });

/**
 * Locks the target for `work`, which ends the run unless it throws. Then cleans up both sides. Throws CheckFailed if
 * the address of the target leads to another cluster than it did.
 */
export async function withTarget<T>(source: Side, openCluster: OpenCluster, work: (target: Side) => Promise<T>) {
  const { engine, record } = source;
  const { vhost, run, from, to, members: peers } = record;
  const cluster = await openCluster(to);
  await followMajority(cluster);
  const members = await memberNames(cluster.api);
  const started = new Date(engine.clock.now()).toISOString();
  const lock = new RunLock(
    members.map((name) => ({ name, node: cluster })),
    { run, kind: 'move-vhost', members, owner: thisOwner(), started },
    engine.clock,
  );
  const identity = { vhost, run, role: 'target', from, to, members, peers } as const;
  // Locked would mean that this run has lost the lock of the source.
  const asFailure = (cause: unknown): never => {
    throw cause instanceof Locked ? new CheckFailed(`on ${to}, ${cause.message}`, { cause }) : cause;
  };
  const check = () => lock.check().catch(asFailure);
  const target = await Side.open({ ...engine, cluster, lock: { ...engine.lock, check } }, identity, source.position);
  const isPlanned = members.some((name) => record.peers.includes(name));
  const hasOpened = async () => record.opened && (await askTarget(source, openCluster))?.isOpen;
  // A blank cluster with the same names lacks the messages that have moved.
  if (
    target.record.role !== 'target' ||
    !isPlanned ||
    (record.counted && !record.ended && !target.record.closed && !target.isStored && !(await hasOpened()))
  )
    throw new CheckFailed(`the address of ${to} does not lead to the target of this move`, {
      hint: `Correct it in the config file. If ${to} has lost its data, the move cannot go on, and only an abort ends it.`,
    });
  await lock.take(engine.plan).catch(asFailure);
  try {
    const result = await asLockHolder(target.engine, async () => {
      if (!record.ended) await target.save();
      const made = await work(target);
      await source.always('clean-up', () => cleanUp(source, target));
      return made;
    });
    await lock.release().catch(asFailure);
    const { closed, opened, access, borrowed, counted, arrived, earlier, hook, ...names } = source.record;
    await source.store(opened ? { ...names, closed, opened } : undefined);
    return result;
  } catch (error) {
    // The source must not stay closed while this waits for a silent target.
    if (!(error instanceof Locked) && (await succeedsSoon(engine, followMajority(cluster).then(check)))) {
      await target.disconnect().catch(asUnknown);
      await lock.pause().catch(asUnknown);
    }
    lock.drop();
    const fault = error instanceof CliError && (await faultOf(engine, cluster, to));
    if (fault) Object.assign(error, { hint: lines(error.hint, fault) });
    target.destroy();
    if (error instanceof Locked) source.destroy();
    else
      await followMajority(source.cluster)
        .then(() => source.disconnect())
        .catch(asUnknown);
    throw error;
  }
}

/** The engine names only the missing members of the source. Undefined if all of this cluster's run. */
export async function faultOf({ clock }: Engine, { api }: Cluster, name: string): Promise<string | undefined> {
  const view = await withTimeLimit(clock, 3, readMemberView(api, { deadline: 3000 })).catch(asUnknown);
  const apart = view && [...view.missing, ...(view.split ?? [])];
  if (apart?.length === 0) return undefined;
  const fault = apart
    ? `Nodes of ${name} are down or in another partition: ${joinNames(apart)}`
    : `${name} does not answer`;
  return `${fault}. For the remedy: ${commandInCluster(name, 'health')}`;
}

const succeedsSoon = ({ clock }: Engine, read: Promise<unknown>): Promise<boolean> =>
  withTimeLimit(clock, 5, read).then(
    () => true,
    (error: unknown) => asUnknown(error) ?? false,
  );

/** The record of a target stays after an abort: it says why that is closed, or that no move has opened it. */
async function cleanUp(source: Side, target: Side): Promise<void> {
  await source.save({ ended: true });
  for (const side of [source, target]) {
    await side.disconnect();
    await returnPermissions(side);
  }
  if (!target.isStored) return;
  const { closed, earlier, access, borrowed, kept, newcomers, ...names } = target.record;
  const stays = closed || ((names.served || names.rehearsed || names.hasRest) && !source.record.opened);
  const own = stays ? ({ ...names, closed, ended: true } as const) : undefined;
  await target.store(earlier ? { ...earlier, hasRest: names.hasRest } : own);
}
