import { hasSubcommands } from '../../cluster/stored-runs/run-kind.ts';
import { type AdviceOptions, commandToType } from '../../text/advice.ts';
import type { RunCommands } from './renderer.ts';

/** How the user named the run. Where several runs can be open, the advice must name the same one. */
export interface RunAddress {
  readonly run?: string | undefined;
  readonly node?: string | undefined;
  /** No plan stores the addresses for AMQP. */
  readonly amqp?: AdviceOptions;
  /** The values of -p and --to, which the open run must have too. */
  readonly named?: Readonly<Record<'vhost' | 'to', string | undefined>>;
}

/** Builds the commands that a pause prints. `resume` and `abort` get the overrides; only `resume` gets --accept. */
export function runCommands(
  command: string,
  { run, node, amqp }: RunAddress = {},
  overrides: readonly string[] | 'accept' = [],
): RunCommands {
  const line = (action: keyof RunCommands, allowed: readonly string[]) => {
    const words = run === undefined ? [] : [run];
    const options = {
      node,
      ...(action !== 'status' && amqp),
      ...Object.fromEntries(allowed.map((name) => [`allow-${name}`, true])),
    };
    if (hasSubcommands(command)) return commandToType(`${command} ${action}`, words, options);
    return commandToType(command, [action, ...words], options);
  };
  if (overrides === 'accept')
    return { ...runCommands(command, { run, node, ...(amqp && { amqp }) }), resume: `${line('resume', [])} --accept` };
  return { resume: line('resume', overrides), abort: line('abort', overrides), status: line('status', []) };
}
