// The fields of each kind of object in definitions, and what an import does if one is missing or has another type.
// test/hosts/definition-slips/ compares this with real brokers.
import type { Fields } from '../../api/definitions.ts';
import { asRecord } from '../../api/shapes.ts';
import { hasFeature, isInRange } from '../capabilities.ts';
import { boolean, integer, oneOf, text, type ValueRule, type VersionRange } from './accepted-keys.ts';
import { type Broker, type Problems, wrongValue } from './refusal-checks.ts';

/** Finds fields that are missing or have the wrong type. */
export function checkFields(object: Fields, { version }: Broker, kind: string): Problems {
  const problems: Problems[number][] = [];
  for (const [name, { value: rule, optional, stores }] of fieldsByKind.get(kind) ?? []) {
    const value = name.startsWith('metadata.') ? asRecord(object.metadata)[name.slice(9)] : object[name];
    const problem =
      value === undefined
        ? optional !== true && !(optional && isInRange(version, optional)) && `the field ${name} is missing`
        : wrongValue(name, value, rule);
    if (problem === false) continue;
    const uncertain = `${problem}, but the server may store a broken object instead of refusing it`;
    problems.push(stores?.(value, version, object) ? { uncertain } : problem);
  }
  return problems;
}

interface Field {
  readonly value?: ValueRule;
  /** True, or the versions that have a default for the field. */
  readonly optional?: true | VersionRange;
  /** Whether the server may overlook this slip. */
  readonly stores?: (value: unknown, version: string, object: Fields) => boolean;
}

const isObject = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Number);
const isEmptyList = (value: unknown): boolean => Array.isArray(value) && value.length === 0;
/** The server reads these as Erlang atoms, which pass for a text in many places. */
const isAtom = (value: unknown): boolean => value === undefined || value === null || typeof value === 'boolean';
/** Older versions take any value for a name. */
const passesAsName = (value: unknown, version: string) => isAtom(value) || isInRange(version, { until: '3.13.0' });
const always = () => true;

const object: ValueRule = { accepts: isObject, expected: 'an object' };
/** Old versions export an empty table as a list. */
const table: ValueRule = {
  accepts: (value) => isEmptyList(value) || (isObject(value) && !Object.values(value as Fields).includes(null)),
  expected: 'an object without null values',
};
const tags: ValueRule = {
  accepts: (value) => (Array.isArray(value) ? value : [value]).every(text.accepts),
  expected: 'a string or a list of strings',
};

const texts = (...names: readonly string[]) => Object.fromEntries(names.map((name) => [name, { value: text }]));
const vhostTags: Field = {
  value: { ...tags, accepts: (value) => value === null || tags.accepts(value) },
  optional: true,
};
const uncheckedSwitch: Field = { value: boolean, optional: true, stores: always };
const topicPattern: Field = { value: text, stores: Array.isArray };
const declaredArguments: Field = { value: table, optional: { since: '3.8.10' } };

const fields: Readonly<Record<string, Readonly<Record<string, Field>>>> = {
  users: {
    ...texts('name'),
    password: { value: text, optional: true },
    password_hash: { value: text, optional: true },
    hashing_algorithm: {
      value: { ...text, accepts: (value) => value === null || text.accepts(value) },
      optional: true,
      stores: isAtom,
    },
    tags: { value: tags, optional: true },
  },
  vhosts: {
    ...texts('name'),
    tags: vhostTags,
    metadata: { value: object, optional: true, stores: (_, version) => isInRange(version, { since: '4.2.6' }) },
    // The tags beside the metadata come first.
    'metadata.tags': { ...vhostTags, stores: (_value, _version, vhost) => vhost.tags !== undefined },
  },
  permissions: texts('vhost', 'user', 'configure', 'write', 'read'),
  topic_permissions: {
    ...texts('vhost', 'user'),
    exchange: { value: text, stores: (_, version) => !topicPermissionNeedsExchange(version) },
    write: topicPattern,
    read: topicPattern,
  },
  parameters: {
    ...texts('vhost', 'component'),
    name: {
      value: text,
      stores: (value, version, { component }) => passesAsName(value, version) && component !== 'vhost-limits',
    },
  },
  global_parameters: { name: { value: text, stores: isAtom }, value: { stores: always } },
  policies: {
    ...texts('vhost'),
    name: { value: text, stores: (value, version) => value !== undefined && passesAsName(value, version) },
  },
  exchanges: {
    ...texts('vhost'),
    name: { value: text, stores: passesAsName },
    type: { value: text, stores: Array.isArray },
    // Mnesia refuses another value, and Khepri stores it.
    durable: {
      value: boolean,
      optional: { since: '4.2.2' },
      stores: (value, version) => value !== undefined && isInRange(version, { since: '4.2.0' }),
    },
    auto_delete: uncheckedSwitch,
    internal: uncheckedSwitch,
    arguments: { value: table, optional: true },
  },
  queues: {
    ...texts('vhost', 'name'),
    durable: { value: boolean, optional: { since: '3.11.0' } },
    auto_delete: { value: boolean, optional: { since: '3.11.0' } },
    arguments: declaredArguments,
  },
  bindings: {
    ...texts('vhost', 'source', 'destination'),
    destination_type: { value: oneOf('queue', 'exchange') },
    routing_key: {
      value: text,
      stores: (value, version, binding) =>
        isTopicBinding(binding)
          ? isAtom(value) && isInRange(version, { since: '4.2.0', until: '4.3.0' })
          : isAtom(value) || isInRange(version, { until: '4.2.0' }),
    },
    arguments: declaredArguments,
  },
};

const fieldsByKind = new Map(Object.entries(fields).map(([kind, own]) => [kind, Object.entries(own)]));

export const topicPermissionNeedsExchange = (version: string): boolean => isInRange(version, { since: '4.3.2' });

export const isTopicBinding = ({ source, source_type: type }: Fields): boolean =>
  type === 'topic' || source === 'amq.topic';

/** Checks the limits of a user. */
export const checkUserLimits = ({ limits }: Fields): Problems =>
  limits === undefined ? [] : checkKeys('limits', limits, { 'max-connections': integer, 'max-channels': integer });

/** Checks the values of the parameters that need no plugin. Some node tools export them as lists of pairs. */
export function checkParameter({ component, name, value }: Fields, { version }: Broker): Problems {
  if (component === 'vhost-limits') {
    const rules = { 'max-connections': integer, 'max-queues': integer };
    return [
      typeof name === 'string' && name !== 'limits' && 'the name must be limits',
      ...(Array.isArray(value) ? [] : checkKeys('value', value, rules)),
    ];
  }
  // For older versions, rabbitctl sets operator policies one by one, with defaults.
  if (component !== 'operator_policy' || !hasFeature(version, 'import_of_operator_policies')) return [];
  if (Array.isArray(value) && value.length > 0) return [];
  const rules = { pattern: undefined, definition: undefined, priority: undefined, 'apply-to': undefined };
  return [...checkKeys('value', value, rules), asRecord(value).priority === undefined && 'priority is missing'];
}

function checkKeys(field: string, value: unknown, rules: Readonly<Record<string, ValueRule | undefined>>): Problems {
  if (!isObject(value)) return [`${field} must be an object`];
  return Object.entries(value as Fields).map(([key, given]) =>
    Object.hasOwn(rules, key)
      ? wrongValue(key, given, rules[key])
      : `${key} is not one of the keys ${Object.keys(rules).join(', ')}`,
  );
}
