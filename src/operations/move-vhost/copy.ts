// Gives one side the definitions of the other. It deletes no queue, exchange, binding or user.

import { given } from '../../api/given.ts';
import { deleteUserLimit, deleteVhostLimits, listVhostLimits, putUserLimit, putVhostLimits } from '../../api/limits.ts';
import { listNodes } from '../../api/nodes.ts';
import { deleteTopicPermissions, type Permission, putTopicPermission } from '../../api/permissions.ts';
import { deletePolicy, policyBody, putPolicy } from '../../api/policies.ts';
import { type Binding, declareExchange, declareQueue, exchangeBody, queueBody } from '../../api/topology.ts';
import { existingPasswordFields, putUser, tagsOf } from '../../api/users.ts';
import { putVhost } from '../../api/vhosts.ts';
import type { Verdict } from '../../checks/preflight/verdict.ts';
import { canonicalJson } from '../../definitions/defined-objects.ts';
import { kindSpecs } from '../../definitions/document.ts';
import { CheckFailed } from '../../errors.ts';
import { readRoutes } from '../../queues/rules/routes.ts';
import { consentTo, liftAccepted } from '../../runs/engine/consent.ts';
import { addBinding, bindAgain, lacking } from '../../runs/vhosts/bindings.ts';
import { allowedBy } from '../../runs/vhosts/findings.ts';
import { readRings, ringVerdicts } from '../../runs/vhosts/hash-rings.ts';
import { grant } from '../../runs/vhosts/permissions.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import type { Comparison } from './compare.ts';
import type { Definitions } from './definitions.ts';
import type { Setting } from './settings.ts';
import type { Side } from './side.ts';

/** Throws CheckFailed for the first blocker that the operator has not lifted. */
export function refuseBlockers({ engine }: Side, verdicts: readonly Verdict[]): void {
  const found = verdicts
    .map(allowedBy(engine.plan.options.overrides))
    .map((one) => liftAccepted(engine.plan.accepted, one))
    .find(({ level }) => level === 'blocker');
  if (found === undefined) return;
  const consent = consentTo([found]);
  const accept = consent && { ...consent, lead: 'To accept this' };
  throw new CheckFailed(found.problem, { hint: found.advice, accept });
}

/** The default queue type is always named, or that of the target's nodes would apply to later queues. */
export async function copyVhost(to: Side, source: Definitions, target: Definitions): Promise<void> {
  const [wanted = {}, present] = [source, target].map(({ vhost }) => vhost && kindSpecs.vhosts.fields({ ...vhost }));
  const type = String(wanted.default_queue_type);
  const hasTypes = hasFeature(to.version, 'default_queue_type');
  const isRight = !hasTypes || (present?.default_queue_type === type && hasOwnType(target));
  if (present !== undefined && isRight) return;
  const { description, tags } = present ?? wanted;
  // The broker gives full permissions to the user who creates a virtual host.
  if (present === undefined) await lend(to, undefined);
  await putVhost(to.api, to.vhost, {
    description: String(description),
    ...(String(tags) !== '' && { tags: String(tags) }),
    ...(hasTypes && { default_queue_type: type, defaultqueuetype: type }),
  });
}

/** Records the permission that rabbitctl's login gets at the end of the run. */
async function lend(to: Side, before: Permission | undefined): Promise<void> {
  const {
    vhost,
    user,
    record: { borrowed = [] },
  } = to;
  const loans = [...borrowed.filter((loan) => loan.user !== user), { vhost, user, before }];
  if (canonicalJson(loans) !== canonicalJson(borrowed)) await to.save({ borrowed: loans });
}

const hasOwnType = ({ vhost }: Definitions): boolean => ![undefined, 'undefined'].includes(vhost?.default_queue_type);

/** Policies come first, so that no queue is ever without its settings. */
export async function copyPolicies(to: Side, { policyWrites, retries, settings }: Comparison): Promise<void> {
  const { api, vhost } = to;
  for (const { name, kind, policy } of policyWrites) {
    await (policy
      ? putPolicy(api, vhost, name, policyBody(given('policy', policy)), kind)
      : deletePolicy(api, vhost, name, kind));
  }
  for (const policy of retries.policies)
    await putPolicy(api, vhost, policy.name, policyBody(policy), 'operator-policies');
  // The old limit could refuse the queues. The new one follows them.
  if (settings.changes.some(({ kind, name, replaces }) => kind === 'limit' && name === 'max-queues' && replaces))
    await setLimit(to, 'max-queues', undefined);
}

