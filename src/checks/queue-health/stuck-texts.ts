import type { Channel, Connection, Consumer } from '../../api/connections.ts';
import type { Queue } from '../../api/queues.ts';
import { asRecord } from '../../api/shapes.ts';
import { deadLetterRoute } from '../../queues/rules/policy.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { joinFirst } from '../../text/first-few.ts';
import { isBlocked, ownerOf } from '../facts/connections.ts';
import {
  formatNumber,
  joinNames,
  noteOrFinding,
  type Outcome,
  outcome,
  queueName,
  queueSubjects,
  type Thresholds,
} from '../finding.ts';
import { keepAdvice } from './dead-letter-advice.ts';

export const stuckChecks = ['stalled', 'requeued', 'hoarded'] as const;
export type StuckCheck = (typeof stuckChecks)[number];

export interface Worker {
  readonly consumer: Consumer;
  readonly channel: Channel | undefined;
  readonly connection: Connection;
}

export interface Stuck {
  /** `unaccounted` means that messages wait although a consumer is free. That is always a fault. */
  readonly check: StuckCheck | 'unaccounted';
  /** The queue as the list has it, and with all its fields. */
  readonly queue: Queue;
  readonly recent: Queue;
  /** The consumers at fault, or those that get nothing. */
  readonly culprits: readonly Worker[];
}

/** Returns one note or finding for each check that has found queues. The longest queue must come first. */
export const stuckOutcomes = (all: readonly Stuck[], limits: Thresholds): readonly Outcome[] =>
  (['unaccounted', ...stuckChecks] as const).flatMap((check) => {
    const found = all.filter((one) => one.check === check);
    const [worst] = found;
    if (worst === undefined) return [];
    const { problem, remedy } = texts[check];
    const shown = found.map(({ queue: { vhost, name, messages = 0, messages_unacknowledged: held = 0 } }) => {
      return `${queueName(vhost, name)} (${formatNumber(held)} held, ${formatNumber(messages - held)} waiting)`;
    });
    const said = {
      value: worst.queue.messages ?? 0,
      objects: queueSubjects(found.map(({ queue }) => queue)),
      problem: `${problem}: ${joinNames(shown)}`,
      advice: lines(...found.slice(0, 5).map(clientsLine), remedy(found)),
    };
    return check === 'unaccounted'
      ? outcome([{ ...said, check, level: 'warning' }])
      : noteOrFinding(limits, { ...said, check });
  });

function clientsLine({ queue, culprits }: Stuck): string {
  const names = culprits.map(({ connection, consumer: { prefetch_count: prefetch } }) => {
    const limit = prefetch ? `prefetch ${formatNumber(prefetch)}` : 'no prefetch';
    return `${ownerOf(connection)} (${limit}${isBlocked(connection) ? ', blocked by an alarm' : ''})`;
  });
  return `On ${queueName(queue.vhost, queue.name)}: ${joinFirst([...new Set(names)], 3)}`;
}

const texts: Record<Stuck['check'], { readonly problem: string; remedy(found: readonly Stuck[]): string }> = {
  unaccounted: {
    problem: 'queues have delivered nothing for a minute or more, although messages wait and a consumer is free',
    remedy: (found) =>
      lines(
        found.some(({ recent }) => recent.arguments?.['x-single-active-consumer']) &&
          'With x-single-active-consumer, the handover to the next consumer may have failed.',
        'Restart these consumers, so that they subscribe again.',
        closeAdvice(found),
        `See what the broker has logged about them: ${commandToType('doctor')}`,
      ),
  },
  stalled: {
    problem: 'consumers hold messages and have acknowledged none for a minute or more',
    remedy: stalledRemedy,
  },
  requeued: {
    problem: 'consumers get the same messages again and again',
    remedy(found) {
      const unkept = found.find(
        ({ recent }) =>
          deadLetterRoute(recent.arguments, asRecord(recent.effective_policy_definition)).exchange === undefined,
      )?.recent;
      return lines(
        "The client requeues what it cannot process, or loses its channel each time. Look for the error in the client's log.",
        'The consumer should reject such messages without requeue, so that they go to the dead letter exchange.',
        unkept &&
          `${queueName(unkept.vhost, unkept.name)} has no dead letter exchange, and would drop them. ${keepAdvice(unkept)}`,
      );
    },
  },
  hoarded: {
    problem: 'one consumer holds nearly all messages while the others have none',
    remedy: () =>
      'Give each consumer a small prefetch (basic.qos), such as 10, before it subscribes. Then restart the consumer that holds the messages, which returns its messages to the queue.',
  },
};

function stalledRemedy(found: readonly Stuck[]): string {
  const blocked = found.flatMap(({ culprits }) => culprits.map(({ connection }) => isBlocked(connection)));
  return lines(
    blocked.includes(true) &&
      'A blocked client cannot acknowledge. End the alarm; a restart of the client does not help.',
    blocked.includes(false) &&
      'Unless its work takes this long, the client hangs or omits the acknowledgement: repair and restart it.',
    closeAdvice(found),
  );
}

function closeAdvice(found: readonly Stuck[]): string | undefined {
  // A temporary queue would go with the connection, and a shovel inside the broker has no address.
  const closable = found
    .flatMap(({ recent, culprits }) => (recent.exclusive || recent.auto_delete ? [] : culprits))
    .find(({ connection }) => !isBlocked(connection) && connection.name?.includes(' -> '))?.connection;
  return (
    closable &&
    lines(
      'When a connection closes, its messages are delivered again, which counts towards a delivery limit, and its exclusive and auto-delete queues are deleted.',
      `Close that of ${ownerOf(closable)}: ${commandToType('close_connection', [closable.name ?? '', 'stuck'])}`,
    )
  );
}
