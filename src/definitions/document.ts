// The kinds of objects in a parsed export of a cluster, and how to read and change them.
import type { Fields, ObjectKind } from '../api/definitions.ts';
import type { Policy, PolicyKind } from '../api/policies.ts';
import { asRecord } from '../api/shapes.ts';

/** Returns the objects of one kind, or none if the document has no such list. */
export function listOf(document: Fields, kind: ObjectKind): readonly Fields[] {
  const list = document[kind];
  return Array.isArray(list) ? list.map(asRecord) : [];
}

export const isOperatorPolicy = ({ component }: Fields): boolean => component === 'operator_policy';

/** Definitions hold an operator policy as a parameter. Some node tools write its objects as lists of pairs. */
export function operatorPolicyOf({ vhost, name, value }: Fields): Policy {
  const asObject = (given: unknown): Fields =>
    Array.isArray(given) && given.every(Array.isArray) ? Object.fromEntries(given) : asRecord(given);
  const fields = asObject(value);
  return { ...fields, vhost: String(vhost), name: String(name), definition: asObject(fields.definition) };
}

export const policiesOf = (document: Fields, kind: PolicyKind): readonly Policy[] =>
  kind === 'policies'
    ? listOf(document, 'policies')
    : listOf(document, 'parameters').filter(isOperatorPolicy).map(operatorPolicyOf);

/** Returns the document with other policies and operator policies. */
export function changePolicies(
  document: Fields,
  change: (policies: readonly Policy[], kind: PolicyKind) => readonly Policy[],
): Fields {
  const changed = (kind: PolicyKind) => change(policiesOf(document, kind), kind);
  return {
    ...document,
    policies: changed('policies'),
    parameters: [
      ...listOf(document, 'parameters').filter((parameter) => !isOperatorPolicy(parameter)),
      ...changed('operator-policies').map(({ vhost, name, ...value }) => ({
        vhost,
        component: 'operator_policy',
        name,
        value,
      })),
    ],
  };
}

export const withoutKeys = (fields: unknown, keys: RegExp): Fields =>
  Object.fromEntries(Object.entries(asRecord(fields)).filter(([key]) => !keys.test(key)));

export const hasKeys = ({ definition = {} }: Policy): boolean => Object.keys(definition).length > 0;

/** The kinds that the server exports and imports for one virtual host. */
export const vhostKinds: readonly ObjectKind[] = ['parameters', 'policies', 'exchanges', 'queues', 'bindings'];

export const permissionKinds: readonly ObjectKind[] = ['permissions', 'topic_permissions'];

/** The kinds in rabbitctl's export of one virtual host. */
export const teamKinds: readonly ObjectKind[] = [...permissionKinds, ...vhostKinds];

/** How objects of one kind are identified and compared. */
export interface ObjectKindSpec {
  /** Singular name for messages. */
  readonly noun: string;
  /** The identifying fields. For objects in a virtual host, `vhost` comes first, then the name. */
  readonly key: readonly string[];
  /** Returns the other fields, with defaults for those that a version omits. */
  readonly fields: (object: Fields) => Fields;
  /** An import never changes an existing object of this kind. */
  readonly kept?: true;
}

export const kindSpecs: Readonly<Record<ObjectKind, ObjectKindSpec>> = {
  users: {
    noun: 'user',
    key: ['name'],
    fields: ({ password_hash = '', password, hashing_algorithm, tags = '', limits = {} }) => ({
      ...(password === undefined
        ? { password_hash, hashing_algorithm: algorithmOrDefault(hashing_algorithm) }
        : { password }),
      tags: normaliseTags(tags),
      limits,
    }),
  },
  vhosts: {
    noun: 'virtual host',
    key: ['name'],
    // Up to 3.8 a virtual host has only a name; later versions export its metadata twice.
    fields: (vhost) => {
      const { description, tags, default_queue_type } = { ...asRecord(vhost.metadata), ...omitNullish(vhost) };
      const type = default_queue_type === 'undefined' ? undefined : default_queue_type;
      const customDescription = description === 'Default virtual host' ? '' : (description ?? '');
      return { description: customDescription, tags: normaliseTags(tags ?? ''), default_queue_type: type ?? 'classic' };
    },
  },
  permissions: { noun: 'permission', key: ['vhost', 'user'], fields: pickFields('configure', 'write', 'read') },
  topic_permissions: {
    noun: 'topic permission',
    key: ['vhost', 'user', 'exchange'],
    fields: pickFields('write', 'read'),
  },
  parameters: { noun: 'parameter', key: ['vhost', 'component', 'name'], fields: pickFields('value') },
  global_parameters: { noun: 'global parameter', key: ['name'], fields: pickFields('value') },
  policies: {
    noun: 'policy',
    key: ['vhost', 'name'],
    fields: (policy) => ({
      pattern: policy.pattern,
      definition: policy.definition ?? {},
      priority: policy.priority ?? 0,
      'apply-to': policy['apply-to'] ?? 'all',
    }),
  },
  exchanges: {
    noun: 'exchange',
    key: ['vhost', 'name'],
    kept: true,
    fields: ({ type, durable = true, auto_delete = false, internal = false, arguments: args = {} }) => ({
      type,
      durable,
      auto_delete,
      internal,
      arguments: args,
    }),
  },
  queues: {
    noun: 'queue',
    key: ['vhost', 'name'],
    kept: true,
    // The type is an argument, a separate field, or absent for a classic queue.
    fields: ({ type, durable = true, auto_delete = false, arguments: args = {} }) => {
      const { 'x-queue-type': declaredType, ...rest } = asRecord(args);
      return { durable, auto_delete, type: declaredType ?? type, arguments: rest };
    },
  },
  bindings: {
    noun: 'binding',
    key: ['vhost', 'source', 'destination_type', 'destination', 'routing_key', 'arguments'],
    kept: true,
    fields: () => ({}),
  },
};

function pickFields(...names: readonly string[]): ObjectKindSpec['fields'] {
  return (object) => Object.fromEntries(names.map((name) => [name, object[name]]));
}

const algorithmOrDefault = (name: unknown): unknown => name ?? 'rabbit_password_hashing_sha256';

/** Normalises tags (`a,b` in old versions, a list in new ones) to a sorted list. */
function normaliseTags(tags: unknown): readonly string[] {
  const list = Array.isArray(tags) ? tags.map(String) : String(tags).split(',');
  return list
    .map((tag) => tag.trim())
    .filter((tag) => tag !== '')
    .toSorted();
}

const omitNullish = (object: Fields): Fields =>
  Object.fromEntries(Object.entries(object).filter(([, field]) => field !== undefined && field !== null));
