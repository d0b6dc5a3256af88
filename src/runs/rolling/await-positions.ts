import { commandToType } from '../../advice.js';
import { queueName } from '../../checks/finding.js';
import { CheckFailed, NotPermitted } from '../../errors.js';
import { counted } from '../../format/prose.js';
import type { ToolNode } from '../../queues/ask-queues.js';
import type { NodeContext } from '../engine/node-turn.js';
import { isRetryableAfterStart, type Remaining } from '../engine/wait-until.js';
import { compareReplicas, type LaggingReplica } from './replica-lag.js';

/**
 * Waits until the node's replicas have the positions that their leaders had at the first poll. The targets stay fixed,
 * because a replica of a busy queue is always a little behind. Throws TimedOut if a whole time limit passes without
 * progress, and CheckFailed if the node keeps failing to compare them. Resolves to true if the last measurement also
 * proved that no replica is in its initial sync.
 */
export async function awaitPositions({ engine, member, wait, warn }: NodeContext): Promise<boolean> {
  const lag = new LagTracker(member.node);
  let blindPolls = 0;
  let isHopeless = false;
  /** The override ends a wait only if nothing is left that can be measured. */
  const unmeasured = (reason: string, advice = ''): true => {
    if (++blindPolls < maxBlindPolls || !engine.plan.options.overrides.includes('unavailable-queues')) {
      throw new CheckFailed(reason, {
        node: member.name,
        hint: advice.trim(),
        accept: { override: 'unavailable-queues', lead: 'To continue without this measurement' },
      });
    }
    warn(`not checked whether all replicas have caught up: ${reason} (overridden by --allow-unavailable-queues)`);
    return true;
  };
  const ask = async (progressed: () => void): Promise<true | Remaining> => {
    let rest: Remaining | undefined;
    try {
      rest = await lag.measure(progressed);
    } catch (error) {
      if (!(error instanceof CheckFailed || error instanceof NotPermitted)) throw error;
      // Waiting repairs neither a sudoers line nor an expression that this version cannot evaluate.
      isHopeless = blindPolls + 1 >= maxBlindPolls;
      return unmeasured(error.message, error.hint);
    }
    if (rest === undefined) return true;
    if (lag.isUnmeasured) return unmeasured(rest.reason, rest.hint);
    blindPolls = 0;
    return rest;
  };
  await wait(ask, { every: 5000, helps: (error) => !isHopeless && isRetryableAfterStart(error) });
  return lag.isSynchronised;
}

/** Follows the replicas of a node that were behind at the first measurement. */
export class LagTracker {
  /** As in the last `ReplicaComparison`. */
  isSynchronised = false;
  #pending: readonly LaggingReplica[] | undefined;

  constructor(
    readonly node: ToolNode,
    readonly follows: (replica: LaggingReplica) => boolean = () => true,
  ) {}

  get isBehind(): boolean {
    return Boolean(this.#pending?.length);
  }

  /** True if none of the remaining replicas has a known lag. */
  get isUnmeasured(): boolean {
    return (this.#pending ?? []).every((replica) => lagOf(replica) === undefined);
  }

  /** Returns undefined once all have caught up. Throws the errors of `compareReplicas`. */
  async measure(progressed: () => void, expected = 0): Promise<Remaining | undefined> {
    const before = this.#pending;
    if (before?.length === 0) return undefined;
    const { lagging: now, isSynchronised } = await compareReplicas(this.node, expected);
    this.isSynchronised = isSynchronised;
    const pending = before === undefined ? now.filter(this.follows) : stillBehind(before, now);
    this.#pending = pending;
    if (before !== undefined && isProgress(before, pending)) progressed();
    const [worst] = pending.toSorted((one, other) => (lagOf(other) ?? unknownLag) - (lagOf(one) ?? unknownLag));
    return (
      worst && { reason: describeRest(pending, worst), left: pending.length, unit: 'behind', hint: adviceFor(worst) }
    );
  }
}

/** About a minute, for a replica that is still starting. */
const maxBlindPolls = 16;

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
