import type { Flag } from './input.ts';

/** The headings under which help lists options, in order. An option without a group is under the first. */
export const optionGroups = [
  'OPTIONS',
  'CHECKING FIRST',
  'MIRRORED QUEUES',
  'MORE OPTIONS',
  'FULL STOP',
  'BACKUPS AND HOOKS',
  'PACKAGES',
  'YOUR OWN COMMANDS',
  'OUTPUT, TIME LIMITS AND RESUMING',
  'OVERRIDES',
] as const;

/** Puts options under a heading of the help. */
export const grouped = <Flags extends Readonly<Record<string, Flag>>>(
  helpGroup: (typeof optionGroups)[number],
  flags: Flags,
): Flags =>
  Object.fromEntries(Object.entries(flags).map(([name, flag]) => [name, { ...flag, helpGroup }])) as unknown as Flags;
