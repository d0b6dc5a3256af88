import { existsSync } from 'node:fs';
import { noSuchVhost } from '../api/refusals.ts';
import { policyLosses, unreadPolicies } from '../changes/policy-writes.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { flag, oneOf, option, optional, rabbitctlOnly, text } from '../cli/flags/input.ts';
import { allowMessageLoss } from '../cli/flags/scripts.ts';
import { invokedTool } from '../cli/process/program.ts';
import { deserialiseError, openDefinitions } from '../definitions/definitions-file.ts';
import { permissionKinds, teamKinds, vhostKinds } from '../definitions/document.ts';
import { checkBodyLimit, importOnNodeCommand, importWithoutGrants, tooLargeError } from '../definitions/import.ts';
import { importLosses } from '../definitions/import-losses.ts';
import { explainFailedImport, verifyImport } from '../definitions/import-outcome.ts';
import { JsonSyntaxError, TruncatedJson } from '../definitions/json-scanner.ts';
import { isCopy, type PlacedDefinitions, placeDefinitions } from '../definitions/placement.ts';
import { policyWritesOf } from '../definitions/policy-losses.ts';
import {
  type DefinitionsFile,
  describeOtherContent,
  loadDefinitions,
  refuseMisspelt,
  requireDefinitions,
  unknownNameWarnings,
} from '../definitions/read-definitions.ts';
import {
  describeKeptQueueType,
  findVhost,
  requireUsers,
  vhostToImport,
  withoutLinks,
} from '../definitions/vhost-copy.ts';
import { vhostPartOf } from '../definitions/vhost-export.ts';
import { DataError, NotFound, Unavailable, UsageError } from '../errors.ts';
import { counted } from '../format/prose.ts';
import { nothing, type Result, value } from '../format/result.ts';
import { visible } from '../format/visible.ts';
import { importedPermissionLosses } from '../losses/imported-permissions.ts';
import type { Loss } from '../queues/loss.ts';
import { withQuorumQueueHint } from '../queues/mirroring.ts';
import { EncodingError } from '../text/text-input.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class ImportDefinitions extends BaseCommand<typeof ImportDefinitions> {
  static override readonly section = 'definitions';
  static override summary = 'Imports definitions from a file, or from stdin';
  static override description =
    'Adds objects, and overwrites users, permissions, policies and parameters of the same name. The export of one virtual host creates it if it is missing. If -p names another virtual host than the file does, permissions are imported only with --prune. It stops before the import if a policy would drop messages of existing queues, or if a new shovel or upstream would take messages from elsewhere. From RabbitMQ 4.3.9 and 4.4.2, a changed permission closes the connections of its user to that virtual host. A failed import is not undone, and prunes nothing. --prune spares a queue that has or may have messages or consumers, with its bindings, policies and dead letter targets. It also spares exclusive and auto-delete objects, x-delayed-message exchanges with the queues behind them, and the permissions of your user and of monitoring users. --dry-run shows what would change, and `export_definitions` saves the present state.';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override mayEndLogin = true;
  static override args = { file: optional(text('local file, optionally gzipped; stdin if - or omitted')) };
  static override flags = {
    vhost: rabbitctlOnly(
      option('import only into this virtual host: the export of one virtual host, or its part of a larger file', 'p'),
    ),
    format: oneOf('format of the file', ['json', 'erlang'], 'json', parseFormat),
    'skip-if-unchanged': flag('accepted and ignored, as in the node tool'),
    'omit-links': rabbitctlOnly(flag('omit shovels and federation upstreams, as for a test copy of a virtual host')),
    verify: rabbitctlOnly(
      flag('also fail if the file has no definitions, or if the import has ended the login that checks the result'),
    ),
    prune: rabbitctlOnly(
      flag(
        'with -p: also apply the settings of the virtual host, and remove the policies, permissions, bindings, exchanges and queues that the lists of the file lack; asks first, and implies --verify',
      ),
    ),
    'prune-bindings': rabbitctlOnly(
      flag(
        'after the import, remove each binding that leads to a queue of the file but is not in the file; asks first, and implies --verify',
      ),
    ),
    ...allowMessageLoss,
  };
  static override showsDryRun = true;
  static override examples = [
    'rabbitctl import_definitions backup.json',
    'rabbitctl import_definitions backup.json --dry-run',
    'rabbitctl import_definitions backup.json --prune-bindings --dry-run',
    'rabbitctl import_definitions shop.json -p shop --prune --dry-run',
    'rabbitctl import_definitions shop.json -p shop --prune --yes',
    'zcat backup.json.gz | rabbitctl import_definitions - --verify',
  ];

  override validate(): void {
    const { file } = this.args;
    if (this.flags.prune && this.flags.vhost === undefined)
      throw new UsageError('--prune needs -p', { hint: 'Name the virtual host that the file describes with -p.' });
    if (this.flags.prune && this.flags['prune-bindings'])
      throw new UsageError('--prune cannot be combined with --prune-bindings', { hint: '--prune includes bindings.' });
    if (!isStdin(file) && !existsSync(file)) throw new DataError(`Bad argument: File ${file} does not exist`);
  }

  override banner(): Banner {
    const { file } = this.args;
    return `Importing definitions in ${this.flags.format === 'json' ? 'JSON' : 'Erlang term format'} from ${isStdin(file) ? 'standard input' : `a file at "${file}"`} ...`;
  }

  // The node tool would read a file on the node's machine, and its stdin is closed since 3.12.12.
  override fallback(): Result {
    return { kind: 'passed', start: () => Promise.reject(localFileError()) };
  }

  async run(): Promise<Result> {
    const { cluster, args, flags, outputFormat, signal, version, note } = this.context;
    if ((flags.prune || flags['prune-bindings']) && !flags['dry-run'] && !flags.yes && !this.context.interactive) {
      throw new UsageError(`--prune${flags.prune ? '' : '-bindings'} needs a confirmation, but there is no terminal`, {
        hint: `Add --dry-run to list the ${flags.prune ? 'objects' : 'bindings'}, or --yes to confirm. Nothing was changed.`,
      });
    }
    if (flags['skip-if-unchanged']) {
      const { rabbitmq } = await version();
      if (!hasFeature(rabbitmq, 'skip_if_unchanged'))
        throw new UsageError(`RabbitMQ ${rabbitmq} has no --skip-if-unchanged`);
    }
    const file = isStdin(args.file) ? undefined : args.file;
    const { source, parsed } = await this.open(file);
    const placed = this.place(parsed);
    const pruning = flags['prune-bindings'] ? await import('../definitions/stale-bindings.ts') : undefined;
    if (!(parsed instanceof JsonSyntaxError)) pruning?.requireReadableBindings(parsed);
    // Fetch the version first, so that a failed lookup cannot make a completed import look failed.
    const { rabbitmq } = await version();
    const { api } = cluster;
    const [{ keptType, team }] = await Promise.all([
      this.prepareVhost(parsed, placed, rabbitmq),
      placed && pruning?.requireAllBindings(api, placed.objects),
    ]);
    if (keptType !== undefined) note(`Warning: ${keptType}`);
    await this.context.acceptSideEffects(async () => {
      if (placed) return this.losses(placed, rabbitmq, team?.plan.losses);
      return parsed instanceof TruncatedJson ? [] : unreadPolicies(rabbitmq);
    });
    if (flags['dry-run'] && placed !== undefined) {
      const { dryRunImport } = await import('../definitions/dry-run.ts');
      const preview = dryRunImport(api, placed, {
        signal,
        version: rabbitmq,
        json: outputFormat !== 'text',
        verify: this.isStrict,
        keepsQueueType: keptType !== undefined,
        findStale: team ? async () => team.plan : pruning && (() => pruning.findStaleBindings(api, placed.objects)),
      });
      return (await Promise.all([preview, checkBodyLimit(cluster, source, rabbitmq, note)]))[0];
    }
    await team?.confirm();
    const { objects, vhost } = placed ?? {};
    const typed = {
      file: file ?? 'FILE',
      vhost: flags.vhost,
      format: flags.format,
      omitsLinks: flags['omit-links'],
    };
    const finished = objects && { api, objects, target: vhost, version: rabbitmq, signal, ...typed };
    const syntaxFault = parsed instanceof JsonSyntaxError ? parsed.hint : undefined;
    try {
      await withQuorumQueueHint(importWithoutGrants(api, { source, objects, vhost, warn: note, signal }), version);
    } catch (error) {
      if (error instanceof NotFound && vhost !== undefined) throw noSuchVhost(vhost)();
      throwIfUnread(error, syntaxFault);
      throw finished ? await explainFailedImport(reworded(error), finished) : reworded(error);
    }
    if (finished) await verifyImport(finished, { isStrict: this.isStrict, needsProof: this.verifies }, note);
    else note(`imported, but the result could not be verified: ${syntaxFault?.split('\n')[0]}`);
    if (team) return team.prune();
    if (pruning && objects)
      return (await import('../changes/prune-bindings.ts')).pruneBindings(this.context, api, objects);
    if (outputFormat === 'json' || flags.quiet || flags.silent) return nothing;
    if (flags.verify && objects)
      return value(`Imported the definitions, and verified ${counted(objects.size, 'object')}.`);
    const line = hasFeature(rabbitmq, 'import_names_node_log') ? `${started} ${watchLog}` : started;
    return value(outputFormat === 'erlang' ? `${line}\n` : line);
  }

  /** The node tool succeeds with whatever the server has made of the file. */
  private get isStrict(): boolean {
    return this.verifies || invokedTool() === undefined;
  }

  /** An old binding may go only when the one that replaces it is there. */
  private get verifies(): boolean {
    return this.flags.verify || this.flags.prune || this.flags['prune-bindings'];
  }

  /** For an import into one virtual host: adds its entry to the objects if that must be written, and plans --prune. */
  private async prepareVhost(
    parsed: DefinitionsFile | JsonSyntaxError,
    placed: PlacedDefinitions | undefined,
    version: string,
  ) {
    const { context } = this;
    const { cluster, flags, note } = context;
    if (placed?.vhost === undefined || parsed instanceof JsonSyntaxError) {
      if (flags.prune) throw new UsageError('--prune needs the export of one virtual host');
      return {};
    }
    const { vhost, objects } = placed;
    // A dry run lists the missing users among its other obstacles.
    const [present] = await Promise.all([
      findVhost(cluster.api, vhost),
      flags['dry-run'] || requireUsers(cluster.api, objects),
    ]);
    if (present && !flags.prune) return { keptType: describeKeptQueueType(parsed, present) };
    const entry = vhostToImport(parsed, vhost, present);
    if (entry) objects.add('vhosts', entry);
    if (!present && !flags['dry-run'] && !flags.quiet && !flags.silent)
      note(visible(`Virtual host "${vhost}" does not exist, so the import creates it.`));
    if (!flags.prune) return {};
    const { preparePrune } = await import('../changes/prune.ts');
    const { prunedLosses } = await import('../losses/pruned-losses.ts');
    const target = { vhost, version, file: objects, lists: parsed.lists ?? new Set<string>() };
    const lossesOf = prunedLosses.bind(undefined, context, target);
    return { team: await preparePrune(context, parsed, { ...target, exists: present !== undefined, lossesOf }) };
  }

  private async losses(
    placed: PlacedDefinitions,
    version: string,
    ofPruning: readonly Loss[] = [],
  ): Promise<readonly Loss[]> {
    const { context } = this;
    const found = [
      policyLosses(context, policyWritesOf(placed)),
      importLosses(context.cluster, placed.objects),
      importedPermissionLosses(context, placed.objects, version),
      ofPruning,
    ];
    // Pruning judges the policies of the file again.
    const all = (await Promise.all(found)).flat();
    return [...new Map(all.map((loss) => [`${loss.object}: ${loss.effect}`, loss])).values()];
  }

  /** Reads the file, without what -p and --omit-links leave out. */
  private async open(file: string | undefined): ReturnType<typeof openDefinitions> {
    const { flags, stdin, note } = this.context;
    const opened = await openDefinitions(file, stdin, flags.format);
    // The node tool ignores -p.
    const only = invokedTool() === undefined ? flags.vhost : undefined;
    if (!flags['omit-links'] && only === undefined) return opened;
    const { parsed } = opened;
    if (parsed instanceof JsonSyntaxError) throw deserialiseError(parsed.hint);
    let { source } = opened;
    if (only !== undefined && parsed.content === 'cluster') {
      source = await vhostPartOf(source, only, flags.prune ? teamKinds : vhostKinds);
      const omitted = `users, ${flags.prune ? '' : 'permissions, '}global parameters`;
      if (parsed.vhost !== only) note(visible(`-p leaves out ${omitted} and all virtual hosts but "${only}".`));
    }
    if (flags['omit-links']) source = withoutLinks(source);
    if (source === opened.source) return opened;
    const { objects, content, vhost, settings } = await loadDefinitions(source);
    return { source, parsed: { ...parsed, objects, ...(only !== undefined && { content, vhost, settings }) } };
  }

  /** Like rabbitmqctl, a plain import leaves the judgement of the text to the server. Undefined for invalid JSON. */
  private place(parsed: DefinitionsFile | JsonSyntaxError): PlacedDefinitions | undefined {
    const { flags, note } = this.context;
    const isPlain = !flags['dry-run'] && !this.verifies;
    if (parsed instanceof JsonSyntaxError) {
      if (!isPlain) throw deserialiseError(parsed.hint);
      return undefined;
    }
    if (this.isStrict) refuseMisspelt(parsed);
    for (const line of unknownNameWarnings(parsed)) note(line);
    if (!isPlain) requireDefinitions(parsed);
    else if (parsed.content === 'other') note(`Warning: ${describeOtherContent(parsed)}`);
    if ((flags['dry-run'] || flags.prune) && parsed.malformedList !== undefined) {
      throw new DataError(
        `the import would fail: "${parsed.malformedList}" in ${parsed.name} must be a list of objects`,
        {
          hint: 'Write an empty list as [], and remove items that are not objects.',
          exitCode: 69,
        },
      );
    }
    const omitsPermissions = !flags.prune && isCopy(parsed, flags.vhost);
    const placed = placeDefinitions(parsed, flags.vhost, omitsPermissions ? vhostKinds : teamKinds);
    if (omitsPermissions && permissionKinds.some((kind) => parsed.objects.ofKind(kind).length > 0))
      note(
        visible(
          `The permissions in ${parsed.name} are not imported, because it is not the export of virtual host "${flags.vhost}". Grant access with set_permissions.`,
        ),
      );
    if (
      placed.vhost !== undefined &&
      flags.vhost === undefined &&
      !flags.quiet &&
      !flags.silent &&
      this.context.outputFormat === 'text'
    )
      note(visible(`${parsed.name} is the export of virtual host ${placed.vhost}.`));
    return placed;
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

/** Throws if the server refused the text as a whole, and so imported nothing. */
function throwIfUnread(cause: unknown, syntaxFault: string | undefined): void {
  if (!(cause instanceof DataError)) return;
  if (/^(failed_to_parse_json|not_json)/.test(cause.message)) throw deserialiseError(syntaxFault);
  if (/size limit/i.test(cause.message)) throw tooLargeError(undefined, cause);
}

/** Turns the Erlang terms of a refusal into a sentence, with rabbitmqctl's exit code. */
function reworded(error: unknown): unknown {
  if (!(error instanceof DataError) || error instanceof EncodingError) return error;
  // A cause from outside the API means that reading the file failed.
  if (error.cause !== undefined && !(error.cause instanceof DataError)) return error;
  const { message, hint } = error;
  const [, vhost] = /^no_such_vhost, (.*)$/s.exec(message) ?? [];
  if (vhost !== undefined) return noSuchVhost(vhost)();
  const [term, sentence = ''] = sentences.find(([pattern]) => pattern.test(message)) ?? [];
  return new DataError(term ? message.replace(term, sentence) : message, { exitCode: 69, hint });
}

const sentences: readonly (readonly [RegExp, string])[] = [
  [/^(?:\{no_such_user,\s*<<"(.*)"(?:\/utf8)?>>\}|no_such_user, (.*))$/s, 'user "$1$2" does not exist'],
  [/^\{no_such_user.*/s, 'a permission names a user that does not exist'],
  [/^\{resources_missing.*/s, 'a binding names an exchange or queue that does not exist'],
  [/^\{?not_base64.*/s, 'the password_hash of a user is not Base64'],
  [/^\{?invalid_regexp.*/s, 'a permission has an invalid regular expression'],
  [/^\{?(function_clause|badarg|tags_not_present).*/s, 'the server could not process an object ($1)'],
];
