// A hook or a custom command may hold a token, and every policymaker can read the plan that the cluster stores.

import { createHash } from 'node:crypto';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import type { Hook } from '../../run-options/shared.ts';
import type { Plan } from './plan.ts';

/** The version of a stored plan that has `withheld`. An older rabbitctl would run its empty programs. */
export const withheldVersion = 3;

/** Empties the hooks and custom commands of a plan, and keeps their digests. */
export function withholdPrograms(plan: Plan, run: string): Plan {
  const programs = programsOf(plan.options);
  if (programs.length === 0) return plan;
  // The details repeat the command line.
  const { details: _, ...emptied } = withPrograms(plan, Object.fromEntries(programs.map(({ option }) => [option, []])));
  const digests = programs.map((program) => [program.option, digestOf(program, run)]);
  return { ...emptied, withheld: { ...plan.withheld, ...Object.fromEntries(digests) } };
}

const hooks = {
  'hook-before': 'hookBefore',
  'hook-stopped': 'hookStopped',
  'hook-after': 'hookAfter',
  'hook-switch': 'hookSwitch',
} as const;

const commands = ['stage', 'stop', 'install', 'start', 'version'] as const;

export type ProgramOption = keyof typeof hooks | `${(typeof commands)[number]}-command`;

export const programOptions = [...Object.keys(hooks), ...commands.map((name) => `${name}-command`)] as ProgramOption[];

/** The words of each program, by its option. */
export type Programs = { readonly [option in ProgramOption]?: readonly string[] | undefined };

export interface Program extends Hook {
  readonly option: ProgramOption;
}

type Options = RunOptions & { readonly hookStopped?: Hook };

/** Returns the hooks and custom commands, except those that are withheld. */
export function programsOf(options: Options): readonly Program[] {
  return [
    ...Object.entries(hooks).map(([option, field]) => ({ ...options[field], option })),
    ...commands.map((name) => ({
      option: `${name}-command`,
      argv: options.commands?.[name],
      where: options.commands?.where === 'node' ? 'node' : 'local',
    })),
  ].filter((program): program is Program => Boolean(program.argv?.length));
}

/** Replaces the programs that the plan has, withheld or not. */
export function withPrograms({ withheld, ...plan }: Plan, given: Programs): Plan {
  let options: Options = plan.options;
  for (const [option, field] of Object.entries(hooks)) {
    const argv = given[option as ProgramOption];
    if (argv && options[field]) options = { ...options, [field]: { ...options[field], argv } };
  }
  for (const name of commands) {
    const argv = given[`${name}-command`];
    if (argv && options.commands?.[name]) options = { ...options, commands: { ...options.commands, [name]: argv } };
  }
  const left = Object.entries(withheld ?? {}).filter(([option]) => !given[option as ProgramOption]);
  return { ...plan, options, ...(left.length > 0 && { withheld: Object.fromEntries(left) }) };
}

/** Long enough to show a mistake in typing, and too short to confirm a guessed password. */
export const digestOf = ({ argv, where }: Hook, run: string): string =>
  createHash('sha256')
    .update(JSON.stringify([run, where, argv]))
    .digest('hex')
    .slice(0, 4);
