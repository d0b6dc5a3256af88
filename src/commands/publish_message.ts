import { createReadStream } from 'node:fs';
import { parseObjectArgument } from '../api/json.ts';
import type { ManagementApi } from '../api/management-api.ts';
import { publish } from '../api/messages.ts';
import { getEffectiveConfiguration } from '../api/nodes.ts';
import { emptyIfNotFound } from '../api/refusals.ts';
import { asRecord } from '../api/shapes.ts';
import { mapMissingObject } from '../api/vhosts.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { option, rabbitctlOnly, vhost } from '../cli/flags/input.ts';
import { allowMessageLoss } from '../cli/flags/scripts.ts';
import { jsonOption } from '../cli/flags/topology.ts';
import { isServerError } from '../cluster/fallback.ts';
import { Gaps } from '../describe/gaps.ts';
import { CheckFailed, DataError, NotPermitted, UsageError } from '../errors.ts';
import { nothing, type Result } from '../format/result.ts';
import { mayReachNode } from '../lists/unseen-consumers.ts';
import type { previewedMessage } from '../output/answers/queues.ts';
import { asReport, reportResult } from '../output/report.ts';
import type { Loss } from '../queues/loss.ts';
import { publishLosses } from '../queues/rules/overflow.ts';
import { RouteReader } from '../queues/rules/route-reader.ts';
import { checkEnvelope, type Envelope } from '../queues/rules/routes.ts';

