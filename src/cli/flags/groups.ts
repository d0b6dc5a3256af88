import type { optionGroups } from '../../run-options/flag-kinds.ts';
import type { Flag } from './input.ts';

/** Puts options under a heading of the help. */
export const grouped = <Flags extends Readonly<Record<string, Flag>>>(
  helpGroup: (typeof optionGroups)[number],
  flags: Flags,
): Flags =>
  Object.fromEntries(Object.entries(flags).map(([name, flag]) => [name, { ...flag, helpGroup }])) as unknown as Flags;
