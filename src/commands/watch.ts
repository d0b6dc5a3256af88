import { resolve } from 'node:path';
import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { httpTo } from '../cli/declaration/access.ts';
import { duration, type OptionFlag, option, parsedOption, rabbitctlOnly } from '../cli/flags/input.ts';
import { UsageError } from '../errors.ts';
import type { Result } from '../format/result.ts';

/** How fast a recording is played. */
const speed: OptionFlag<number | undefined> = rabbitctlOnly(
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
function checkWatch({ for: time, interval, record, replay, speed: replaySpeed, report }: WatchInput): void {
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

export default class Watch extends BaseCommand<typeof Watch> {
  static override readonly section = 'whole_cluster';
  static override summary =
    'Shows a cluster live: nodes, rates, longest queues, alarms, events; if piped, one JSON line per interval';
  static override needs: Needs = { via: 'cluster', tag: 'monitoring', lines: [httpTo('the nodes', 'monitoring')] };
  static override guide = 'docs/monitor.md';
  static override flags = {
    interval: duration('time between updates: 5, 500ms, 1m; default 2 seconds', 2000),
    for: duration('stop after this duration: 90s, 15m, 1h', undefined),
    record: rabbitctlOnly(option('file to which each interval is appended, for --replay')),
    replay: rabbitctlOnly(option('file to replay instead of watching a cluster')),
    speed,
    report: rabbitctlOnly(option('file for an HTML report with charts of the whole session')),
  };
  static override outlivesTerminal = true;
  // Per request: a hanging node times out and is polled again.
  static override timeout = 5;
  static override examples = [
    'rabbitctl -C prod watch',
    'rabbitctl -C prod watch --for 1h --report out.html',
    'rabbitctl -C prod watch --record night.ndjson --interval 10 > /dev/null',
    'rabbitctl watch --replay night.ndjson --speed 60',
    "rabbitctl -C prod watch --for 1m | jq '.rates.publish'",
  ];

  override validate(): void {
    checkWatch(this.flags);
  }

  // Loads the implementation lazily.
  async run(): Promise<Result> {
    return (await import('../watch/run-watch.ts')).runWatch(this.context);
  }
}
