import { parseObjectArgument } from '../api/json.ts';
import { bind } from '../api/topology.ts';
import { mapMissingObject } from '../api/vhosts.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { ifNotExists } from '../cli/flags/scripts.ts';
import { bindingFlags, requireSourceAndDestination } from '../cli/flags/topology.ts';
import { DataError } from '../errors.ts';
import { nothing, type Result } from '../format/result.ts';

export default class DeclareBinding extends BaseCommand<typeof DeclareBinding> {
  static override readonly section = 'queues_and_messages';
  static override summary = 'Binds a queue or an exchange to an exchange';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override hasData = false;
  static override flags = { ...bindingFlags, ...ifNotExists() };
  static override examples = [
    "rabbitctl declare_binding --source events --destination orders --routing-key 'order.#' -p shop",
    'rabbitctl declare_binding --source a --destination b --destination-type exchange --arguments \'{"x-match":"any"}\'',
  ];

  override validate(): void {
    requireSourceAndDestination(this.flags);
  }

  override banner(): Banner {
    const { flags } = this;
    return `Binding ${flags['destination-type']} "${flags.destination}" to exchange "${flags.source}" in vhost "${flags.vhost}" ...`;
  }

  async run(): Promise<Result> {
    const { cluster, flags } = this;
    const { vhost, source = '', destination = '' } = flags;
    const table = flags.arguments === undefined ? {} : parseObjectArgument(flags.arguments, 'arguments');
    if (flags['routing-key']?.includes('~') && Object.keys(table).length > 0) {
      throw new DataError('a binding with arguments and ~ in its routing key cannot be created over HTTP', {
        hint: 'RabbitMQ would create the binding, but could then no longer list any bindings.',
      });
    }
    const put = bind(
      cluster.api,
      { vhost, source, destination, destination_type: flags['destination-type'] },
      {
        routing_key: flags['routing-key'] ?? '',
        arguments: table,
      },
    );
    await mapMissingObject(cluster.api, vhost, put, (cause) => new DataError(cause.message, { cause }));
    return nothing;
  }
}
