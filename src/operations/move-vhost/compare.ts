// Finds what the target needs to have the definitions of the source, and what it cannot get.

import type { Fields } from '../../api/definitions.ts';
import type { Policy, PolicyKind } from '../../api/policies.ts';
import { type Binding, hasVoidValue } from '../../api/topology.ts';
import { tagsOf } from '../../api/users.ts';
import { canonicalJson } from '../../definitions/defined-objects.ts';
import { hasKeys, kindSpecs, policiesOf, withoutKeys } from '../../definitions/document.ts';
import { isBuiltInExchange } from '../../definitions/import-obstacles.ts';
import { isDeclarable, isOwnObject, isProviderPolicyName } from '../../definitions/own-objects.ts';
import { dropMirroring } from '../../definitions/quorum-export.ts';
import { withDefaults } from '../../queues/quorum/policies.ts';
import type { VhostPolicies } from '../../queues/rules/policy.ts';
import type { QueueFacts } from '../../queues/rules/queue-facts.ts';
import { bindingText } from '../../queues/rules/routes.ts';
import { lacking } from '../../runs/vhosts/bindings.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { topicPermissionNeedsExchange } from '../../versions/refusals/field-types.ts';
import { type Broker, type CheckedKind, findRefusals, type Refusal } from '../../versions/refusals/refusals.ts';
import type { Definitions } from './definitions.ts';
import { portableBinding } from './mqtt-sessions.ts';
import { planMovedRetries, withoutKeptRetries } from './retries.ts';
import { compareSettings, fingerprintOf, isPolicy, settingText } from './settings.ts';

export type Comparison = ReturnType<typeof compareDefinitions>;

/**
 * An auto-delete queue is only wanted `withSurvivors`, once the clients are out: until then it may belong to one, and
 * its copy would fill for ever.
 */