/** A closed virtual host gets its `max-connections` when it opens: that of the source, or else the one in its record. */
async function setLimit(to: Side, name: string, value: unknown): Promise<void> {
  const { api, vhost } = to;
  const { closed } = to.record;
  const { [name]: old, ...others } = (await listVhostLimits(api, vhost))[0]?.value ?? {};
  if (name === 'max-connections' && (closed || old === 0)) {
    if (closed && value === undefined) await to.save({ closed: { since: closed.since } });
    return;
  }
  if (old === value) return;
  const limits = value === undefined ? others : { ...others, [name]: value };
  await (Object.keys(limits).length > 0 ? putVhostLimits(api, vhost, limits) : deleteVhostLimits(api, vhost));
}

/** Declares these missing queues with their bindings, and changes no other routing: that side may serve. */
export function copyQueues(to: Side, { bindings, exchanges, ...missing }: Topology, only: ReadonlySet<string>) {
  const queues = missing.queues.filter(({ name }) => only.has(name));
  const names = new Set<unknown>(queues.map(({ name }) => name));
  const own = bindings.filter((one) => one.destination_type === 'queue' && names.has(one.destination));
  const sources = new Set(own.map(({ source }) => source));
  return copyTopology(to, { queues, bindings: own, exchanges: exchanges.filter(({ name }) => sources.has(name)) });
}

type Topology = Pick<Comparison['missing'], 'exchanges' | 'queues' | 'bindings'>;

export async function copyTopology(to: Side, missing: Topology): Promise<void> {
  const { api, vhost } = to;
  await to.each('copying exchanges', missing.exchanges, (exchange) =>
    declareExchange(api, vhost, exchange.name, exchangeBody(exchange)),
  );
  // Otherwise the node that answers would get all queues.
  const members =
    missing.queues.length === 0 ? [] : (await listNodes(api, ['name', 'running'])).filter(({ running }) => running);
  await to.each('copying queues', [...missing.queues.entries()], ([index, { name, type, definition }]) => {
    const typed = hasFeature(to.version, 'default_queue_type') ? { 'x-queue-type': type } : {};
    const node = members[index % members.length]?.name;
    return declareQueue(api, vhost, name, { ...queueBody(definition, typed), node });
  });
  await to.each('copying bindings', missing.bindings, (binding) => addBinding(to, vhost, binding));
}

/** Binds the queues of each consistent-hash exchange in the order of the source, which keeps every key with its queue. */
export async function copyRings(from: Side, to: Side, present: readonly Binding[], isRehearsal = false): Promise<void> {
  const { vhost } = from;
  const found = await readRings(from.cluster, await readRoutes(from.api, vhost), { vhost, into: vhost, queues: [] });
  if (!isRehearsal) refuseBlockers(from, ringVerdicts(vhost, found));
  await to.each('ordering hash rings', found.rings, async (ring) => {
    const absent = new Set(lacking(present, ring));
    const bindings = ring.filter((binding) => !absent.has(binding));
    if (bindings.length > 1) for (const binding of bindings) await bindAgain(to, vhost, binding);
  });
}

/** Limits and topic permissions restrict a client, so they are in place before its permission. */
export async function copyAccess(to: Side, source: Definitions, { missing, settings }: Comparison) {
  const { api, vhost } = to;
  const changes = (kind: Setting['kind']) => settings.changes.filter((one) => one.kind === kind);
  for (const { name, value } of changes('limit')) await setLimit(to, name, value);
  await to.each('copying users', missing.users, (user) =>
    putUser(api, user.name, { tags: tagsOf(user).join(), ...existingPasswordFields(user) }),
  );
  await to.each(
    'copying limits',
    changes('user-limit'),
    ({ user = '', name, value }) =>
      value === undefined ? deleteUserLimit(api, user, name) : putUserLimit(api, user, name, value),
    1,
  );
  await to.each('copying topic permissions', changes('topic-permission'), ({ user = '', name: exchange, value }) =>
    value === undefined
      ? deleteTopicPermissions(api, vhost, user, exchange)
      : putTopicPermission(api, vhost, user, { exchange, ...(value as { write: string; read: string }) }),
  );
  // The run needs its own full permissions until the target opens.
  const before = source.permissions.find(({ user }) => user === to.user);
  if (before !== undefined) await lend(to, before);
  const others = missing.permissions.filter((row) => row !== before);
  await to.each('copying permissions', others, (row) => grant(to, vhost, row));
}
