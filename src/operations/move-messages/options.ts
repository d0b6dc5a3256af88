import { commandToType } from '../../advice.js';
import type { RunOptions } from '../../cluster/runs/run-options.js';
import { UsageError } from '../../errors.js';
import { parseNamedAction } from '../../runs/options/named-action.js';
import { defaultOperationFlags, type OperationFlags, runOptionsOf } from '../../runs/options/operation-flags.js';

interface MoveFlags extends Pick<OperationFlags, 'state-timeout'> {
  readonly vhost: string;
  readonly to: string | undefined;
  readonly 'to-origin': boolean;
  readonly limit: number | undefined;
  readonly 'allow-message-loss': boolean;
}

/** Parses `QUEUE`, `plan QUEUE`, `status`, `history RUN` … Both this and the returned `options` throw UsageError. */
export function parseMoveInput(words: readonly string[], flags: MoveFlags) {
  const { action, name: source, run } = parseNamedAction(words);
  const { vhost, to, limit, 'to-origin': toOrigin } = flags;
  if (action === 'resume' && (to !== undefined || toOrigin || limit !== undefined))
    throw new UsageError('resume keeps the target and the limit that the run began with', {
      hint: `To change them, end the run first: ${commandToType('move-messages', ['abort'])}`,
    });
  const options = (): RunOptions => {
    if (!source)
      throw new UsageError('missing name of the source queue', {
        hint: 'Give QUEUE or plan QUEUE. For a run in progress: status, resume, abort',
      });
    if (to !== undefined && toOrigin) throw new UsageError('--to and --to-origin cannot be used together');
    if (!to && !toOrigin) throw new UsageError('missing target', { hint: 'Give --to QUEUE or --to-origin.' });
    if (to === source) throw new UsageError(`queue ${source} is both the source and the target`);
    const common = {
      ...defaultOperationFlags,
      'state-timeout': flags['state-timeout'],
      'allow-message-loss': flags['allow-message-loss'],
    };
    const move = { vhost, source, ...(to !== undefined && { to }), ...(limit !== undefined && { limit }) };
    return { ...runOptionsOf('move-messages', common), move };
  };
  return { action, run, options };
}
