import { commandToType } from '../text/advice.ts';

export type Names = readonly string[];

export const and = (names: Names): string =>
  names.length < 2 ? names.join() : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;

/** `rabbit@mq1 lists`, `rabbit@mq1 and rabbit@mq2 list`. */
export const subject = (names: Names, singular: string, plural: string): string =>
  `${and(names)} ${names.length === 1 ? singular : plural}`;

export const networkAdvice = (node: string): string =>
  `Repair the network: nodes need the ports 4369 and 25672 both ways, and the same Erlang cookie. To test them: ${commandToType('doctor', [node])}`;
