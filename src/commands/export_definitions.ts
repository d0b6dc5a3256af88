import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { exportDefinitions } from '../api/definitions.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { flag, oneOf, option, parsedOption, rabbitctlOnly, repeatedOption, someOf, text } from '../cli/flags/input.ts';
import { selectionFlags } from '../cli/flags/migration.ts';
import { invokedTool } from '../cli/process/program.ts';
import { decodeBase64Output, redirectToFile, writeFileAtomically } from '../definitions/definitions-file.ts';
import type { Transformation } from '../definitions/transform.ts';
import { DataError, NotOverHttp, Unavailable, UsageError } from '../errors.ts';
import { nothing, type Result } from '../format/result.ts';
import { commandToType } from '../text/advice.ts';
import { plainVersion } from '../text/quantities.ts';

const transformations: readonly Transformation[] = [
  'convert_to_quorum_queues',
  'drop_mirroring',
  'prepare_for_quorum_queue_migration',
  'strip_cmq_keys_from_policies',
  'drop_empty_policies',
  'obfuscate_usernames',
  'exclude_users',
  'exclude_permissions',
  'exclude_runtime_parameters',
  'exclude_policies',
  'no_op',
];

export default class ExportDefinitions extends BaseCommand<typeof ExportDefinitions> {
  static override readonly section = 'definitions';
  static override summary =
    'Exports the definitions of the whole cluster or of one virtual host to a file, or to stdout';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override repeatable = true;
  static override args = { file: text('file to write on this machine; - is stdout') };
  static override flags = {
    vhost: rabbitctlOnly(
      option('export only this virtual host, with its settings and permissions but without users', 'p'),
    ),
    'only-vhost': rabbitctlOnly(option('the same as -p')),
    format: oneOf('format of the file', ['json', 'erlang'], 'json', parseFormat),
    sorted: rabbitctlOnly(flag('sort and indent, so that the same definitions give the same bytes, as for git')),
    transform: someOf('transformations to apply in this order', transformations),
    'target-version': rabbitctlOnly(
      parsedOption(
        "with --transform or --boot-file: the version that will import the file; default: the cluster's, for --transform at least 4.0.0",
        parseVersion,
      ),
    ),
    drop: selectionFlags.drop,
    'boot-file': rabbitctlOnly(
      option('write a corrected copy of this file, which the node imports at boot; needs SSH'),
    ),
    'default-queue-type': repeatedOption(
      'with --boot-file: VHOST=TYPE, the default queue type to write',
      parseQueueType,
    ),
  };
  static override examples = [
    'rabbitctl export_definitions backup.json',
    'rabbitctl export_definitions - | jq .queues',
    'rabbitctl export_definitions shop.json -p shop --sorted',
    'rabbitctl export_definitions new-cluster.json --transform convert_to_quorum_queues --target-version 4.2.0',
  ];

