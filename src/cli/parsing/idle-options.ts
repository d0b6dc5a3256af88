import { UsageError } from '../../errors.ts';
import { actionNamed } from '../../run-options/actions.ts';
import type { CommandClass } from '../declaration/command.ts';
import { allFlags, ownFlags, takesRetry } from '../declaration/command-syntax.ts';
import { invokedTool } from '../process/program.ts';
import type { BridgedLine } from './bridge.ts';

// Options that the parser knows, but that would have no effect on a command line.

/**
 * Throws UsageError for an option without an effect. Under a node tool's name the tool's rules apply instead: the
 * returned line then lacks the options that only rabbitctl would honour.
 */
export function withoutIdleOptions(command: CommandClass, name: string, line: BridgedLine): BridgedLine {
  const flags = allFlags(command);
  if (invokedTool() !== undefined)
    return { ...line, options: line.options.filter((option) => !flags[nameOf(option)]?.narrows) };
  const given = line.options.map(nameOf).filter((option) => option in flags);
  for (const option of given) {
    const refusal = (condition: string, hint = 'Omit the option.') =>
      new UsageError(`--${option} has no effect ${condition}`, { hint });
    const { belongsTo, overriddenBy = [] } = flags[option] ?? {};
    const action = actionOf(command, line.args);
    if (!hasEffect(command, line.args, option))
      throw refusal(
        `on ${action ? `${name} ${action}` : name}`,
        option === 'vhost' && !action ? noVhostHint : undefined,
      );
    // An open run has stored the options that it began with.
    if (!endsRun(action) && belongsTo !== undefined && !belongsTo.some((other) => given.includes(other)))
      throw refusal(`without --${belongsTo.join(' or --')}`, flags[option]?.instead);
    const stronger = overriddenBy.find((other) => given.includes(other));
    if (stronger !== undefined) throw refusal(`together with --${stronger}`, 'Omit one of them.');
  }
  // A global option may be repeated, so that a command line can override an alias.
  const repeated = line.replaced.find((option) => option in ownFlags(command));
  if (repeated === undefined) return line;
  throw new UsageError(`--${repeated} was given twice with different values, but ${name} takes only one`, {
    hint: `Give it once. Its value is: ${flags[repeated]?.description}`,
  });
}

const noVhostHint = 'This command cannot be limited to one virtual host with -p or --vhost. Omit the option.';

/** True if a hint or TAB may offer the option. `resume` and `abort` keep most options that their run began with. */
export function mayOffer(command: CommandClass, args: readonly string[], option: string): boolean {
  const own = command.flags[option];
  if (own !== undefined && endsRun(actionOf(command, args)))
    return /RESUMING|OVERRIDES/.test(own.helpGroup ?? '') && hasEffect(command, args, option);
  if (option === 'retry') return takesRetry(command);
  return option === 'output' ? command.takesOutput : hasEffect(command, args, option);
}

/** False if the option does nothing for this command, or for the action among its arguments. */
export function hasEffect(command: CommandClass, args: readonly string[], option: string): boolean {
  const own = command.flags[option];
  if (own === undefined) return !command.baseFlags[option]?.ignored;
  const action = actionOf(command, args);
  if (action === 'history' || action === 'status') return action === 'status' && own.selectsRun === true;
  return own.actions?.includes(action ?? 'run') !== false || !takesAction(command);
}

const endsRun = (action: string | undefined): boolean => action === 'resume' || action === 'abort';

const takesAction = ({ args }: CommandClass): boolean => Object.values(args).some((arg) => arg.takesAction);

const actionOf = (command: CommandClass, [first]: readonly string[]): string | undefined =>
  takesAction(command) ? actionNamed(first) : undefined;

/** A switch that is turned off keeps its `no-`, and so counts as not given. */
const nameOf = (option: string): string => option.replace(/^--|=.*/gs, '');
