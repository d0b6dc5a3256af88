import { BaseCommand } from '../cli/base-command.js';
import { checkWatch, speed } from '../cli/flags/watch.js';
import { duration, option, rabbitctlOnly } from '../cli/input.js';
import type { Result } from '../format/result.js';

export default class Watch extends BaseCommand<typeof Watch> {
  static override readonly section = 'whole_cluster';
  static override summary =
    'Shows a cluster live: nodes, rates, longest queues, alarms, events; if piped, one JSON line per interval';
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
    return (await import('../watch/run-watch.js')).runWatch(this.context);
  }
}
