import { commandToType } from '../../advice.js';
import { queueName } from '../../checks/finding.js';
import { type LaggingReplica, listLaggingReplicas } from '../../cluster/replica-lag.js';
import { CheckFailed, TimedOut } from '../../errors.js';
import { counted } from '../../format/prose.js';
import type { NodeContext } from '../engine/node-turn.js';

/**
 * Waits until the node's replicas have the positions that their leaders had at the first poll. The targets stay fixed,
 * because a replica of a busy queue is always a little behind. Throws TimedOut if a whole time limit passes without
 * progress.
 */
export async function awaitPositions({ member, wait }: Pick<NodeContext, 'member' | 'wait'>): Promise<void> {
  let pending: readonly LaggingReplica[] | undefined;
  let hasAdvanced = false;
  const ask = async (): Promise<true> => {
    const before = pending;
    const now = await listLaggingReplicas(member.node);
    pending = before === undefined ? now : stillBehind(before, now);
    hasAdvanced ||= before !== undefined && isProgress(before, pending);
    const [worst] = pending.toSorted((one, other) => (lagOf(other) ?? unknownLag) - (lagOf(one) ?? unknownLag));
    if (worst === undefined) return true;
    throw new CheckFailed(describeRest(pending, worst), { node: member.name, hint: adviceFor(worst) });
  };
  for (;;) {
    try {
      return await wait(ask, { every: 5000 });
    } catch (error) {
      if (!(error instanceof TimedOut && hasAdvanced)) throw error;
      hasAdvanced = false;
    }
  }
}

/** A replica that is no longer listed has caught up, or its queue was deleted. */
function stillBehind(before: readonly LaggingReplica[], now: readonly LaggingReplica[]): readonly LaggingReplica[] {
  const targets = new Map(before.map(({ key, target }) => [key, target]));
  return now
    .filter(({ key }) => targets.has(key))
    .map((replica) => ({ ...replica, target: targets.get(replica.key) ?? replica.target }))
    .filter((replica) => (lagOf(replica) ?? unknownLag) > 0);
}

function isProgress(before: readonly LaggingReplica[], now: readonly LaggingReplica[]): boolean {
  const earlier = new Map(before.map(({ key, position }) => [key, position]));
  return now.length < before.length || now.some(({ key, position = 0 }) => position > (earlier.get(key) ?? position));
}

const lagOf = ({ position, target }: LaggingReplica): number | undefined =>
  position === undefined || target === undefined ? undefined : target - position;

/** Counts as worse than any measured lag. */
const unknownLag = Number.MAX_SAFE_INTEGER;

function describeRest(pending: readonly LaggingReplica[], worst: LaggingReplica): string {
  const behind = `${counted(pending.length, 'replica')} behind`;
  const name = queueName(worst.vhost, worst.name);
  if (worst.position === undefined) return `${behind}: its replica of ${name} is not running`;
  if (worst.target === undefined) return `${behind}: ${name} has no leader`;
  const left = pending.reduce((sum, replica) => sum + (lagOf(replica) ?? 0), 0);
  return `${behind}, ${left} ${left === 1 ? 'entry' : 'entries'} to go: ${name} has ${worst.position} of ${worst.target}`;
}

const adviceFor = ({ type, name, vhost }: LaggingReplica): string =>
  type === 'stream'
    ? `Check its replicas: ${commandToType('stream_status', [name], { vhost })}`
    : `Check its replicas: ${commandToType('quorum_status', [name], { vhost })}`;
