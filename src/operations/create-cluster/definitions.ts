import { JsonFloat, parseJson, printJson } from '../../api/json.js';
import { asRecord } from '../../api/shapes.js';
import { vhostKinds } from '../../cluster/definitions/document.js';
import { belongsToLink } from '../../cluster/definitions/link-exchanges.js';
import { placeDefinitions } from '../../cluster/definitions/placement.js';
import {
  collectBytes,
  fileSource,
  parseDefinitions,
  requireDefinitions,
} from '../../cluster/definitions/read-definitions.js';
import { decodeText } from '../../text-input.js';
import { withoutLock } from '../steps/before-nodes.js';

type Definitions = Readonly<Record<string, unknown>>;

/** Reads a local definitions file, optionally gzipped, and drops any run lock in it. Throws DataError, FileError. */
export async function readDefinitions(file: string): Promise<Definitions> {
  const source = await fileSource(file);
  const text = decodeText(await collectBytes(source), source);
  // A template may write {} for a cluster without definitions.
  if (/^\s*\{\s*\}\s*$/.test(text)) return {};
  const { vhost } = placeDefinitions(requireDefinitions(parseDefinitions(text, file)));
  const definitions = asRecord(parseJson(withoutLock(text), true));
  if (vhost === undefined) return definitions;
  // A new cluster does not have the virtual host of such an export yet.
  const lists = vhostKinds.map((kind) => [kind, rowsOf(definitions, kind).map((object) => ({ ...object, vhost }))]);
  return { vhosts: [{ name: vhost, metadata: definitions.metadata }], ...Object.fromEntries(lists) };
}

/** The fields that identify an object of each kind. */
const identityFields: Readonly<Record<string, readonly string[]>> = {
  vhosts: ['name'],
  users: ['name'],
  permissions: ['user', 'vhost'],
  topic_permissions: ['user', 'vhost', 'exchange'],
  parameters: ['component', 'name', 'vhost'],
  global_parameters: ['name'],
  policies: ['name', 'vhost'],
  exchanges: ['name', 'vhost'],
  queues: ['name', 'vhost'],
  bindings: ['source', 'vhost', 'destination', 'destination_type', 'routing_key', 'arguments'],
};

/** The fields to compare. The others vary only in how versions write them. */
const comparedFields: Readonly<Record<string, readonly string[]>> = {
  users: ['password_hash'],
  permissions: ['configure', 'write', 'read'],
  parameters: ['value'],
  policies: ['pattern', 'definition', 'priority', 'apply-to'],
  exchanges: ['type', 'durable', 'auto_delete', 'internal', 'arguments'],
  queues: ['durable', 'auto_delete', 'arguments'],
};

/** Parameters that belong to this cluster, regardless of an imported file. */
const clusterLocalParameters: ReadonlySet<unknown> = new Set(['cluster_name', 'internal_cluster_id', 'cluster_tags']);

/**
 * Returns a line for each object of `wanted` that is missing or different in `actual`. On import, the server skips an
 * existing queue even if it differs.
 */
export function findMissingDefinitions(wanted: Definitions, actual: Definitions): readonly string[] {
  return Object.entries(identityFields).flatMap(([section, key]) => {
    const identity = (object: Definitions) => printJson(key.map((name) => withSortedKeys(object[name])));
    const known = new Map(rowsOf(actual, section).map((object) => [identity(object), object]));
    return rowsOf(wanted, section).flatMap((object) => {
      if (section === 'global_parameters' && clusterLocalParameters.has(object.name)) return [];
      if (belongsToLink(section, object)) return [];
      const existing = known.get(identity(object));
      const nameParts = key.map((name) => object[name]).filter((word) => typeof word === 'string');
      if (existing === undefined) return [`${section}: ${nameParts.join(' ')}`];
      const differs = (comparedFields[section] ?? []).filter(
        (field) => object[field] !== undefined && !isSubset(object[field], existing[field]),
      );
      return differs.length === 0 ? [] : [`${section}: ${nameParts.join(' ')} (${differs.join(', ')})`];
    });
  });
}

/** Compares as a subset because the server adds fields, such as the queue type since 4.0. */
function isSubset(wanted: unknown, actual: unknown): boolean {
  if (isNumber(wanted) && isNumber(actual)) return Number(wanted) === Number(actual);
  if (Array.isArray(wanted)) {
    return (
      Array.isArray(actual) && wanted.length === actual.length && wanted.every((item, at) => isSubset(item, actual[at]))
    );
  }
  if (typeof wanted !== 'object' || wanted === null) return wanted === actual;
  const existing = asRecord(actual);
  return Object.entries(wanted).every(([key, value]) => isSubset(value, existing[key]));
}

const isNumber = (value: unknown): value is number | JsonFloat =>
  typeof value === 'number' || value instanceof JsonFloat;

/** Sorts keys so that their order does not affect comparison. */
const withSortedKeys = (value: unknown): unknown =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof JsonFloat)
    ? Object.fromEntries(Object.entries(value).toSorted())
    : value;

const rowsOf = (definitions: Definitions, section: string): readonly Definitions[] => {
  const rows = definitions[section];
  return Array.isArray(rows) ? rows.map(asRecord) : [];
};

/** True if importing the definitions would change this user's password. */
export function changesPassword(wanted: Definitions, user: string, hash: string | undefined): boolean {
  const entry = rowsOf(wanted, 'users').find(({ name }) => name === user);
  return entry !== undefined && entry.password_hash !== hash;
}
