import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { exportDefinitions, type Fields, type ObjectKind, objectKinds } from '../api/definitions.ts';
import { parseJson } from '../api/json.ts';
import type { ManagementApi, RequestOptions } from '../api/management-api.ts';
import { asRecord } from '../api/shapes.ts';
import { CliError, DataError } from '../errors.ts';
import { visible } from '../format/visible.ts';
import { fileError, readingFile } from '../system/file-error.ts';
import { decodeChunks } from '../text/text-input.ts';
import { DefinedObjects } from './defined-objects.ts';
import { kindSpecs, permissionKinds, vhostKinds } from './document.ts';
import { JsonScanner, JsonSyntaxError } from './json-scanner.ts';
import { describeUnknownNames, type UnknownName, UnknownNames } from './unknown-names.ts';

export interface DefinitionsFile {
  readonly name: string;
  readonly objects: DefinedObjects;
  /** Definitions of a cluster or of one virtual host, another JSON object, or JSON that is not an object. */
  readonly content: 'cluster' | 'vhost' | 'other' | 'no-object';
  /** The virtual host of all objects, if the file names exactly one and has nothing outside it. */
  readonly vhost?: string | undefined;
  /** The settings in the export of one virtual host, as the fields of an object in the list `vhosts`. */
  readonly settings?: Fields | undefined;
  /** The reason, if the file is an error response of the HTTP API. */
  readonly savedError?: string | undefined;
  /** A list that is null or has an item that is no object. It can be compared, but an import fails. */
  readonly malformedList?: ObjectKind | undefined;
  /** The lists that the file has, even if they are empty. */
  readonly lists?: ReadonlySet<string>;
  readonly unknownNames?: readonly UnknownName[];
}

export interface ReadDefinitionsOptions {
  /** Global parameters to exclude from the definitions. */
  readonly without?: ReadonlySet<string>;
  readonly signal?: AbortSignal;
}

/**
 * Reads definitions of any version and recognises their content. Omits cluster-specific data: the version, internal
 * parameters and those in `without`. Throws JsonSyntaxError, DataError and the errors of the source.
 */
export async function loadDefinitions(
  { name, chunks }: DefinitionsSource,
  options: ReadDefinitionsOptions = {},
): Promise<DefinitionsFile> {
  const reader = new DefinitionsReader(name, options);
  for await (const text of decodeChunks(chunks(), { name })) {
    options.signal?.throwIfAborted();
    reader.scanner.write(text);
  }
  return reader.finish();
}

/** Like `loadDefinitions`, for a text. */
export function parseDefinitions(text: string, name: string, options: ReadDefinitionsOptions = {}): DefinitionsFile {
  const reader = new DefinitionsReader(name, options);
  reader.scanner.write(text);
  return reader.finish();
}

/** Fetches a cluster's current definitions. Propagates export errors. */
export async function fetchDefinitions(
  api: ManagementApi,
  name: string,
  options: Pick<RequestOptions, 'signal' | 'deadline'> = {},
  readOptions: ReadDefinitionsOptions = {},
): Promise<DefinedObjects> {
  const reader = new DefinitionsReader(name, readOptions);
  // Clients can create names that are not UTF-8. They must not make the whole cluster unreadable.
  const decoder = new TextDecoder();
  for await (const chunk of exportDefinitions(api, undefined, options))
    reader.scanner.write(decoder.decode(chunk, { stream: true }));
  return reader.finish().objects;
}

/** Returns the file if it holds definitions. Throws DataError otherwise. */
export function requireDefinitions(file: DefinitionsFile): DefinitionsFile {
  if (file.content === 'cluster' || file.content === 'vhost') return file;
  throw new DataError(describeOtherContent(file), { hint: 'Check the path, or export the definitions again.' });
}

/** Returns a warning for each list or field that the server would ignore. */
export function unknownNameWarnings({ name, content, unknownNames = [] }: DefinitionsFile): readonly string[] {
  // Other JSON has nothing but unknown names.
  const shown = unknownNames.filter(({ place, meant }) => content !== 'other' || (place === 'list' && meant));
  return describeUnknownNames(name, shown).map((line) => `Warning: ${line}`);
}

