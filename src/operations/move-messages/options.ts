import { messageFilter } from '../../amqp/message-filter.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { UsageError } from '../../errors.ts';
import { parseAction } from '../../run-options/actions.ts';
import type { moveMessagesOptions } from '../../run-options/queues.ts';
import { type FlagsFor, runOptionsOf } from '../../runs/options/operation-flags.ts';
import type { Plan } from '../../runs/records/plan.ts';
import { commandToType } from '../../text/advice.ts';

export interface MovePlan extends Plan {
  readonly move?: PlannedMove;
}

/** The command line of `move-messages`. */
export type MoveOptions = NonNullable<RunOptions['move']>;

/** The messages that `move-messages` found. It moves no more than these. */
export interface PlannedMove {
  readonly messages: number;
  /** With --to-origin, one for each origin and reason. */
  readonly targets: readonly { readonly queue: string; readonly reason?: string; readonly messages: number }[];
  /** With --filter: the messages that were read. */
  readonly searched?: number;
  /** With --to-origin or --filter: the selected messages that cannot move, by cause. */
  readonly staying?: readonly { readonly cause: string; readonly messages: number }[];
  /** The mean size of a body; absent if it is unknown. */
  readonly meanBytes?: number;
}

export type MoveFlags = FlagsFor<typeof moveMessagesOptions> & {
  readonly vhost: string;
  readonly filter?: readonly string[];
  readonly 'dry-run'?: boolean;
};

/** Parses `QUEUE`, `plan QUEUE`, `status`, `history RUN` … Both this and the returned `options` throw UsageError. */
export function parseMoveInput(words: readonly string[], flags: MoveFlags) {
  const openRun = ['status', 'resume', 'abort'].includes(words[0] ?? '') ? words[1] : undefined;
  const { action, names, run = openRun } = parseAction(openRun === undefined ? words : words.toSpliced(1, 1));
  const { to, limit, 'to-origin': toOrigin } = flags;
  if (action === 'resume' && (to !== undefined || toOrigin || limit !== undefined))
    throw new UsageError('resume keeps the target and the limit that the run began with', {
      hint: `To change them, end the run first: ${commandToType('move-messages', ['abort'])}`,
    });
  // Only a search gets here with --dry-run.
  return {
    action: action === 'run' && flags['dry-run'] ? 'plan' : action,
    run,
    options: () => moveRunOptionsOf(flags, names),
  };
}

export function moveRunOptionsOf(flags: MoveFlags, [source]: readonly string[]): RunOptions {
  const { to, 'to-origin': toOrigin, filter = [] } = flags;
  if (!source)
    throw new UsageError('missing name of the source queue', {
      hint: 'Give QUEUE or plan QUEUE. For a run in progress: status, resume, abort',
    });
  if (to !== undefined && toOrigin) throw new UsageError('--to and --to-origin cannot be used together');
  if (!to && !toOrigin) throw new UsageError('missing target', { hint: 'Give --to QUEUE or --to-origin.' });
  if (to === source) throw new UsageError(`queue ${source} is both the source and the target`);
  messageFilter(filter);
  if (filter.some((text) => /^\s*(properties\.)?headers\.x-(delivery|acquired)-count\b/.test(text)))
    throw new UsageError('a move cannot select by the count of deliveries, because its own plan raises that count');
  return runOptionsOf('move-messages', flags, [source]);
}
