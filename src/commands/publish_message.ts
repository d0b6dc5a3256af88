import { parseObjectArgument } from '../api/json-argument.js';
import { publish } from '../api/messages.js';
import { mapNotFound } from '../api/not-found.js';
import { noSuchVhost } from '../api/rabbitmqctl-errors.js';
import { type Banner, BaseCommand } from '../cli/base-command.js';
import { checkProperties, readPayload } from '../cli/flags/message.js';
import { jsonOption } from '../cli/flags/topology.js';
import { option, rabbitctlOnly, vhost } from '../cli/input.js';
import { CheckFailed, DataError, UsageError } from '../errors.js';
import { nothing, type Result } from '../format/result.js';

export default class PublishMessage extends BaseCommand<typeof PublishMessage> {
  static override readonly section = 'queues_and_messages';
  static override summary = 'Publishes a message; fails if it is not routed to any queue';
  static override flags = {
    vhost,
    exchange: rabbitctlOnly(option('exchange to publish to; if omitted, the default exchange (routes by queue name)')),
    'routing-key': rabbitctlOnly(option('routing key; empty by default')),
    payload: rabbitctlOnly(option('message body; if omitted, read from --file or stdin')),
    file: rabbitctlOnly(option('file with the message body, sent byte for byte')),
    properties: rabbitctlOnly(jsonOption('properties, as JSON: content_type, delivery_mode, expiration …')),
    headers: rabbitctlOnly(jsonOption('headers, as JSON')),
  };
  static override examples = [
    "rabbitctl publish_message --routing-key orders --payload 'hello' -p shop",
    'rabbitctl publish_message --exchange events --routing-key a.b --properties \'{"delivery_mode":2}\' < message.bin',
  ];

  override validate(): void {
    if (this.flags.payload !== undefined && this.flags.file !== undefined) {
      throw new UsageError('--payload and --file cannot be combined');
    }
  }

  override banner(): Banner {
    return `Publishing to exchange "${this.flags.exchange ?? ''}" in vhost "${this.flags.vhost}" ...`;
  }

  async run(): Promise<Result> {
    const { cluster, flags, stdin } = this.context;
    const { vhost, 'routing-key': routing_key = '' } = flags;
    const exchange = flags.exchange === 'amq.default' ? '' : (flags.exchange ?? '');
    const properties = flags.properties === undefined ? {} : parseObjectArgument(flags.properties, 'properties');
    const headers = flags.headers === undefined ? undefined : parseObjectArgument(flags.headers, 'headers');
    checkProperties(properties);
    const sent = publish(cluster.api, vhost, {
      ...{ exchange, routing_key, payload: await readPayload(flags, stdin) },
      properties:
        headers === undefined
          ? properties
          : { ...properties, headers: { ...(properties.headers as object | undefined), ...headers } },
    });
    const routed = await mapNotFound(sent, (cause) =>
      cause.message === 'vhost_not_found'
        ? noSuchVhost(vhost)(cause)
        : new DataError(`There is no exchange "${exchange}" in virtual host "${vhost}"`, { cause }),
    );
    if (!routed) {
      throw new CheckFailed(
        `no queue received the message: nothing is bound to exchange "${exchange}" with routing key "${routing_key}"`,
        {
          hint: 'The server has dropped it.',
        },
      );
    }
    return nothing;
  }
}