export function compareDefinitions(read: Definitions, target: Definitions, broker: Broker, withSurvivors = false) {
  const source = withoutKeptRetries(read, target);
  const refused: (Refusal & { readonly object: string })[] = [];
  const accepts = (kind: CheckedKind, fields: Fields, object: string) => {
    const found = refusalsOf(kind, fields, broker);
    refused.push(...found.map((refusal) => ({ ...refusal, object })));
    return found.every(({ effect }) => effect === 'uncertain');
  };
  const queues = source.queues
    .filter(({ name, definition }) => accepts('queues', { ...definition }, `queue ${name}`))
    .filter((queue) => isCopied(queue) && (withSurvivors || !queue.definition.auto_delete));
  const exchanges = source.exchanges.filter(
    (one) => isDeclarable(one) && !isOwnObject('exchanges', one) && accepts('exchanges', one, `exchange ${one.name}`),
  );
  const types = new Map<unknown, string>([...target.exchanges, ...exchanges].map(({ name, type }) => [name, type]));
  const queueNames = new Set<unknown>(queues.map(({ name }) => name));
  const exists = (name: string | undefined) => types.has(name) || (!target.vhost && isBuiltInExchange(name));
  const bindings = source.bindings.filter(
    (one) =>
      !isOwnObject('bindings', one) &&
      (one.destination_type === 'queue' ? queueNames.has(one.destination) : exists(one.destination)) &&
      accepts('bindings', { ...one, source_type: types.get(one.source) }, `binding ${bindingText(one)}`),
  );
  // HTTP shows a void value as a text, and the exchange may come from a plugin or a setting that the target lacks.
  const isBindable = ({ source: name, arguments: args }: Binding) =>
    exists(name) && (!hasVoidValue(args) || ['direct', 'fanout', 'topic'].includes(types.get(name) ?? ''));
  const portable = (all: readonly Binding[]) => all.map(portableBinding);
  const missingBindings = lacking(portable(target.bindings), portable(bindings));
  const policiesOfKind = (key: keyof VhostPolicies, kind: CheckedKind) =>
    newPolicies(source, target, key).filter((one) => accepts(kind, { ...one }, `policy ${one.name}`));
  const changed = {
    policies: policiesOfKind('policies', 'policies'),
    operatorPolicies: policiesOfKind('operatorPolicies', 'operator_policies'),
  };
  const permitted = new Set(source.permissions.map(({ user }) => user));
  const users = source.users.filter((user) => permitted.has(user.name) && !tagsOf(user).includes('protected'));
  const userNames = new Set(users.map(({ name }) => name));
  const settings = compareSettings(source, target, userNames, (one) => {
    if (one.kind !== 'topic-permission' || exists(one.name) || !topicPermissionNeedsExchange(target.version))
      return false;
    refused.push({ ...withoutExchange, object: settingText(one) });
    return true;
  });
  const writesOf = (key: keyof VhostPolicies, kind: PolicyKind) => {
    const after = byName(target[key]);
    const removed = settings.changes.flatMap((one) => (one.kind === kind && after.get(one.name)) || []);
    const writes = [
      ...changed[key].map((policy) => ({ name: policy.name ?? '', policy })),
      ...removed.map((old) => ({ name: old.name ?? '', policy: mirroringOf(old, source) })),
    ]
      .filter(({ name, policy }) => canonicalJson(policy ?? null) !== canonicalJson(after.get(name) ?? null))
      .map((write) => ({
        ...write,
        kind,
        replaces: after.has(write.name),
        priority: (write.policy ?? after.get(write.name))?.priority ?? 0,
      }));
    for (const { name, policy } of writes) policy ? after.set(name, policy) : after.delete(name);
    return { writes, after };
  };
  const [own, operators] = [writesOf('policies', 'policies'), writesOf('operatorPolicies', 'operator-policies')];
  const policyWrites = [...own.writes, ...operators.writes];
  const policiesAfter = { policies: [...own.after.values()], operatorPolicies: [...operators.after.values()] };
  const granted = new Set(target.permissions.map(canonicalJson));
  const there = { users: byName(target.users), queues: byName(target.queues), exchanges: byName(target.exchanges) };
  const differs = (kind: 'queues' | 'exchanges', one: Fields, other: Fields | undefined) =>
    other !== undefined && canonicalJson(fieldsOf(kind, one)) !== canonicalJson(fieldsOf(kind, other));
  return {
    /** All queues that the target shall have. */
    queues,
    missing: {
      ...changed,
      users: users.filter(({ name }) => !there.users.has(name)),
      permissions: source.permissions.filter((row) => userNames.has(row.user) && !granted.has(canonicalJson(row))),
      exchanges: exchanges.filter(({ name }) => !there.exchanges.has(name)),
      queues: queues.filter(({ name }) => !there.queues.has(name)),
      bindings: missingBindings.filter(isBindable),
    },
    /** In an order in which no queue falls to a lower policy in between: new ones, replaced ones, and then the removals. */
    policyWrites: [
      ...policyWrites
        .filter(({ policy }) => policy)
        .toSorted((one, other) => Number(one.replaces) - Number(other.replaces) || other.priority - one.priority),
      ...policyWrites.filter(({ policy }) => !policy).toSorted((one, other) => one.priority - other.priority),
    ],
    settings,
    /** For the record of the source, whose size is limited. The way back only names the settings beyond these. */
    handedOver: settings.shared
      .filter((one) => !isPolicy(one) || (one.kind === 'policies' ? own : operators).after.has(one.name))
      .slice(0, 1000)
      .map(fingerprintOf),
    /** Only the target has these. */
    staleBindings: lacking(portable(source.bindings), portable(target.bindings)),
    refused,
    unbindable: missingBindings.filter((one) => !isBindable(one)),
    /** The target has these with other properties. */
    conflicts: {
      queues: queues.filter(({ name, definition }) =>
        differs('queues', definition, there.queues.get(name)?.definition),
      ),
      exchanges: exchanges.filter((one) => differs('exchanges', one, there.exchanges.get(one.name))),
    },
    /** The target's users that have the name of a wanted one, and not the same password hash. */
    namesakes: users.flatMap(({ name, password_hash }) => {
      const other = there.users.get(name);
      return other !== undefined && (password_hash === undefined || other.password_hash !== password_hash)
        ? [other]
        : [];
    }),
    policiesAfter,
    /** Its policies only raise a limit, so they are no part of `policyWrites` and `policiesAfter`. */
    retries: planMovedRetries(source, target, queues, policiesAfter),
  };
}

