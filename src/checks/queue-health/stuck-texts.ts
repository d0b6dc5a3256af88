import type { Connection } from '../../api/connections.ts';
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
  queueName,
  queueSubjects,
  type Thresholds,
} from '../finding.ts';
import { keepAdvice } from './queue-flow.ts';

export const stuckChecks = ['stalled', 'requeued', 'hoarded'] as const;
export type StuckCheck = (typeof stuckChecks)[number];

export interface Stuck {
  readonly check: StuckCheck;
  /** The queue as the list has it, and with all its fields. */
  readonly queue: Queue;
  readonly recent: Queue;
  /** The consumers at fault. */
  readonly culprits: readonly { readonly connection: Connection; readonly prefetch: number | undefined }[];
}

/** Returns one note or finding for each check that has found queues. The longest queue must come first. */
export const stuckOutcomes = (all: readonly Stuck[], limits: Thresholds): readonly Outcome[] =>
  stuckChecks.flatMap((check) => {
    const found = all.filter((one) => one.check === check);
    const [worst] = found;
    if (worst === undefined) return [];
    const { problem, remedy } = texts[check];
    const shown = found.map(({ queue: { vhost, name, messages = 0, messages_unacknowledged: held = 0 } }) => {
      return `${queueName(vhost, name)} (${formatNumber(held)} held, ${formatNumber(messages - held)} waiting)`;
    });
    return noteOrFinding(limits, {
      check,
      value: worst.queue.messages ?? 0,
      objects: queueSubjects(found.map(({ queue }) => queue)),
      problem: `${problem}: ${joinNames(shown)}`,
      advice: lines(...found.slice(0, 5).map(clientsLine), remedy(found)),
    });
  });

function clientsLine({ queue, culprits }: Stuck): string {
  const names = culprits.map(({ connection, prefetch }) => {
    const limit = prefetch ? `prefetch ${formatNumber(prefetch)}` : 'no prefetch';
    return `${ownerOf(connection)} (${limit}${isBlocked(connection) ? ', blocked by an alarm' : ''})`;
  });
  return `On ${queueName(queue.vhost, queue.name)}: ${joinFirst([...new Set(names)], 3)}`;
}

const texts: Record<StuckCheck, { readonly problem: string; remedy(found: readonly Stuck[]): string }> = {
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
  const all = found.flatMap(({ recent, culprits }) => culprits.map(({ connection }) => ({ recent, connection })));
  const hung = all.filter(({ connection }) => !isBlocked(connection));
  // A temporary queue would go with the connection, and a shovel inside the broker has no address.
  const closable = hung.find(
    ({ recent, connection }) => !recent.exclusive && !recent.auto_delete && connection.name?.includes(' -> '),
  );
  return lines(
    hung.length < all.length &&
      'A blocked client cannot acknowledge. End the alarm; a restart of the client does not help.',
    hung.length > 0 &&
      'Unless its work takes this long, the client hangs or omits the acknowledgement: repair and restart it.',
    closable &&
      lines(
        'When a connection closes, its messages are delivered again, which counts towards a delivery limit, and its exclusive and auto-delete queues are deleted.',
        `Close that of ${ownerOf(closable.connection)}: ${commandToType('close_connection', [closable.connection.name ?? '', 'stuck'])}`,
      ),
  );
}
