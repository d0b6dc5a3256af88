// The messages that a queue of the source does not deliver, such as delayed ones. They would stay behind.

import type { ManagementApi } from '../../api/management-api.ts';
import { systemClock } from '../../async/clock.ts';
import { type RunFinding, toVerdicts } from '../../checks/preflight/verdict.ts';
import { judgeHeld } from '../../checks/queue-health/held-messages.ts';
import { quorumCountLagMs } from '../../queues/message-counts.ts';
import type { QueueFacts } from '../../queues/rules/queue-facts.ts';
import { findWithheld, type Withheld } from '../../queues/withheld-messages.ts';
import { isLifted } from '../../runs/engine/consent.ts';
import { finding } from '../../runs/vhosts/findings.ts';
import { isDueSoon, isDueWithin, withheldBlockers, withheldList } from '../../runs/vhosts/withheld-findings.ts';
import { commandInCluster, lines } from '../../text/advice.ts';
import { refuseBlockers } from './copy.ts';
import { levelOfMove } from './definition-checks.ts';
import type { MoveOptions } from './options.ts';
import type { Side } from './side.ts';

const override = 'withheld-messages';

/** A busy queue always has some dead letters on their way, so those block only if they have lasted. Throws API errors. */
export async function withheldFindings(
  api: ManagementApi,
  options: MoveOptions,
  queues: readonly QueueFacts[],
  signal: AbortSignal | undefined,
): Promise<readonly RunFinding[]> {
  const { vhost } = options;
  const all = await findWithheld(api, vhost, definitionsOf(queues), (ms) => systemClock.sleep(ms, signal));
  const senders = all.filter(({ deadLetters }) => deadLetters > 0);
  const { found } = await judgeHeld(
    api,
    senders.map(({ name, delayed }) => ({ vhost, name, messages_delayed: delayed })),
  );
  const stuck = new Set(found.flatMap(({ objects = [] }) => objects.map(({ name }) => name)));
  const passing = senders.filter(({ name }) => !stuck.has(name));
  const waiting = `the move waits for these dead letters, and pauses before the switch if they stay: ${withheldList(passing)}`;
  return [
    ...blockers(
      options,
      all.map((one) => (stuck.has(one.name) ? one : { ...one, deadLetters: 0 })),
    ),
    ...finding(passing.length > 0, 'warning', waiting),
  ];
}

const definitionsOf = (queues: readonly QueueFacts[]) => queues.map(({ definition }) => definition);

const fetchAdvice = ({ from, vhost, to }: MoveOptions) =>
  `repeat the move when they are ready: ${commandInCluster(from, 'move-vhost', [], { vhost, to })}`;

const blockers = (options: MoveOptions, all: readonly Withheld[]): readonly RunFinding[] =>
  withheldBlockers(options.vhost, all).map((found) => ({
    ...found,
    override,
    level: levelOfMove(options),
    advice: lines(found.advice, `If you leave them on ${options.from}, ${fetchAdvice(options)}`),
  }));

/** Judges the closed source again, because clients can delay messages until they are disconnected. */
export class WithheldWatch {
  #staying: readonly Withheld[] = [];
  #seenAt: number | undefined;

  readonly source: Side;
  readonly options: MoveOptions;

  constructor(source: Side, options: MoveOptions) {
    this.source = source;
    this.options = options;
  }

  /**
   * Names the queues whose withheld messages the operator leaves behind, or gives a reason to wait. Messages that are
   * due soon move after the switch. Throws CheckFailed for the others once they have outlasted the lag of the counts.
   */
  async judge(queues: readonly QueueFacts[]): Promise<ReadonlySet<string> | string> {
    const { source, options } = this;
    const { engine } = source;
    const all = await findWithheld(source.api, options.vhost, definitionsOf(queues));
    // After the switch, waiting costs no downtime.
    const isAwaited = (one: Withheld) =>
      isDueSoon(one) || (source.record.opened && isDueWithin(one, source.position.timeout));
    this.#staying = all.filter((one) => !isAwaited(one));
    this.#seenAt = this.#staying.length === 0 ? undefined : (this.#seenAt ?? engine.clock.now());
    if (this.#seenAt !== undefined && !isLifted(engine, override)) {
      if (engine.clock.now() < this.#seenAt + quorumCountLagMs)
        return `these queues on ${source.name} do not deliver all their messages: ${withheldList(this.#staying)}`;
      refuseBlockers(source, toVerdicts('left-behind', blockers(options, this.#staying), ''));
    }
    return new Set(this.#staying.map(({ name }) => name));
  }

  closingText(): string | false {
    return (
      this.#staying.length > 0 &&
      lines(
        `These messages are still on ${this.options.from}: ${withheldList(this.#staying)}`,
        `Do not delete the virtual host there. Instead, ${fetchAdvice(this.options)}`,
      )
    );
  }
}
