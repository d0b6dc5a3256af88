import { queueName } from '../../checks/finding.ts';
import { CheckFailed, NotPermitted } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import type { ToolNode } from '../../queues/ask-queues.ts';
import { commandToType } from '../../text/advice.ts';
import { isAccepted } from '../engine/consent.ts';
import type { NodeContext } from '../engine/node-turn.ts';
import { isRetryableAfterStart, type Remaining } from '../engine/wait-until.ts';
import { isMachineFailure } from '../reach/unreachable.ts';
import { compareReplicas, type LaggingReplica } from './replica-lag.ts';

/**
 * Waits until the node's replicas have the positions that their leaders had at the first poll. The targets stay fixed,
 * because a replica of a busy queue is always a little behind. Throws TimedOut if a whole time limit passes without
 * progress, and CheckFailed if the node keeps failing to compare them. Resolves to true if the last measurement also
 * proved that no replica is in its initial sync.
 */
export async function awaitPositions(context: NodeContext): Promise<boolean> {
  const lag = new LagWait(context, new LagTracker(context.member.node));
  await context.wait(async (progressed) => (await lag.poll(progressed)) ?? true, {
    every: 5000,
    helps: (error) => !lag.isHopeless && isRetryableAfterStart(error),
  });
  return lag.tracker.isSynchronised;
}

/** The polls of one tracker, with the override for a lag that cannot be measured. */
export class LagWait {
  /** Waiting repairs neither a sudoers line nor an expression that this version cannot evaluate. */
  isHopeless = false;
  #blindPolls = 0;
  #isOverridden = false;

  readonly context: NodeContext;
  readonly tracker: LagTracker;

  constructor(context: NodeContext, tracker: LagTracker) {
    this.context = context;
    this.tracker = tracker;
  }

  /** Returns undefined once nothing is left to wait for. Throws CheckFailed while the lag is unknown. */
  async poll(progressed: () => void, expected = 0): Promise<Remaining | undefined> {
    if (this.#isOverridden) return undefined;
    const { tracker } = this;
    const isPeer = tracker.node.name !== this.context.member.name;
    let rest: Remaining | undefined;
    try {
      rest = await tracker.measure(progressed, expected);
    } catch (error) {
      // The run needs the machine of its own node in any case, but not that of every peer.
      if (!isMachineFailure(error) || !(isPeer || error instanceof CheckFailed || error instanceof NotPermitted))
        throw error;
      this.isHopeless = this.#blindPolls + 1 >= maxBlindPolls;
      return this.#unmeasured(error.message, error.hint);
    }
    if (rest === undefined) return undefined;
    if (isPeer) rest = { ...rest, reason: `${tracker.node.name} has ${rest.reason}`, unit: tracker.node.name };
    if (tracker.isUnmeasured) return this.#unmeasured(rest.reason, rest.hint);
    this.#blindPolls = 0;
    return rest;
  }

  /** The override ends a wait only if nothing is left that can be measured. */
  #unmeasured(reason: string, advice = ''): undefined {
    const { engine, member, warn } = this.context;
    const findings = [
      `the lag of the replicas on ${this.tracker.node.name} cannot be measured in the steps for ${member.name}`,
    ];
    const accept = { override: 'unavailable-queues', findings, lead: 'To continue without this measurement' };
    if (++this.#blindPolls < maxBlindPolls || !isAccepted(engine, accept))
      throw new CheckFailed(reason, { node: member.name, hint: advice.trim(), accept });
    const by = engine.plan.options.overrides.includes('unavailable-queues') ? '--allow-unavailable-queues' : '--accept';
    warn(`not checked whether all replicas have caught up: ${reason} (overridden by ${by})`);
    this.#isOverridden = true;
    return undefined;
  }
}

/** Follows the replicas of a node that were behind at the first measurement. */
export class LagTracker {
  /** As in the last `ReplicaComparison`. */
  isSynchronised = false;
  #pending: readonly LaggingReplica[] | undefined;

  readonly node: ToolNode;
  readonly follows: (replica: LaggingReplica) => boolean;

  constructor(node: ToolNode, follows: (replica: LaggingReplica) => boolean = () => true) {
    this.node = node;
    this.follows = follows;
  }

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
