import { joinNames, joinTexts } from '../../checks/finding.ts';
import type { RunFinding } from '../../checks/preflight/verdict.ts';
import { type Withheld, withheldText } from '../../queues/withheld-messages.ts';
import { commandToType } from '../../text/advice.ts';

/** A run waits this many seconds for delayed messages, such as the retries of a busy queue. */
const patience = 30;

export const isDueWithin = ({ dueIn, deadLetters, unknown }: Withheld, seconds: number): boolean =>
  dueIn <= seconds && deadLetters + unknown === 0;

export const isDueSoon = (withheld: Withheld): boolean => isDueWithin(withheld, patience);

/** Blocks for the messages that a run can neither move nor wait for. */
export function withheldBlockers(vhost: string, all: readonly Withheld[]): readonly RunFinding[] {
  const look = ([first]: readonly Withheld[]) => commandToType('describe-queue', [first?.name ?? ''], { vhost });
  const blocker = (some: readonly Withheld[], summary: string, advice: string): readonly RunFinding[] =>
    some.length === 0 ? [] : [{ level: 'blocker', summary, problem: `${summary}: ${withheldList(some)}`, advice }];
  const delayed = all.filter((one) => one.delayed > 0 && one.dueIn > patience);
  const unknown = all.filter((one) => one.unknown > 0);
  return [
    ...blocker(
      delayed,
      'delayed messages cannot be moved before they are due',
      'Stop the applications that delay them, and wait until they are due.',
    ),
    ...blocker(
      all.filter((one) => one.deadLetters > 0),
      'dead letters wait for their target, and cannot be moved',
      'Declare the dead letter exchange, and bind a queue with room to it. The broker tries again within 3 minutes.',
    ),
    ...blocker(
      unknown,
      'some messages cannot be moved, because their queues do not deliver them',
      `The management statistics do not say why. They may be delayed, or be dead letters that wait for their target. Wait until the queues have no such messages: ${look(unknown)}`,
    ),
  ];
}

export const withheldList = (all: readonly Withheld[]): string =>
  joinTexts(all, (one) => `${joinNames([one.name])} (${withheldText(one)})`);
