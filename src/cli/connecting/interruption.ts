// How a command that only reads ends soon after Ctrl-C or TERM, whether or not it heeds its signal.

import { onAbort } from '../../async/on-abort.ts';
import { Interrupted } from '../../errors.ts';
import type { Invocation } from './invocation.ts';

/** ms that a command has to end by itself, with its own last words. */
const grace = 1000;

/** With these options, the plan of an operation starts a trial on the nodes, or holds or moves messages. */
const activePlans = ['trial', 'put', 'to-origin', 'measure'];

/** A search must requeue its messages before it ends, even in a plan or a dry run. */
export const isSearch = ({ command, input }: Pick<Invocation, 'command' | 'input'>): boolean =>
  command.searches === true && !input.flags.follow && [input.flags.filter ?? []].flat().length > 0;

/** An operation pauses in a known state instead. */
export function onlyReads({ command, input }: Pick<Invocation, 'command' | 'input'>): boolean {
  const { args, flags } = input;
  const isGiven = (option: string) => Boolean((flags as Record<string, unknown>)[option]);
  if (isSearch({ command, input })) return false;
  if (typeof command.onlyReads === 'object') return !isGiven(command.onlyReads.unless);
  if (command.stopsGracefully) {
    const [name = ''] = Object.entries(command.args).find(([, { takesAction }]) => takesAction) ?? [];
    const [action] = [args[name]].flat();
    return action === 'status' || action === 'history' || (action === 'plan' && !activePlans.some(isGiven));
  }
  return command.onlyReads || command.repeatable || flags['dry-run'];
}

/** True if an update of the npm package could come in the middle of the command. */
export function runsLong({ command, input }: Pick<Invocation, 'command' | 'input'>): boolean {
  const { waits, endless, outlivesTerminal, stopsGracefully } = command;
  const flags: Record<string, unknown> = input.flags;
  if (flags.retry !== undefined || (typeof waits === 'object' ? flags[waits.with] !== undefined : waits)) return true;
  return endless || outlivesTerminal || (stopsGracefully && !onlyReads({ command, input }));
}

/** A thread is not worth its start for a short command. But a regular expression can take hours on one name. */
export const watchdogDelay = ({ input: { flags } }: Pick<Invocation, 'input'>): number =>
  [flags.filter ?? [], flags.pattern ?? []].flat().length === 0 ? 200 : 0;

/** Resolves like `work`. Throws Interrupted and abandons it, if it outlasts the signal by more than the grace. */
export function abandonAfterSignal<Value>(work: Promise<Value>, signal: AbortSignal): Promise<Value> {
  let stop = () => {};
  return new Promise<Value>((resolve, reject) => {
    let timer: NodeJS.Timeout | undefined;
    const giveUp = async () => {
      // A node tool that is left alone would run on.
      if (!(await import('../../ssh/follow.ts')).isEndingPrograms()) reject(new Interrupted('interrupted'));
    };
    const onSignal = () => {
      timer = setInterval(() => giveUp().catch(reject), grace);
    };
    stop = () => {
      signal.removeEventListener('abort', onSignal);
      clearInterval(timer);
    };
    if (signal.aborted) onSignal();
    else onAbort(signal, onSignal);
    work.then(resolve, reject);
  }).finally(() => stop());
}