/** Reads the payload from the command line, a file or stdin. Throws DataError as soon as it is too large. */
async function readPayload(
  { payload, file }: { readonly payload: string | undefined; readonly file: string | undefined },
  stdin: () => AsyncIterable<Uint8Array>,
  api: ManagementApi,
): Promise<Uint8Array> {
  if (payload !== undefined) return Buffer.from(payload);
  const isStdin = file === undefined || file === '-';
  const chunks: Uint8Array[] = [];
  let size = 0;
  let limit: SizeLimit | undefined;
  for await (const chunk of isStdin ? stdin() : fileChunks(file)) {
    size += chunk.length;
    // A small message is not worth a request for the limit: the broker checks it too.
    if (size > mebibyte) limit ??= await fetchSizeLimit(api);
    if (limit !== undefined && size > limit.bytes)
      throw new DataError(`${isStdin ? 'stdin' : file} has more than ${limit.bytes} bytes, ${limit.name}`, {
        hint: 'Nothing was published. Split the payload into smaller messages.',
      });
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

interface SizeLimit {
  readonly bytes: number;
  readonly name: string;
}

const mebibyte = 2 ** 20;

/** In Base64, a larger payload would exceed the longest string of Node.js. */
const ownLimit: SizeLimit = { bytes: 383 * mebibyte, name: 'the largest message that rabbitctl can send' };

/** Only newer versions show their settings over HTTP, and only to an administrator. */
async function fetchSizeLimit(api: ManagementApi): Promise<SizeLimit> {
  try {
    const bytes = Number(/\{max_message_size,\s*(\d+)\}/.exec(await getEffectiveConfiguration(api))?.[1]);
    return bytes < ownLimit.bytes ? { bytes, name: "the broker's max_message_size" } : ownLimit;
  } catch (error) {
    if (error instanceof DataError || error instanceof NotPermitted || isServerError(error)) return ownLimit;
    throw error;
  }
}

async function* fileChunks(file: string): AsyncGenerator<Uint8Array> {
  try {
    yield* createReadStream(file);
  } catch (cause) {
    throw new DataError(`${file} cannot be read: ${(cause as NodeJS.ErrnoException).code}`, { cause });
  }
}

/**
 * Throws DataError for non-AMQP properties, which the server would silently drop, and for wrong value types, which it
 * reports as Erlang terms.
 */
function checkProperties(properties: Readonly<Record<string, unknown>>): void {
  for (const [name, value] of Object.entries(properties)) {
    if (integerProperties.has(name)) {
      if (!Number.isInteger(value)) throw new DataError(`the property ${name} must be a whole number`);
    } else if (name === 'headers') {
      if (typeof value !== 'object' || value === null || Array.isArray(value)) {
        throw new DataError('the property headers must be a JSON object');
      }
    } else if (!stringProperties.has(name)) {
      const known = [...integerProperties, ...stringProperties, 'headers'].toSorted().join(', ');
      throw new DataError(`unknown message property "${name}"`, { hint: `Valid properties: ${known}.` });
    } else if (typeof value !== 'string') throw new DataError(`the property ${name} must be a string`);
  }
}

const integerProperties: ReadonlySet<string> = new Set(['delivery_mode', 'priority', 'timestamp']);

const stringProperties: ReadonlySet<string> = new Set([
  ...['app_id', 'cluster_id', 'content_encoding', 'content_type', 'correlation_id', 'expiration'],
  ...['message_id', 'reply_to', 'type', 'user_id'],
]);

export default class PublishMessage extends BaseCommand<typeof PublishMessage> {
  static override readonly section = 'queues_and_messages';
  static override summary = 'Publishes a message; fails if it is not routed to any queue';
  static override description =
    'The command refuses a message that would make a full queue drop its oldest one. --dry-run publishes nothing, and shows the route of the message as `describe-exchange` does.';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override showsDryRun = true;
  static override flags = {
    vhost,
    exchange: rabbitctlOnly(option('exchange to publish to; if omitted, the default exchange (routes by queue name)')),
    'routing-key': rabbitctlOnly(option('routing key; empty by default')),
    payload: rabbitctlOnly(option('message body; if omitted, read from --file or stdin')),
    file: rabbitctlOnly(option('file with the message body, sent byte for byte')),
    properties: rabbitctlOnly(jsonOption('properties, as JSON: content_type, delivery_mode, expiration …')),
    headers: rabbitctlOnly(jsonOption('headers, as JSON')),
    ...allowMessageLoss,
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
    if (this.flags['dry-run']) return undefined;
    return `Publishing to exchange "${this.flags.exchange ?? ''}" in vhost "${this.flags.vhost}" ...`;
  }

  override sideEffects(): Promise<readonly Loss[]> {
    const { cluster } = this;
    const size = async () => (await this.#readPayload()).length;
    return emptyIfNotFound(cluster.api, publishLosses(cluster, this.#routes(), this.#message(), size));
  }

  #reader: RouteReader | undefined;

  #routes(): RouteReader {
    this.#reader ??= new RouteReader(this.cluster.api, this.flags.vhost);
    return this.#reader;
  }

  #message(): Envelope {
    const { exchange, routing_key: routingKey, properties } = this.#envelope();
    return { exchange, routingKey, headers: asRecord(properties.headers) };
  }

  async #showRoute(): Promise<Result> {
    const { cluster, settings, flags, outputFormat, colour, signal, reportGap } = this.context;
    const message = this.#message();
    const [{ vhost }, { exchange }] = [flags, message];
    checkEnvelope(message);
    await this.#routes().existing(exchange);
    const context = {
      cluster,
      signal,
      reportGap,
      mayReachNode: mayReachNode(settings),
      timeout: settings.timeout.value,
    };
    const { describeRoute, unknownRoute } = await import('../describe/route.ts');
    const route = await describeRoute(context, this.#routes(), message);
    if (route.outcome === 'unknown') new Gaps(reportGap).fail(...unknownRoute);
    if (outputFormat !== 'text') return reportResult<typeof previewedMessage>(asReport({ vhost, exchange, route }));
    const { routeText } = await import('../describe/route-text.ts');
    return (await import('../describe/screen.ts')).screenResult(routeText(route, exchange, vhost, colour.stdout));
  }

  #payload: Promise<Uint8Array> | undefined;

  #readPayload(): Promise<Uint8Array> {
    this.#payload ??= readPayload(this.flags, this.context.stdin, this.cluster.api);
    return this.#payload;
  }

  #envelope() {
    const { flags } = this;
    const properties = flags.properties === undefined ? {} : parseObjectArgument(flags.properties, 'properties');
    const headers = flags.headers === undefined ? undefined : parseObjectArgument(flags.headers, 'headers');
    checkProperties(properties);
    return {
      exchange: flags.exchange === 'amq.default' ? '' : (flags.exchange ?? ''),
      routing_key: flags['routing-key'] ?? '',
      properties:
        headers === undefined
          ? properties
          : { ...properties, headers: { ...asRecord(properties.headers), ...headers } },
    };
  }

  async run(): Promise<Result> {
    const { cluster, flags } = this;
    if (flags['dry-run']) return this.#showRoute();
    const { vhost } = flags;
    const envelope = this.#envelope();
    const { exchange, routing_key } = envelope;
    const sent = publish(cluster.api, vhost, { ...envelope, payload: await this.#readPayload() });
    const routed = await mapMissingObject(
      cluster.api,
      vhost,
      sent,
      (cause) => new DataError(`There is no exchange "${exchange}" in virtual host "${vhost}"`, { cause }),
    );
    if (!routed) {
      throw new CheckFailed(
        `no queue received the message: nothing is bound to exchange "${exchange}" with routing key "${routing_key}"`,
        {
          hint: 'The server has dropped it. To see its route and the nearest bindings, repeat the command with --dry-run.',
        },
      );
    }
    return nothing;
  }
}
