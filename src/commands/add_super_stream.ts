import { mapMissingRoute } from '../api/refusals.ts';
import { addSuperStream } from '../api/streams.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { integer, option, parsedOption, parseInteger, text, vhost } from '../cli/flags/input.ts';
import { checkSuperStream } from '../cli/flags/queues.ts';
import { ifNotExists } from '../cli/flags/scripts.ts';
import { fallBackIfForbidden } from '../cluster/fallback.ts';
import { DataError, NotOverHttp, UsageError } from '../errors.ts';
import { Atom } from '../format/erlang/term.ts';
import { type Result, value } from '../format/result.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class AddSuperStream extends BaseCommand<typeof AddSuperStream> {
  static override readonly section = 'plugin';
  static override summary = 'Creates a super stream';
  static override readonly tool = 'rabbitmq-streams';
  static override needs: Needs = { via: 'http', tag: 'management', plugin: 'rabbitmq_stream' };
  static override hasData = false;
  static override args = { name: text('super stream') };
  static override flags = {
    vhost,
    partitions: integer('number of partitions; 3 by default', undefined),
    'binding-keys': option('comma-separated keys, instead of --partitions'),
    'routing-keys': option('name of --binding-keys before 3.11.26 and 3.12.10'),
    'max-length-bytes': option('maximum size, such as 20gb'),
    'max-age': option('maximum age in ISO 8601, such as P1D'),
    'stream-max-segment-size-bytes': option('maximum segment size, such as 500mb'),
    'stream-initial-offset': parsedOption('offset of the first message in each partition; since 4.4', parseOffset),
    'leader-locator': option('client-local or balanced'),
    'initial-cluster-size': integer('replicas of each partition', undefined),
    ...ifNotExists('superStream'),
  };
  static override examples = ['rabbitctl add_super_stream orders -p shop --partitions 5 --max-age P7D'];

  override validate(): void {
    checkSuperStream(this.flags);
  }

  override async banner(): Promise<Banner> {
    const isExperimental = hasFeature((await this.version()).rabbitmq, 'super_streams_experimental');
    return `Adding a super stream${isExperimental ? ' (experimental feature)' : ''}...`;
  }

  async run(): Promise<Result> {
    const { flags, outputFormat } = this.context;
    const { api } = this.cluster;
    const { name } = this.args;
    const { rabbitmq } = await this.version();
    if (flags['stream-initial-offset'] !== undefined && !hasFeature(rabbitmq, 'initial_offset_of_super_stream'))
      throw new UsageError(`RabbitMQ ${rabbitmq} has no --stream-initial-offset`);
    if (!hasFeature(rabbitmq, 'super_streams_over_http'))
      throw new NotOverHttp('HTTP cannot create super streams before 4.1.1');
    const keys = flags['binding-keys'] ?? flags['routing-keys'];
    const options = superStreamArguments(flags);
    // Given no key, the node tool creates a super stream without partitions. It may also accept more size formats than
    // rabbitctl.
    if (options === undefined || (keys !== undefined && !/[^\s,]/.test(keys)))
      throw new NotOverHttp('only the node tool can parse this option value');
    const parts = keys === undefined ? { partitions: flags.partitions ?? 3 } : { 'binding-keys': keys };
    const request = mapMissingRoute(
      fallBackIfForbidden(api, addSuperStream(api, flags.vhost, name, { ...parts, arguments: options })),
      (cause) => new NotOverHttp('the plugin rabbitmq_stream_management is disabled', { cause }),
    );
    await explainSuperStreamRefusal(request);
    const done = `Super stream ${name} has been created`;
    // The node tool returns a charlist, which prints unquoted as JSON and without brackets as Erlang.
    if (outputFormat === 'erlang') return value([...done].map((letter) => letter.codePointAt(0) ?? 0));
    return value(outputFormat === 'json' ? new Atom(done) : done);
  }
}

/** Returns digits, because an offset can exceed the precision of a number. */
function parseOffset(word: string, name: string): string {
  const largest = 2n ** 62n - 1n;
  if (parseInteger(word, name) >= 0 && BigInt(word) <= largest) return String(BigInt(word));
  throw new UsageError(`--${name} takes a number from 0 to ${largest}, not "${word}"`);
}

