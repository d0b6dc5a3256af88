import { allInOrder } from '../../async/side-by-side.ts';
import { TimedOut } from '../../errors.ts';
import { quorumCountLagMs } from '../../queues/message-counts.ts';
import { hasLateRoom } from '../../queues/rules/queue-facts.ts';
import { roomIn } from '../../queues/rules/room.ts';
import { alarmText, allowsLoss } from './checks.ts';
import { type CountedQueue, checkHealth, countsPending, type MoveRun } from './move-run.ts';

/** Each refused batch uses two deliveries of its messages, so these stay within the default delivery limit of 20. */
const unseenBatches = 5;

/** Keeps a move within the length limits of its targets, whose counts may not show the last batches yet. */
export class Pace {
  readonly #run: MoveRun;
  #sent: readonly Sent[] = [];

  constructor(run: MoveRun) {
    this.#run = run;
  }

  /**
   * Waits until no alarm is raised and the target takes messages. Returns how many, at most `wanted`. Calls `onFull`
   * when it finds the target full. Throws TimedOut, and CheckFailed during a partition.
   */
  async awaitRoom(name: string, wanted: number, onFull?: (target: CountedQueue) => Promise<void>): Promise<number> {
    const run = this.#run;
    let [room, hint] = [0, checkHealth()];
    const ask = async () => {
      hint = checkHealth();
      const [alarm, [target]] = await allInOrder([alarmText(run.api), run.queues(name)]);
      if (alarm !== undefined) return alarm;
      // A resumed run does not know the last batches of the process before it.
      if (hasLateRoom(target) && this.#sent.length === 0 && !run.areCountsCurrent) return countsPending;
      const shown = this.roomIn(target);
      if (shown === undefined) return `the statistics do not show the size of queue ${name}`;
      if (shown === 0) {
        await onFull?.(target);
        hint = `${target.refuses ? '' : `${dropText(name)}\n`}Let consumers shorten it, or raise its limit. Then resume.`;
        return `queue ${name} is full`;
      }
      const now = run.engine.clock.now();
      const unseen = this.#lateBatches(target).filter(({ at }) => now - at < quorumCountLagMs);
      room = Math.min(wanted, shown - messagesOf(unseen));
      return unseen.length === 0 || (room === wanted && unseen.length < unseenBatches) || countsPending;
    };
    await run.wait(ask).catch((cause: unknown) => {
      throw cause instanceof TimedOut ? new TimedOut(cause.message, { hint, cause }) : cause;
    });
    await run.demandOneSide();
    return room;
  }

  /** Returns the room that the target's figures show, or undefined if a size is unknown. */
  roomIn(target: CountedQueue): number | undefined {
    const { planned, engine } = this.#run;
    const room = roomIn(target, planned.meanBytes);
    if (room !== undefined || !allowsLoss(engine.plan.options)) return room;
    return roomIn({ ...target, maxBytes: Number.POSITIVE_INFINITY }, undefined);
  }

  /** Records a batch that has ended. */
  sent(queue: string, messages: number): void {
    const at = this.#run.engine.clock.now();
    this.#run.changedAt = at;
    this.#sent = [...this.#sent.filter((batch) => at - batch.at < quorumCountLagMs), { queue, at, messages }];
  }

  /** Returns, once, how many messages of the last batches the target may have refused before its figures showed it. */
  takeDoubtful(target: CountedQueue): number {
    const batches = this.#lateBatches(target).filter(({ isDoubted }) => !isDoubted);
    for (const batch of batches) batch.isDoubted = true;
    return messagesOf(batches);
  }

  #lateBatches(target: CountedQueue): readonly Sent[] {
    return hasLateRoom(target) ? this.#sent.filter(({ queue }) => queue === target.name) : [];
  }
}

interface Sent {
  readonly queue: string;
  /** ms since 1970. */
  readonly at: number;
  readonly messages: number;
  isDoubted?: boolean;
}

const messagesOf = (batches: readonly Sent[]): number => batches.reduce((sum, { messages }) => sum + messages, 0);

export const dropText = (name: string): string =>
  `${name} is at its length limit. If other clients published to it, it may have dropped its oldest messages.`;
