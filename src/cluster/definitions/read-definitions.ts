import { exportDefinitions } from '../../api/definitions.js';
import { parseJson, printJson } from '../../api/json.js';
import type { ManagementApi, RequestOptions } from '../../api/management-api.js';
import { asRecord } from '../../api/shapes.js';
import { DataError } from '../../errors.js';
import { kindSpecs, type ObjectKind, objectKinds } from './object-kinds.js';

/** An object in definitions, uniquely identified by `id`. */
export interface DefinedObject {
  readonly kind: ObjectKind;
  readonly id: string;
  /** Undefined if the object is global or names no virtual host. */
  readonly vhost?: string;
  /** `orders`, `shop.orders → queue orders (key new)`. */
  readonly name: string;
  /** The fields to compare, with defaults for those that a version omits. */
  readonly fields: Readonly<Record<string, unknown>>;
  /** The names of all fields explicitly present in the input. */
  readonly written: ReadonlySet<string>;
}

export type DefinedObjects = ReadonlyMap<string, DefinedObject>;

export interface ReadDefinitionsOptions {
  /** Global parameters to exclude from the definitions. */
  readonly without?: ReadonlySet<string>;
}

/**
 * Parses exported definitions of any version. Omits cluster-specific data: the version, internal parameters and those
 * in `without`. Throws DataError for invalid definitions.
 */
export function readDefinitions(
  text: string,
  name: string,
  { without = new Set() }: ReadDefinitionsOptions = {},
): DefinedObjects {
  const root = parseRoot(text, name);
  const objects = new Map<string, DefinedObject>();
  const types = new Map<string, string>();
  for (const kind of objectKinds) {
    for (const item of listForKind(root, kind, name)) {
      const object = toDefinedObject(kind, item, types);
      if (kind === 'vhosts') types.set(object.name, String(object.fields.default_queue_type));
      if (kind === 'global_parameters' && (without.has(object.name) || /^(imported_|internal_)/.test(object.name)))
        continue;
      objects.set(object.id, object);
    }
  }
  return objects;
}

function parseRoot(text: string, name: string): Readonly<Record<string, unknown>> {
  try {
    const root = parseJson(text);
    if (typeof root === 'object' && root !== null && !Array.isArray(root)) return asRecord(root);
  } catch (cause) {
    throw new DataError(`${name} is not valid JSON: ${(cause as Error).message}`, { cause });
  }
  throw new DataError(`${name} has no valid definitions: expected a JSON object`);
}

function listForKind(root: Readonly<Record<string, unknown>>, kind: ObjectKind, name: string): readonly object[] {
  const list = root[kind] ?? [];
  if (Array.isArray(list)) return list.filter((item) => typeof item === 'object' && item !== null);
  throw new DataError(`${name} has no valid definitions: "${kind}" must be a list`);
}

function toDefinedObject(kind: ObjectKind, item: object, types: ReadonlyMap<string, string>): DefinedObject {
  const record = asRecord(item);
  const { key, fields } = kindSpecs[kind];
  const { vhost } = record;
  const compared = fields(record);
  return {
    kind,
    id: `${kind} ${canonicalJson(key.map((field) => record[field] ?? (field === 'arguments' ? {} : '')))}`,
    ...(typeof vhost === 'string' && { vhost }),
    name: displayName(kind, record),
    written: new Set([...Object.keys(record), ...Object.keys(asRecord(record.metadata)), ...writtenType(record)]),
    // A queue without a type has its virtual host's default type.
    fields:
      kind === 'queues' ? { ...compared, type: compared.type ?? types.get(String(vhost)) ?? 'classic' } : compared,
  };
}

/** A queue's type may be given in its arguments. */
const writtenType = (record: Readonly<Record<string, unknown>>): readonly string[] =>
  asRecord(record.arguments)['x-queue-type'] === undefined ? [] : ['type'];

function displayName(kind: ObjectKind, record: Readonly<Record<string, unknown>>): string {
  const text = (field: string) => String(record[field] ?? '');
  if (kind === 'permissions') return text('user');
  if (kind === 'topic_permissions') return `${text('user')} on ${text('exchange')}`;
  if (kind === 'parameters') return `${text('component')} ${text('name')}`;
  if (kind !== 'bindings') return text('name');
  const args = asRecord(record.arguments);
  const suffix = Object.keys(args).length === 0 ? '' : `, ${canonicalJson(args)}`;
  return `${text('source')} → ${text('destination_type')} ${text('destination')} (key ${text('routing_key')}${suffix})`;
}

/** Returns canonical JSON for comparison: keys are sorted, list order is kept. */
export function canonicalJson(value: unknown): string {
  return printJson(sortKeys(value));
}

function sortKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sortKeys);
  if (typeof value !== 'object' || value === null || Object.getPrototypeOf(value) !== Object.prototype) return value;
  const entries = Object.entries(value).toSorted(([one], [other]) => (one < other ? -1 : 1));
  return Object.fromEntries(entries.map(([key, member]) => [key, sortKeys(member)]));
}

/** Fetches a cluster's current definitions. Propagates export errors. */
export async function fetchDefinitions(
  api: ManagementApi,
  name: string,
  options: Pick<RequestOptions, 'signal' | 'deadline'> = {},
  readOptions: ReadDefinitionsOptions = {},
): Promise<DefinedObjects> {
  return readDefinitions(await collectText(exportDefinitions(api, undefined, options)), name, readOptions);
}

/** Concatenates all chunks into a string. */
export async function collectText(chunks: AsyncIterable<Uint8Array>): Promise<string> {
  const received: Uint8Array[] = [];
  for await (const chunk of chunks) received.push(chunk);
  return Buffer.concat(received).toString();
}