/** Throws DataError if a list, or a field of an object, is nearly a known one. The server would skip it and succeed. */
export function refuseMisspelt({ name, unknownNames = [] }: DefinitionsFile): void {
  const misspelt = unknownNames.filter(({ place, meant }) => meant && (place !== 'field' || isKind(meant)));
  if (misspelt.length > 0)
    throw new DataError(describeUnknownNames(name, misspelt).join('\n'), {
      hint: 'Correct the name, or remove it from the file. Nothing was changed.',
    });
}

/** Says what a file holds instead of definitions. */
export function describeOtherContent({ name, content, savedError }: DefinitionsFile): string {
  const start = `${name} has no valid definitions`;
  if (content === 'no-object') return `${start}: expected a JSON object`;
  if (savedError !== undefined) return `${start}: it is an error response of the HTTP API (${savedError})`;
  return `${start}: it has no list of users, vhosts, queues or other objects`;
}

const headerKeys = [
  'rabbitmq_definition_format',
  'original_vhost_name',
  'default_queue_type',
  'metadata',
  'error',
  'reason',
];
const isKind = (key: string): key is ObjectKind => (objectKinds as readonly string[]).includes(key);

class DefinitionsReader {
  readonly scanner: JsonScanner;
  readonly #objects = new DefinedObjects();
  readonly #header: Record<string, unknown> = {};
  readonly #lists = new Set<string>();
  readonly #unknown = new UnknownNames();
  /** The virtual hosts that objects name. Two are enough to know that there are several. */
  readonly #vhosts = new Set<string>();
  #malformedList: ObjectKind | undefined;
  #hasGlobalObject = false;
  #hasPlacedTopology = false;
  #hasUnplacedObject = false;

  private readonly name: string;
  private readonly options: ReadDefinitionsOptions;

  constructor(name: string, options: ReadDefinitionsOptions) {
    this.name = name;
    this.options = options;
    this.scanner = new JsonScanner(name, this);
  }

  member(key: string, isList: boolean): boolean {
    if (!isKind(key)) {
      this.#unknown.addMember(key, isList);
      return !isList && headerKeys.includes(key);
    }
    if (this.#lists.has(key)) {
      throw new JsonSyntaxError(`${this.name} is ambiguous`, {
        hint: `${this.name} has the list "${key}" twice, and the server reads only one. Merge the two lists.`,
      });
    }
    if (isList) this.#lists.add(key);
    return true;
  }

