import type { Cluster } from '../../cluster/cluster.ts';
import type { Settings } from '../../config/settings.ts';
import type { CommandClass, CommandInstance } from '../declaration/command.ts';
import type { ParsedInput } from '../parsing/parse.ts';
import type { Gaps } from '../printing/gaps.ts';
import type { OutputPlan } from '../printing/output-plan.ts';
import type { CliProcess } from '../process/process.ts';
import type { Terminal } from '../process/terminal.ts';

/** One call of a command, after `init`. */
export interface Invocation {
  readonly command: CommandClass;
  readonly name: string;
  readonly input: ParsedInput;
  readonly proc: CliProcess;
  readonly terminal: Terminal;
  readonly cluster: Cluster;
  readonly settings: Settings;
  readonly plan: OutputPlan;
  readonly gaps: Gaps;
  /** Makes an instance of the command that works in this context. */
  instance(context: CommandContext): CommandInstance;
}

type CommandContext = CommandInstance['context'];

/** Makes another instance of the command, with a part of its context replaced. */
export function instanceWith(
  invocation: Invocation,
  context: CommandContext,
  changes: Partial<Pick<CommandContext, 'settings' | 'flags' | 'cluster' | 'note'>>,
): CommandInstance {
  // A spread would call the context's getters, and `node` throws for cluster-wide commands.
  const changed: CommandContext = Object.assign(Object.create(context), changes);
  const { settings, flags, cluster } = changed;
  return Object.assign(invocation.instance(changed), { settings, flags, cluster });
}