/** The options of add_super_stream that become arguments of its streams. */
export interface StreamOptions {
  readonly 'max-length-bytes'?: string | undefined;
  readonly 'max-age'?: string | undefined;
  readonly 'stream-max-segment-size-bytes'?: string | undefined;
  readonly 'stream-initial-offset'?: string | undefined;
  readonly 'leader-locator'?: string | undefined;
  readonly 'initial-cluster-size'?: number | undefined;
}

/**
 * Converts the options to string arguments like the node tool of 4.1.1: sizes in bytes, the age in seconds. Returns
 * undefined if a value is invalid or only the node tool can parse it.
 */
export function superStreamArguments(options: StreamOptions): Readonly<Record<string, string>> | undefined {
  const size = options['initial-cluster-size'];
  const words = {
    'max-length-bytes': parseOption(options['max-length-bytes'], parseBytes),
    'max-age': parseOption(options['max-age'], parseSeconds),
    'stream-max-segment-size-bytes': parseOption(options['stream-max-segment-size-bytes'], parseBytes),
    'stream-initial-offset': options['stream-initial-offset'],
    'queue-leader-locator': options['leader-locator'],
    'initial-cluster-size': size === undefined ? undefined : String(size),
  };
  const entries = Object.entries(words).filter((entry): entry is [string, string] => entry[1] !== undefined);
  return entries.some(([, text]) => text === '') ? undefined : Object.fromEntries(entries);
}

/** Returns undefined for an absent option and '' for one that cannot be parsed. */
const parseOption = (text: string | undefined, parse: (text: string) => string | undefined): string | undefined =>
  text === undefined ? undefined : (parse(text) ?? '');

function parseBytes(text: string): string | undefined {
  const [, amount, unit = ''] = /^(\d+)(\D*)$/.exec(text) ?? [];
  const factor = unit === '' ? 1n : factors.get(unit);
  return amount === undefined || factor === undefined ? undefined : String(BigInt(amount) * factor);
}

/** Only the units of rabbit_resource_monitor_misc. Pebibytes are omitted: it converts them in its own way. */
const factors = new Map<string, bigint>([
  ...['k K kB KB kb Kb', 'm M MB mb Mb', 'g G GB gb Gb', 'TB tb Tb', 'p P PB pb Pb'].flatMap((words, power) =>
    words.split(' ').map((text) => [text, 1000n ** BigInt(power + 1)] as const),
  ),
  ...['Ki ki kiB KiB kib KIB', 'Mi MiB mib MIB', 'Gi GiB gib GIB', 'Ti TiB tib TIB'].flatMap((words, power) =>
    words.split(' ').map((text) => [text, 1024n ** BigInt(power + 1)] as const),
  ),
]);

/**
 * Parses a duration like rabbit_date_time, with the node tool's lengths of years and months. Ignores a sign and
 * fractions of a second.
 */
function parseSeconds(text: string): string | undefined {
  const [whole, ...parts] = durationPattern.exec(text) ?? [];
  if (whole === undefined) return undefined;
  const [years = 0, months = 0, days = 0, hours = 0, minutes = 0, rest = 0] = parts.map((part) => Number(part ?? 0));
  return `${(years * 365 + months * 30 + days) * 86_400 + hours * 3600 + minutes * 60 + rest}s`;
}

const durationPattern = /^[+-]?P(?:(\d+)Y)?(?:(\d+)M)?(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d+)(?:\.\d+)?S)?)?$/;

/** Extracts the server's reason from its Erlang term. Throws DataError with the node tool's exit code. */
async function explainSuperStreamRefusal<T>(request: Promise<T>): Promise<T> {
  try {
    return await request;
  } catch (error) {
    if (!(error instanceof DataError)) throw error;
    const reason = decodeReason(error.message);
    const [, detail] = /^\{\w+,\s*\{?"(.*)"\}?\}$/s.exec(reason) ?? [];
    throw new DataError(detail ?? reason, { exitCode: 70, sameInJson: true, cause: error });
  }
}

/** The server sends the text as nested Erlang lists, with numbers for single characters (seen on 4.3.6). */
function decodeReason(message: string): string {
  if (!message.startsWith('[')) return message;
  try {
    return flattenCharlist(JSON.parse(message));
  } catch (error) {
    if (error instanceof SyntaxError) return message;
    throw error;
  }
}

function flattenCharlist(piece: unknown): string {
  if (Array.isArray(piece)) return piece.map(flattenCharlist).join('');
  return typeof piece === 'number' ? String.fromCodePoint(piece) : String(piece);
}