  value(key: string, json: string): void {
    if (!isKind(key)) this.#header[key] = parseJson(json);
    else if (!this.#lists.has(key) && json !== 'null')
      throw new DataError(`${this.name} has no valid definitions: "${key}" must be a list`);
    else if (json.startsWith('{')) this.#add(key, json);
    else this.#malformedList ??= key;
  }

  #add(kind: ObjectKind, json: string): void {
    const record = asRecord(parseJson(json));
    this.#unknown.addObject(kind, record);
    const isOfVhost = vhostKinds.includes(kind) || (permissionKinds.includes(kind) && !('vhost' in record));
    if (!isOfVhost) this.#hasGlobalObject = true;
    else if (typeof record.vhost !== 'string') this.#hasUnplacedObject = true;
    else {
      if (this.#vhosts.size < 2) this.#vhosts.add(record.vhost);
      // In the export of one virtual host, 3.x names it in policies and parameters only.
      if (kind !== 'policies' && kind !== 'parameters') this.#hasPlacedTopology = true;
    }
    const name = kind === 'global_parameters' ? String(record.name) : '';
    if (!this.options.without?.has(name) && !/^(imported_|internal_)/.test(name)) this.#objects.add(kind, record);
  }

  finish(): DefinitionsFile {
    this.scanner.write('', true);
    const common = {
      name: this.name,
      objects: this.#objects,
      malformedList: this.#malformedList,
      lists: this.#lists,
      unknownNames: this.#unknown.all,
    };
    const { original_vhost_name: original, rabbitmq_definition_format: format, error, reason } = this.#header;
    if (!this.scanner.isObject) return { ...common, content: 'no-object' };
    if (this.#lists.size === 0) {
      const savedError = typeof error === 'string' ? visible(String(reason ?? error).slice(0, 100)) : undefined;
      return { ...common, content: 'other', savedError };
    }
    if (this.#hasGlobalObject || this.#vhosts.size > 1) return { ...common, content: 'cluster' };
    const [named] = this.#vhosts;
    const isOfOneVhost = this.#hasUnplacedObject || (format === 'single_virtual_host' && named === undefined);
    if (this.#hasPlacedTopology || !isOfOneVhost) return { ...common, content: 'cluster', vhost: named };
    this.#objects.queueTypes.set(undefined, String(kindSpecs.vhosts.fields(this.#header).default_queue_type));
    const { metadata, default_queue_type } = this.#header;
    const settings = (metadata ?? default_queue_type) === undefined ? undefined : { metadata, default_queue_type };
    return { ...common, content: 'vhost', settings, vhost: typeof original === 'string' ? original : named };
  }
}

type Chunks = AsyncIterable<Uint8Array>;

/** Definitions that can be read repeatedly: to check them, to send them, and to send them again with a new token. */
export interface DefinitionsSource {
  readonly name: string;
  /** Each call starts at the beginning. The bytes are decompressed, but still in the encoding of the input. */
  readonly chunks: () => Chunks;
}

/** Opens a file, which may be gzipped. Opening and reading throw FileError and DataError. */
export async function fileSource(file: string): Promise<DefinitionsSource> {
  const status = await readingFile(file, () => stat(file));
  const read = async function* () {
    try {
      yield* createReadStream(file) as Chunks;
    } catch (cause) {
      throw fileError(cause, file, 'read');
    }
  };
  if (!status.isFile()) return streamSource(file, read());
  refuseOversize(file, status.size);
  return measuredSource(file, read);
}

/** Like `fileSource`, for input that can be read only once, such as a pipe. Keeps in memory what has been read. */
export function streamSource(name: string, stream: Chunks): DefinitionsSource {
  const input = stream[Symbol.asyncIterator]();
  const reads: Promise<IteratorResult<Uint8Array>>[] = [];
  const replay = async function* () {
    for (let position = 0; ; position++) {
      const read = reads[position] ?? input.next();
      reads[position] = read;
      const { done, value } = await read;
      if (done) return;
      yield value;
    }
  };
  return measuredSource(name, replay);
}

/**
 * Measures gzipped input before its first byte is used, which is far cheaper than parsing it. The size that gzip stores
 * is no proof: it wraps at 4 GB, and covers only the last of several members.
 */
function measuredSource(name: string, read: () => AsyncGenerator<Uint8Array, void>): DefinitionsSource {
  let isMeasured = false;
  const measure = async () => {
    if (!isMeasured) for await (const _ of decompressed(name, read(), { chunkSize: 1024 ** 2 }));
    isMeasured = true;
  };
  return { name, chunks: () => decompressed(name, read(), { before: measure }) };
}

export const textSource = (name: string, text: string): DefinitionsSource =>
  streamSource(name, Readable.from([Buffer.from(text)]));

/** Reads the whole source into memory. */
export async function collectBytes({ chunks }: DefinitionsSource): Promise<Buffer> {
  return Buffer.concat(await Array.fromAsync(chunks()));
}

interface GzipOptions {
  readonly chunkSize?: number;
  before?(): Promise<void>;
}

async function* decompressed(
  name: string,
  raw: AsyncGenerator<Uint8Array, void>,
  { chunkSize = 65_536, before }: GzipOptions,
): AsyncGenerator<Uint8Array, void> {
  let head = Buffer.alloc(0);
  while (head.length < 2) {
    const { done, value } = await raw.next();
    if (done) break;
    head = Buffer.concat([head, value]);
  }
  const whole = (async function* () {
    if (head.length > 0) yield head;
    yield* raw;
  })();
  const isGzip = head[0] === 0x1f && head[1] === 0x8b;
  let bytes = 0;
  if (isGzip)
    await before?.().catch(async (error: unknown) => {
      await raw.return();
      throw error;
    });
  try {
    for await (const chunk of isGzip
      ? (pipeline(Readable.from(whole), createGunzip({ chunkSize }), () => {}) as Chunks)
      : whole) {
      bytes += chunk.length;
      refuseOversize(name, bytes);
      yield chunk;
    }
  } catch (cause) {
    if (!isGzip || cause instanceof CliError) throw cause;
    throw new DataError(`${name} is not a valid gzip file: ${(cause as Error).message}`, { cause });
  } finally {
    if (!isGzip) await raw.return();
  }
}

/** Throws DataError if definitions of this size are past the limit. */
export function refuseOversize(name: string, bytes: number): void {
  if (bytes <= 1024 ** 3) return;
  throw new DataError(`${name} is larger than 1 GB, the limit for definitions`, {
    hint: 'Check the path, or split the definitions by virtual host.',
  });
}