  override validate(): void {
    const { transform, format, drop, output, 'only-vhost': only, 'target-version': version } = this.flags;
    if (output !== undefined && format === 'erlang' && this.args.file === '-')
      throw new UsageError('--output cannot be combined with --format erlang', { hint: 'Omit one of them.' });
    const isBootFile = this.flags['boot-file'] !== undefined;
    if (isBootFile && (transform ?? drop ?? this.#vhost) !== undefined)
      throw new UsageError('--boot-file cannot be combined with --transform, --drop or -p');
    if (isBootFile && this.flags.sorted) throw new UsageError('--boot-file cannot be combined with --sorted');
    if (!isBootFile && this.flags['default-queue-type'].length > 0)
      throw new UsageError('--default-queue-type needs --boot-file');
    if (!isBootFile && transform === undefined && (drop ?? version) !== undefined)
      throw new UsageError('--target-version and --drop need --transform');
    if (this.#ownOption !== undefined && format === 'erlang')
      throw new UsageError(`${this.#ownOption} needs --format json`);
    if (only !== undefined && (this.flags.vhost ?? only) !== only)
      throw new UsageError('-p and --only-vhost name different virtual hosts', { hint: 'Omit -p.' });
    const directory = dirname(this.args.file);
    if (this.args.file !== '-' && !existsSync(directory)) throw new DataError(`Directory ${directory} does not exist`);
  }

  /** The node tool ignores -p, and a script that calls it expects the whole cluster. */
  get #vhost(): string | undefined {
    return this.flags['only-vhost'] ?? (invokedTool() === undefined ? this.flags.vhost : undefined);
  }

  /** The given option for which rabbitctl rewrites the export. */
  get #ownOption(): string | undefined {
    if (this.flags['boot-file'] !== undefined) return '--boot-file';
    if (this.flags.transform !== undefined) return '--transform';
    if (this.#vhost !== undefined) return this.flags['only-vhost'] === undefined ? '-p' : '--only-vhost';
    return this.flags.sorted ? '--sorted' : undefined;
  }

  override banner(): Banner {
    return bannerOf(this.args.file, this.flags.format);
  }

  // The node tool would write to the node's disk, so it writes to stdout and rabbitctl writes the file.
  override fallback(): Result {
    const { args, flags, outputFormat, bannerPrinted } = this.context;
    if (this.#ownOption !== undefined) {
      const lacks =
        flags.transform === undefined && !flags.sorted ? 'exports only the whole cluster' : 'has no transformations';
      const error = new Unavailable(`${this.#ownOption} needs the HTTP API; the node tool ${lacks}`);
      return { kind: 'passed', start: () => Promise.reject(error) };
    }
    const inErlang = flags.format === 'erlang' && args.file !== '-';
    const toolResult = inErlang
      ? decodeBase64Output(this.nodeTool({ command: 'eval', forward: [exportExpression] }))
      : this.nodeTool({ forward: ['--format', flags.format, '-'] });
    const quiet = flags.quiet || flags.silent || bannerPrinted || outputFormat === 'json';
    return args.file === '-'
      ? toolResult
      : redirectToFile(toolResult, args.file, quiet ? undefined : bannerOf(args.file, flags.format));
  }

  async run(): Promise<Result> {
    const { cluster, args, flags, signal, note } = this.context;
    if (flags.format === 'erlang') throw new NotOverHttp('HTTP exports JSON only');
    let chunks = exportDefinitions(cluster.api, undefined, { signal });
    if (flags['boot-file'] !== undefined) {
      const { correctedBootFile } = await import('../definitions/boot/correct.ts');
      chunks = correctedBootFile(cluster, await cluster.target(), flags['boot-file'], {
        targetVersion: flags['target-version'],
        queueTypes: new Map(flags['default-queue-type']),
      });
    } else if ((flags.transform ?? this.#vhost) !== undefined) {
      const { transformExport } = await import('../definitions/transform.ts');
      chunks = transformExport(cluster.api, {
        signal,
        names: flags.transform ?? [],
        vhost: this.#vhost,
        targetVersion: flags['target-version'],
        drop: flags.drop,
        note,
      });
    }
    chunks = notingUndefined(chunks, note);
    if (flags.sorted) chunks = (await import('../definitions/sorted-export.ts')).sortedExport(chunks);
    if (args.file === '-') return { kind: 'bytes', chunks };
    await writeFileAtomically(args.file, chunks);
    return nothing;
  }
}

/** Passes the export on, and warns where it has the text "undefined", which an import takes literally. */
async function* notingUndefined(chunks: AsyncIterable<Uint8Array>, note: (line: string) => void) {
  let [text, hasVoid, hasType] = ['', false, false];
  for await (const chunk of chunks) {
    text = text.slice(-2000) + Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length).toString('latin1');
    if (text.includes(':"undefined"')) {
      hasVoid ||= /"arguments":\{(?:[^{}]*,)?"(?!x-)[^"]*":"undefined"/.test(text);
      hasType ||= /("metadata":\{[^{}]*"default_queue_type"|"x-queue-type"):"undefined"/.test(text);
    }
    yield chunk;
  }
  if (hasVoid)
    note(
      'Warning: an argument in the export has the text "undefined", which is how RabbitMQ writes a header binding without a value (AMQP void). No import can declare such a binding: create it again with an AMQP client.',
    );
  if (hasType)
    note(
      `Warning: the export has the word "undefined" as a default_queue_type or an x-queue-type. A node that loads it refuses clients that ask for a classic queue. Replace it with "classic" in the file. To correct a virtual host of this cluster: ${commandToType('update_vhost_metadata', ['VHOST'], { 'default-queue-type': 'classic' })}`,
    );
}

/** Produces the node tool's file content as Base64: the tool crashes if it writes binary data to stdout. */
const exportExpression = 'base64:encode(term_to_binary(rabbit_definitions:all_definitions(), [{compressed, 9}])).';

function bannerOf(file: string, format: 'json' | 'erlang'): string | undefined {
  if (file === '-') return undefined;
  return `Exporting definitions in ${format === 'json' ? 'JSON' : 'Erlang term format'} to a file at "${file}" ...`;
}

/** Like rabbitmqctl: an unknown format is a data error, not a usage error. */
function parseFormat(word: string): 'json' | 'erlang' {
  if (word === 'json' || word === 'erlang') return word;
  throw new DataError(`--format takes json or erlang, not "${word}"`);
}

function parseVersion(word: string, name: string): string {
  if (/^\d+\.\d+(\.\d+)?$/.test(plainVersion(word))) return plainVersion(word);
  throw new UsageError(`--${name} takes a version such as 4.2.0, not "${word}"`);
}

function parseQueueType(word: string, name: string): readonly [string, string] {
  const [, vhost, type] = /^(.+)=(classic|quorum|stream)$/s.exec(word) ?? [];
  if (vhost !== undefined && type !== undefined) return [vhost, type];
  throw new UsageError(`--${name} takes a virtual host and a type, such as shop=quorum, not "${word}"`);
}
