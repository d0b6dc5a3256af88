import { createReadStream } from 'node:fs';
import { open } from 'node:fs/promises';
import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { httpTo } from '../cli/declaration/access.ts';
import { flag, option, optional, parsedOption, parsePositiveInteger, text, vhost } from '../cli/flags/input.ts';
import { amqpUrl } from '../cli/flags/queues.ts';
import { timeoutInMs } from '../cluster/node-clients.ts';
import { UsageError } from '../errors.ts';
import { counted } from '../format/prose.ts';
import { nothing, type Result, value } from '../format/result.ts';
import type { loadedMessages } from '../output/answers/queues.ts';
import { asReport, reportResult } from '../output/report.ts';
import { readingFile } from '../system/file-error.ts';
import { isWindows } from '../system/platform.ts';
import { commandInSh, commandToType } from '../text/advice.ts';

export default class LoadMessages extends BaseCommand<typeof LoadMessages> {
  static override readonly section = 'queues_and_messages';
  static override summary = 'Publishes the messages of a file from dump-messages to a queue or an exchange';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'management',
    lines: [
      httpTo('any node', 'management'),
      'the AMQP port, and permission to write to the target',
      'with --to: all permissions for the exchange QUEUE.rabbitctl',
    ],
  };
  static override guide = 'docs/messages.md';
  static override takesRetry = false;
  static override stopsGracefully = true;
  static override showsDryRun = true;
  static override readonly formatter = 'string';
  static override args = { file: optional(text('file to read; if omitted or -, stdin')) };
  static override flags = {
    vhost,
    to: option('existing queue that gets every message, with its routing key unchanged'),
    exchange: option('exchange that routes the messages, instead of --to'),
    'routing-key': option('replaces the routing key of every message'),
    'from-line': parsedOption('skip the lines before this one, to continue after a failure', parsePositiveInteger),
    'allow-inexact': flag('also load lines that have the key "inexact", with the properties that they show'),
    'allow-message-loss': flag('go on when a queue is full and drops its oldest messages'),
    'amqp-url': amqpUrl,
  };
  static override examples = [
    'rabbitctl load-messages dead.ndjson -p shop --to orders',
    'jq -c \'select(.routing_key == "paid")\' dead.ndjson | rabbitctl load-messages -p shop --exchange events',
  ];

  override validate(): void {
    const { to, exchange, 'routing-key': key = '' } = this.flags;
    if ((to === undefined) === (exchange === undefined))
      throw new UsageError('name the target with either --to or --exchange');
    if (Buffer.byteLength(key) > 255) throw new UsageError('--routing-key takes at most 255 bytes');
  }

  async run(): Promise<Result> {
    const { args, flags, settings, outputFormat, stdin } = this.context;
    const { vhost, to: queue, exchange = '' } = flags;
    const file = args.file === '-' ? undefined : args.file;
    const { loadMessages } = await import('../amqp/load.ts');
    const handle = file === undefined ? undefined : await readingFile(file, () => open(file));
    const input = handle?.createReadStream() ?? stdin();
    const isDryRun = flags['dry-run'] === true;
    // A pipe can be read only once, which is enough for a dry run.
    const again =
      file !== undefined && (await handle?.stat())?.isFile() ? () => createReadStream(file, { start: 0 }) : undefined;
    const loading = loadMessages(
      {
        vhost,
        target: queue === undefined ? { exchange: exchange === 'amq.default' ? '' : exchange } : { queue },
        routingKey: flags['routing-key'],
        source: file ?? 'stdin',
        input,
        preview: isDryRun ? () => input : again,
        isDryRun,
        fromLine: flags['from-line'] ?? 1,
        allowsInexact: flags['allow-inexact'],
        allowsOverflow: flags['allow-message-loss'],
        amqpUrl: flags['amqp-url'],
        timeout: timeoutInMs(settings.timeout.value),
        resumeAt: (line, filter) => this.#resumeAt(file, line, filter),
      },
      this.context,
    );
    const loaded = await loading.finally(() => handle?.close());
    const target = queue === undefined ? `exchange "${exchange}"` : `queue "${queue}"`;
    if (isDryRun) {
      this.context.note(`The command would load ${counted(loaded, 'message')} into ${target}.`);
      return nothing;
    }
    if (outputFormat !== 'text')
      return reportResult<typeof loadedMessages>(
        asReport({ vhost, ...(queue === undefined ? { exchange } : { queue }), loaded }),
      );
    return value(`Loaded ${counted(loaded, 'message')} into ${target}.`);
  }

  #resumeAt(file: string | undefined, line: number, filter: string | undefined): string {
    const { flags } = this;
    const command = commandToType('load-messages', file === undefined || filter ? [] : [file], {
      vhost: flags.vhost,
      to: flags.to,
      exchange: flags.exchange,
      'routing-key': flags['routing-key'],
      'allow-inexact': flags['allow-inexact'] || filter !== undefined,
      'allow-message-loss': flags['allow-message-loss'],
      'amqp-url': flags['amqp-url'],
      'from-line': filter ? undefined : String(line),
    });
    // jq drops empty lines, so --from-line would count differently behind it.
    const rest = commandInSh(['tail', '-n', `+${line}`, ...(file === undefined ? [] : ['--', file])]);
    const pipeline = filter ? `${rest} | ${filter} | ${command}` : command;
    const place = filter && isWindows ? ' in Git Bash' : '';
    return `To continue${place}${file === undefined ? ' with the same input' : ''}: ${pipeline}`;
  }
}
