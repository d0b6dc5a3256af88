import { requireNameOrPattern } from '../changes/change-matches.ts';
import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { flag, integer, optional, takes, text, vhost } from '../cli/flags/input.ts';
import { pattern } from '../cli/flags/topology.ts';
import { UsageError } from '../errors.ts';
import { nothing, type Result } from '../format/result.ts';
import { awaitQueues } from '../queues/await-queues.ts';

const defaultTimeout = 300;

export default class AwaitQueue extends BaseCommand<typeof AwaitQueue> {
  static override readonly section = 'queues_and_messages';
  static override summary = 'Waits until a queue is empty or has consumers; exit code 75 after --timeout';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override guide = 'docs/scripts.md';
  static override waits = true;
  static override hasData = false;
  static override repeatable = true;
  // It waits out an outage by itself, and must see each one.
  static override takesRetry = false;
  // The command applies this timeout to the whole wait.
  static override timeout = defaultTimeout;
  static override args = { queue: optional(text('name of the queue')) };
  static override flags = {
    vhost,
    empty: flag('until it has no ready and no unacknowledged messages'),
    consumers: takes('N', integer('until it has at least this many consumers; 0 waits until it has none', undefined)),
    pattern: { ...pattern, description: 'regular expression for queue names; waits for all that match' },
  };
  static override examples = [
    'rabbitctl await-queue orders -p shop --empty --timeout 600',
    "rabbitctl await-queue --pattern '^mail' -p shop --consumers 2",
  ];

  override validate(): void {
    const { empty, consumers, pattern } = this.flags;
    requireNameOrPattern('queue', this.args.queue, pattern);
    if (!empty && consumers === undefined)
      throw new UsageError('await-queue needs a condition', { hint: 'Add --empty or --consumers N.' });
    if (consumers !== undefined && consumers < 0) throw new UsageError(`--consumers takes 0 or more, not ${consumers}`);
  }

  async run(): Promise<Result> {
    const { cluster, args, flags, settings, signal, note } = this.context;
    await awaitQueues(cluster, {
      vhost: flags.vhost,
      selection: flags.pattern ?? args.queue ?? '',
      empty: flags.empty,
      consumers: flags.consumers,
      limitMs: (settings.timeout.value ?? defaultTimeout) * 1000,
      apiOnly: settings.apiOnly.value,
      signal,
      note: flags.quiet || flags.silent ? () => {} : note,
    });
    return nothing;
  }
}
