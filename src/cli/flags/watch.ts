import { resolve } from 'node:path';
import { UsageError } from '../../errors.js';
import { type OptionFlag, parsedOption, rabbitctlOnly } from '../input.js';

/** How fast a recording is played. */
export const speed: OptionFlag<number | undefined> = rabbitctlOnly(
  parsedOption(
    'speed of --replay: 10 is ten times as fast, 0 plays without delay; default 1',
    (word: string, name: string): number | undefined => {
      if (/^\d+(\.\d+)?$/.test(word)) return Number(word);
      throw new UsageError(`--${name} takes a number such as 10 or 0.5, not "${word}"`);
    },
  ),
);

interface WatchInput {
  readonly for: number | undefined;
  readonly interval: number;
  readonly record: string | undefined;
  readonly replay: string | undefined;
  readonly speed: number | undefined;
  readonly report: string | undefined;
}

/** Throws UsageError for conflicting options. */
export function checkWatch({ for: time, interval, record, replay, speed: replaySpeed, report }: WatchInput): void {
  if (interval < 200) throw new UsageError('--interval must be at least 200ms');
  if (replaySpeed !== undefined && replay === undefined) throw new UsageError('--speed requires --replay');
  // Check paths before creating any file; links are detected when the files are opened.
  for (const [name, recording] of Object.entries({ record, replay }))
    if (report !== undefined && recording !== undefined && isSamePath(report, recording))
      throw new UsageError(`--report would overwrite the --${name} file`);
  if (replay === undefined) return;
  if (record !== undefined) throw new UsageError('--replay and --record cannot be used together');
  if (time !== undefined)
    throw new UsageError('--for applies only to a live cluster: --replay ends with the recording');
}

const isSamePath = (one: string, other: string): boolean => resolve(one) === resolve(other) && one !== '/dev/null';
