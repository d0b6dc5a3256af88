import { splitAction } from '../../run-options/actions.ts';
import { redactArguments } from '../../ssh/redact.ts';
import type { Invocation } from '../connecting/invocation.ts';
import { allFlags } from '../declaration/command-syntax.ts';
import { forOclif } from '../parsing/bridge.ts';
import { asArguments, asTyped, lineToRetype } from '../parsing/corrected-line.ts';
import { hasEffect } from '../parsing/idle-options.ts';

/** Returns the text for a --dry-run that does nothing. For an operation, it gives the command that asks the cluster. */
export function dryRunNote(invocation: Invocation, argv: readonly string[]): string {
  const { command, input } = invocation;
  const isOperation = command.preview !== undefined || Object.values(command.args).some((arg) => arg.takesAction);
  if (!isOperation)
    return command.needs.via === 'cluster' && command.target === undefined
      ? nothingChecked
      : '--dry-run: nothing was run.';
  const { name, options, args } = previewOf(invocation, argv);
  const words = options.filter((option) => !['dry-run', 'yes'].includes(nameOf(option))).flatMap(asTyped);
  // A hook is one word on the command line, so only its parsed form shows a password.
  const hasSecret = Object.values(input.flags).some(
    (value) => Array.isArray(value) && redactArguments(value.map(String)).join() !== value.join(),
  );
  const line = hasSecret ? undefined : lineToRetype(name, [...words, ...asArguments(args)]);
  const purpose = name.endsWith(' plan') ? 'To check without changing anything' : 'To see the state of the run';
  return [
    nothingChecked,
    line === undefined
      ? `${purpose}, give the same arguments and options, without --dry-run, to: ${lineToRetype(name, [])}`
      : `${purpose}: ${line}`,
  ].join('\n');
}

const nothingChecked = '--dry-run: nothing was run, and nothing was checked on the cluster.';

function previewOf({ command, name, input }: Invocation, argv: readonly string[]) {
  const { options, args } = forOclif(argv, allFlags(command));
  if (command.preview !== undefined) {
    const { command: other, options: shared = [] } = command.preview;
    const kept = options.filter((option) => !(nameOf(option) in command.flags) || shared.includes(nameOf(option)));
    // Without --vhost, a run takes the default virtual host, but its plan would take all.
    const lacksVhost = shared.includes('vhost') && !kept.map(nameOf).includes('vhost');
    return { name: other, options: lacksVhost ? [...kept, `--vhost=${input.flags.vhost}`] : kept, args };
  }
  const { action, rest } = splitAction(args);
  const preview = previews[action];
  const kept = options.filter((option) => hasEffect(command, [preview], nameOf(option)));
  return { name: `${name} ${preview}`, options: kept, args: rest };
}

/** An open run would block a plan with its lock. */
const previews = { run: 'plan', plan: 'plan', resume: 'status', abort: 'status', status: 'status', history: 'history' };

const nameOf = (option: string): string => option.replace(/^--(no-)?|=.*/gs, '');
