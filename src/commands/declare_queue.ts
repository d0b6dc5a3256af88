import { parseObjectArgument } from '../api/json.ts';
import { declareQueue, sameArguments } from '../api/topology.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { oneOf, rabbitctlOnly, text, vhost, withDefault } from '../cli/flags/input.ts';
import { ifNotExists } from '../cli/flags/scripts.ts';
import { checkNewName, declareFlags } from '../cli/flags/topology.ts';
import { AlreadyExists, asUnknown, DataError, UsageError } from '../errors.ts';
import { nothing, type Result } from '../format/result.ts';
import { declareQuorumCommand } from '../queues/mirroring.ts';
import { typeOfQueue } from '../queues/quorum/convert.ts';
import type { Settings } from '../queues/quorum/settings.ts';
import { changeQueueCommand, intendedArgument, knownArguments, refusedArgument } from '../queues/rules/arguments.ts';
import { getDefinition } from '../queues/rules/delivery-limit.ts';
import { isSupported, unsupportedText } from '../versions/capabilities.ts';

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
    const wanted = type === undefined ? queueArguments : { ...queueArguments, 'x-queue-type': type };
    const definition = { durable: flags.durable, auto_delete: flags['auto-delete'], arguments: wanted };
    await declareQueue(cluster.api, flags.vhost, args.name, definition).catch(async (error: unknown) => {
      throw error instanceof DataError ? await this.#withCure(error, wanted) : error;
    });
    for (const warning of ignoredArgumentWarnings(Object.keys(queueArguments))) note(warning);
    return nothing;
  }

  /** The broker names at most the first argument that differs, so the queue is read for the others. */
  async #withCure(error: DataError, wanted: Settings): Promise<DataError> {
    const { flags, args } = this;
    const refused = refusedArgument(error.message);
    if (refused === undefined && !(error instanceof AlreadyExists)) return error;
    const queue = await getDefinition(this.cluster.api, flags.vhost, args.name).catch(asUnknown);
    if (queue === undefined || queue.auto_delete || flags['auto-delete'] || queue.durable !== flags.durable)
      return error;
    const present: Settings = { 'x-queue-type': typeOfQueue(queue), ...queue.arguments };
    const type = refused?.key === 'x-queue-type' ? refused.value : typeOfQueue(queue);
    const target: Settings = { 'x-queue-type': type, ...wanted };
    const changes = [...new Set([...Object.keys(target), ...knownArguments])]
      .filter((key) => !sameArguments([present[key] ?? null], [target[key] ?? null]))
      .map((key) => [key, target[key]]);
    if (changes.length === 0 || [present, target].some((one) => one['x-queue-type'] === 'stream')) return error;
    const command = changeQueueCommand(flags.vhost, args.name, Object.fromEntries(changes));
    const hint = `To change the queue and keep its messages, with a short downtime of the virtual host: ${command}`;
    const Refusal = error instanceof AlreadyExists ? AlreadyExists : DataError;
    return new Refusal(error.message, { hint, exitCode: error.exitCode, cause: error });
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
    if (name === 'x-ha-policy' || name === 'x-ha-policy-params')
      return [
        `Warning: the broker ignores ${name} since RabbitMQ 3.0. Use a quorum queue: ${declareQuorumCommand('NAME')}`,
      ];
    const suggestion = intendedArgument(name);
    return suggestion === undefined ? [] : [`Warning: the broker ignores ${name}. Did you mean ${suggestion}?`];
  });
}
