import { existsSync } from 'node:fs';
import { commandToType } from '../advice.js';
import { noSuchVhost } from '../api/rabbitmqctl-errors.js';
import { type Banner, BaseCommand } from '../cli/base-command.js';
import { deserialiseError, openDefinitions, openTermDefinitions } from '../cli/definitions-file.js';
import { flag, oneOf, optional, rabbitctlOnly, text } from '../cli/input.js';
import { hasFeature } from '../cluster/capabilities.js';
import { createImportVerifier, importWithoutGrants } from '../cluster/definitions/import.js';
import { withQuorumQueueHint } from '../cluster/mirroring.js';
import { DataError, Unavailable, UsageError } from '../errors.js';
import { nothing, type Result, value } from '../format/result.js';

export default class ImportDefinitions extends BaseCommand<typeof ImportDefinitions> {
  static override readonly section = 'definitions';
  static override summary = 'Imports definitions from a file, or from stdin';
  static override readonly tool = 'rabbitmqctl';
  static override mayEndLogin = true;
  static override args = { file: optional(text('local file, optionally gzipped; stdin if - or omitted')) };
  static override flags = {
    format: oneOf('format of the file', ['json', 'erlang'], 'json', parseFormat),
    'skip-if-unchanged': flag('accepted and ignored, as in the node tool'),
    verify: rabbitctlOnly(flag('exit with 69 if the imported definitions differ from the file')),
  };
  static override showsDryRun = true;
  static override examples = [
    'rabbitctl import_definitions backup.json',
    'rabbitctl import_definitions backup.json --dry-run',
    'zcat backup.json.gz | rabbitctl import_definitions - --verify',
  ];

  override validate(): void {
    const { file } = this.args;
    if (!isStdin(file) && !existsSync(file)) throw new DataError(`Bad argument: File ${file} does not exist`);
  }

  override banner(): Banner {
    const { file } = this.args;
    return `Importing definitions in ${this.flags.format === 'json' ? 'JSON' : 'Erlang term format'} from ${isStdin(file) ? 'standard input' : `a file at "${file}"`} ...`;
  }

  // The node tool would read a file on the node's machine, and its stdin is closed since 4.0.
  override fallback(): Result {
    return { kind: 'passed', start: () => Promise.reject(localFileError()) };
  }

  async run(): Promise<Result> {
    const { cluster, args, flags, outputFormat, signal, stdin, version, note } = this.context;
    if (flags['skip-if-unchanged']) {
      const { rabbitmq } = await version();
      if (!hasFeature(rabbitmq, 'skip_if_unchanged'))
        throw new UsageError(`RabbitMQ ${rabbitmq} has no --skip-if-unchanged`);
    }
    const file = isStdin(args.file) ? undefined : args.file;
    const chunks = await (flags.format === 'json' ? openDefinitions : openTermDefinitions)(file, stdin);
    if (flags['dry-run']) {
      const { dryRunImport } = await import('../cluster/definitions/dry-import.js');
      return dryRunImport(cluster.api, chunks, { signal, json: outputFormat !== 'text', verify: flags.verify });
    }
    const { compare, ...upload } = createImportVerifier(chunks, flags.verify, note);
    const silent = outputFormat === 'json' || flags.quiet || flags.silent;
    // Fetch the version first, so that a failed lookup cannot make a completed import look failed. This also renews an
    // expired token before the input is consumed.
    const { rabbitmq } = await version();
    await withQuorumQueueHint(
      mapImportError(importWithoutGrants(cluster.api, { ...upload, warn: note, signal })),
      version,
    );
    await compare(cluster.api, signal);
    if (silent) return nothing;
    const line = hasFeature(rabbitmq, 'import_names_node_log') ? `${started} ${watchLog}` : started;
    return value(outputFormat === 'erlang' ? `${line}\n` : line);
  }
}

const started = 'Successfully started definition import. This process is asynchronous and can take some time.';
const watchLog = 'Watch target node logs for completion.';

const isStdin = (file: string | undefined): file is undefined | '-' => file === undefined || file === '-';

const localFileError = (): Unavailable =>
  new Unavailable('the file is on this machine, but the node tool can only read files on the node', {
    hint: `Copy it to a node. Then: ${importOnNodeCommand()}`,
  });

/** Like rabbitmqctl: any case is accepted, other formats exit with 65. */
function parseFormat(word: string): 'json' | 'erlang' {
  const format = word.trim().toLowerCase();
  if (format === 'json' || format === 'erlang') return format;
  throw new DataError('Bad argument: Format should be either json or erlang');
}

/** Definitions that the server refuses exit with 69; unparsable ones are a data error. */
async function mapImportError(request: Promise<void>): Promise<void> {
  try {
    await request;
  } catch (cause) {
    if (!(cause instanceof DataError) || cause.cause !== undefined) throw cause;
    if (/^(failed_to_parse_json|not_json)/.test(cause.message)) throw deserialiseError();
    // 3.x reports this as an Erlang tuple.
    const [, vhost] = /^no_such_vhost, (.*)$/s.exec(cause.message) ?? [];
    if (vhost !== undefined) throw noSuchVhost(vhost)();
    const isTooLarge = /size limit/i.test(cause.message);
    throw new DataError(isTooLarge ? 'the definitions are too large for the server' : cause.message, {
      exitCode: 69,
      ...(isTooLarge ? { hint: sizeLimitHint() } : {}),
      cause,
    });
  }
}

const sizeLimitHint = (): string =>
  [
    'The limit is management.http.max_body_size in rabbitmq.conf of the node, in bytes: 20 MB by default.',
    `The node tool has no limit. Copy the file to a node. Then: ${importOnNodeCommand()}`,
  ].join('\n');

const importOnNodeCommand = () =>
  commandToType('on-node', ['rabbitmqctl', 'import_definitions', 'FILE'], { node: 'NODE' });