const withoutExchange: Refusal = {
  rule: 'topic-permission-exchange',
  effect: 'refused',
  problem:
    'the exchange does not exist. Without that permission, the user may use every routing key once the exchange is declared',
  remedy: 'Declare the exchange on the source first.',
};

/** False for a queue that belongs to a connection, the server, a plugin or a migration. */
export const isCopied = ({ type, definition }: QueueFacts): boolean =>
  ['classic', 'quorum', 'stream'].includes(type) && isDeclarable(definition) && !isOwnObject('queues', definition);

/** True if the messages of the queue move to a cluster with this broker. */
export const isMoved = (queue: QueueFacts, broker: Broker): boolean =>
  queue.type !== 'stream' &&
  isCopied(queue) &&
  refusalsOf('queues', queue.definition, broker).every(({ effect }) => effect === 'uncertain');

/** A client may declare a queue that the server names, and the plugins adapt their own queues to each version. */
function refusalsOf(kind: CheckedKind, object: Fields, broker: Broker): readonly Refusal[] {
  if (kind !== 'queues') return findRefusals(kind, object, broker);
  const isPlugins = /^(stomp|mqtt)-subscription-/.test(String(object.name)) && (object.exclusive || object.auto_delete);
  return isPlugins ? [] : findRefusals(kind, { ...object, name: 'queue' }, broker);
}

/** Old versions write an empty table as a list. */
const fieldsOf = (kind: 'queues' | 'exchanges', object: Fields): Fields =>
  kindSpecs[kind].fields({ ...object, arguments: { ...(object.arguments as object) } });

const byName = <T extends { readonly name?: string }>(objects: readonly T[]) =>
  new Map(objects.map((one) => [one.name, one]));

/** Returns what stays of a policy that the source has removed: the mirrors, if the source could not have them. */
function mirroringOf(policy: Policy, source: Definitions): Policy | undefined {
  const definition = withoutKeys(policy.definition, /^(?!ha-)/);
  return hasKeys({ definition }) && !hasFeature(source.version, 'mirrored_queues')
    ? { ...policy, definition }
    : undefined;
}

/** Returns the policies that the target lacks, or has in another form. On the way back, it keeps its mirrors. */
function newPolicies(source: Definitions, target: Definitions, key: keyof VhostPolicies): readonly Policy[] {
  if (key === 'operatorPolicies' && (source.isHosted || target.isHosted)) return [];
  const own = source[key].filter(({ name = '' }) => !isProviderPolicyName(name));
  const [hadMirrors, hasMirrors] = [source, target].map(({ version }) => hasFeature(version, 'mirrored_queues'));
  const unmirrored = (policies: readonly Policy[], version: string) =>
    policiesOf(dropMirroring({ policies }, { version, sourceVersion: version, warn: () => {} }), 'policies');
  const returns = hasMirrors && !hadMirrors;
  const textOf = (policy: Policy) => canonicalJson(withDefaults(policy));
  const known = new Set([...target[key], ...(returns ? unmirrored(target[key], source.version) : [])].map(textOf));
  return (hasMirrors ? own : unmirrored(own, target.version))
    .map((policy) => {
      const old = returns && !known.has(textOf(policy)) ? byName(target[key]).get(policy.name) : undefined;
      const mirroring = Object.entries(old?.definition ?? {}).filter(([name]) => name.startsWith('ha-'));
      if (old === undefined || mirroring.length === 0) return policy;
      const definition = { ...Object.fromEntries(mirroring), ...policy.definition };
      const isNarrowed = policy['apply-to'] === 'classic_queues';
      return { ...policy, definition, ...(isNarrowed && { 'apply-to': withDefaults(old)['apply-to'] }) };
    })
    .filter((policy) => !known.has(textOf(policy)));
}
