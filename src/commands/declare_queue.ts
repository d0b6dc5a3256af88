import { parseObjectArgument } from '../api/json.js';
import { declareQueue } from '../api/topology.js';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.js';
import { oneOf, rabbitctlOnly, text, vhost, withDefault } from '../cli/flags/input.js';
import { ifNotExists } from '../cli/flags/scripts.js';
import { checkNewName, declareFlags } from '../cli/flags/topology.js';
import { DataError, UsageError } from '../errors.js';
import { nothing, type Result } from '../format/result.js';
import { isOneEditApart } from '../nearest.js';
import { declareQuorumCommand } from '../queues/mirroring.js';
import { isSupported, unsupportedText } from '../versions/capabilities.js';

const types = oneOf(
  "queue type; defaults to the virtual host's default type",
  ['classic', 'quorum', 'stream'],
  'classic',
);
const queueType = withDefault(types, undefined);

export default class DeclareQueue extends BaseCommand<typeof DeclareQueue> {
  static override readonly section = 'queues_and_messages';
  static override summary = 'Declares a queue; if it exists, its properties must match';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override hasData = false;
  static override args = { name: text('name of the queue') };
  static override flags = {
    vhost,
    'queue-type': rabbitctlOnly(queueType),
    ...declareFlags,
    ...ifNotExists('declared'),
  };
  static override examples = [
    'rabbitctl declare_queue orders -p shop --queue-type quorum',
    'rabbitctl declare_queue scratch --auto-delete --arguments \'{"x-expires":60000}\'',
  ];

  override validate(): void {
    checkNewName(this.args.name);
  }

  override banner(): Banner {
    return `Declaring queue "${this.args.name}" in vhost "${this.flags.vhost}" ...`;
  }

  async run(): Promise<Result> {
    const { cluster, args, flags, note } = this.context;
    const queueArguments = flags.arguments === undefined ? {} : parseObjectArgument(flags.arguments, 'arguments');
    const type = flags['queue-type'];
    const argumentType = queueArguments['x-queue-type'];
    if (type !== undefined && argumentType !== undefined && argumentType !== type) {
      throw new UsageError(`--queue-type ${type} conflicts with x-queue-type ${argumentType} in --arguments`);
    }
    if ((type ?? argumentType ?? 'classic') !== 'classic') await this.#checkHasQueueTypes();
    await declareQueue(cluster.api, flags.vhost, args.name, {
      durable: flags.durable,
      auto_delete: flags['auto-delete'],
      arguments: type === undefined ? queueArguments : { ...queueArguments, 'x-queue-type': type },
    });
    for (const warning of ignoredArgumentWarnings(Object.keys(queueArguments))) note(warning);
    return nothing;
  }

  /** Before 3.8, the broker ignores the type and declares a classic queue. */
  async #checkHasQueueTypes(): Promise<void> {
    const { rabbitmq } = await this.version();
    if (!isSupported(rabbitmq))
      throw new DataError(`queue "${this.args.name}" was not declared: this version has only classic queues`, {
        hint: unsupportedText(rabbitmq),
      });
  }
}

/**
 * Returns warnings for queue arguments that the broker accepts but ignores: pre-3.0 mirroring arguments, and known
 * names with one wrong letter or without `x-`. Other unknown names may belong to a plugin or the user.
 */
function ignoredArgumentWarnings(names: readonly string[]): readonly string[] {
  return names.flatMap((name) => {
    if (knownArguments.includes(name)) return [];
    if (name === 'x-ha-policy' || name === 'x-ha-policy-params')
      return [
        `Warning: the broker ignores ${name} since RabbitMQ 3.0. Use a quorum queue: ${declareQuorumCommand('NAME')}`,
      ];
    const suggestion = knownArguments.find((other) => other === `x-${name}` || isOneEditApart(other, name));
    return suggestion === undefined ? [] : [`Warning: the broker ignores ${name}. Did you mean ${suggestion}?`];
  });
}

/** rabbit_amqqueue declare_args, plus the queue types' own arguments (4.0.5). */
const knownArguments = [
  ...['x-expires', 'x-message-ttl', 'x-dead-letter-exchange', 'x-dead-letter-routing-key', 'x-dead-letter-strategy'],
  ...['x-max-length', 'x-max-length-bytes', 'x-max-in-memory-length', 'x-max-in-memory-bytes', 'x-max-priority'],
  ...['x-overflow', 'x-queue-mode', 'x-queue-version', 'x-single-active-consumer', 'x-queue-type', 'x-max-age'],
  ...['x-quorum-initial-group-size', 'x-initial-cluster-size', 'x-stream-max-segment-size-bytes'],
  ...['x-stream-filter-size-bytes', 'x-queue-leader-locator', 'x-queue-master-locator', 'x-delivery-limit'],
];
