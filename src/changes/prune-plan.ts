// Reads the facts by which `import_definitions --prune` decides.

import type { Fields } from '../api/definitions.ts';
import { listParameters } from '../api/parameters.ts';
import { listVhostPermissions, listVhostTopicPermissions } from '../api/permissions.ts';
import { listPolicies } from '../api/policies.ts';
import { listEveryQueue } from '../api/queues.ts';
import { asRecord } from '../api/shapes.ts';
import { exchangeItems, listBindings } from '../api/topology.ts';
import { getUser, tagsOf, whoAmI } from '../api/users.ts';
import { collectItems } from '../async/items.ts';
import { mapSideBySide } from '../async/side-by-side.ts';
import type { Context } from '../cli/declaration/context.ts';
import { readMemberView } from '../cluster/member-states.ts';
import { belongsToMigration } from '../cluster/stored-runs/migration-objects.ts';
import type { DefinedObject } from '../definitions/defined-objects.ts';
import { permissionKinds } from '../definitions/document.ts';
import { isDeclarable, isProviderPolicyName } from '../definitions/own-objects.ts';
import type { Harm } from '../definitions/stale-bindings.ts';
import { findStaleObjects, type Inventory, idOf, judgeStaleObjects } from '../definitions/stale-objects.ts';
import { asUnknown, CheckFailed } from '../errors.ts';
import { counted } from '../format/prose.ts';
import { countQueueConsumers } from '../queues/consumer-counts.ts';
import { judgeCount } from '../queues/prove-empty.ts';
import { isServing } from '../queues/shards.ts';
import { commandToType } from '../text/advice.ts';
import { countQueues } from './matching-queues.ts';

export type PruneContext = Context<unknown, unknown>;

/** The file of one virtual host. */
export type PruneTarget = Omit<Inventory, 'objects'>;

/** Judges the present state as if the file were imported. Reports a gap if nothing may be pruned. Throws API errors. */
export async function planPrune(context: PruneContext, target: PruneTarget) {
  const { api } = context.cluster;
  const { inventory, obstacle } = await readInventory(context, target);
  const stale = obstacle ? [] : findStaleObjects(inventory);
  const queues = stale.filter((object) => object.kind === 'queues' && !lastingHarm(object));
  const access = stale.filter(({ kind }) => permissionKinds.includes(kind));
  const [inUse, operator, users] = await Promise.all([
    findUsedQueues(context, target.vhost, queues),
    whoAmI(api),
    mapSideBySide([...new Set(access.map(({ record }) => String(record.user)))], (name) => getUser(api, name)),
  ]);
  const monitors = new Set<unknown>(
    users.filter((user) => tagsOf(user).includes('monitoring')).map(({ name }) => name),
  );
  const bound = new Set(target.file.ofKind('bindings').map(({ record }) => record.destination));
  return judgeStaleObjects(inventory, (object) => {
    const { kind, record } = object;
    if (permissionKinds.includes(kind) && record.user === operator)
      return obstacle ?? toDeclare('operator', 'it belongs to the user that rabbitctl logs in as');
    if (monitors.has(record.user)) return toDeclare('monitoring', 'its user has the tag monitoring');
    if (record.destination_type === 'queue' && !target.lists.has('queues') && !bound.has(record.destination))
      return obstacle ?? toDeclare('unknown', 'the file has no list "queues", and does not mention this queue');
    return obstacle ?? lastingHarm(object) ?? inUse.get(idOf(kind, record));
  });
}

/** `obstacle` says why the lists may be incomplete. Throws API errors. */
export async function readInventory({ cluster: { api }, reportGap }: PruneContext, target: PruneTarget) {
  const { vhost, file } = target;
  const [members, queues, exchanges, bindings, policies, permissions, topics, parameters] = await Promise.all([
    readMemberView(api, { deadline: 30_000 }),
    listEveryQueue(api, vhost, ['type', 'arguments', 'exclusive', 'auto_delete', 'policy', 'state'], () => false),
    collectItems(exchangeItems(api, vhost, ['name', 'type', 'auto_delete', 'arguments'])),
    listBindings(api, vhost),
    listPolicies(api, vhost),
    listVhostPermissions(api, vhost),
    listVhostTopicPermissions(api, vhost),
    listParameters(api),
  ]);
  // An import overwrites a policy, but leaves an existing queue or exchange as it is.
  const imported = (kind: keyof Inventory['objects'], listed: readonly object[]): readonly Fields[] => {
    const both = [[...file.ofKind(kind)].map(({ record }) => record), listed.map(asRecord)];
    const all = (kind === 'policies' || kind === 'parameters' ? both.reverse() : both).flat();
    return [...new Map(all.map((record) => [idOf(kind, record), record])).values()];
  };
  const objects = {
    queues: imported('queues', queues),
    exchanges: imported('exchanges', exchanges),
    bindings: imported('bindings', bindings).filter(({ source }) => source !== ''),
    policies: imported('policies', policies),
    permissions: imported('permissions', permissions),
    topic_permissions: imported('topic_permissions', topics),
    parameters: imported('parameters', parameters).filter((one) => one.vhost === vhost && one.component === 'shovel'),
  };
  // A member that is away hides its classic queues or their bindings, and would miss the deletion of a replica.
  const [away] = members ? [...members.missing, ...(members.split ?? [])] : ['a member'];
  const down = queues.find(
    ({ type = 'classic', state, ...queue }) =>
      type === 'classic' && !isServing(state) && !queue.exclusive && !queue.auto_delete,
  );
  const problem =
    (away && `${away} is down or cut off`) ??
    (down && `queue ${JSON.stringify(down.name)} is down`) ??
    (queues.some((queue) => belongsToMigration('queues', queue)) ? 'a migration is under way' : undefined);
  const obstacle = problem === undefined ? undefined : { rule: 'cluster', problem, remedy: '' };
  const hint = `Repeat the command afterwards. To find the cause: ${commandToType('health')}`;
  if (obstacle) reportGap(new CheckFailed(`nothing can be pruned while ${problem}`, { hint }));
  return { inventory: { ...target, objects }, obstacle };
}

/** Asks the queues themselves. Returns a reason, by `idOf`, for each that is not proven empty and unused. Throws API errors. */
export async function findUsedQueues(context: PruneContext, vhost: string, wanted: readonly DefinedObject[]) {
  const { cluster, settings } = context;
  const names = new Set(wanted.map(({ name }) => name));
  const only = ({ name = '' }) => names.has(name);
  const queues = names.size === 0 ? [] : await countQueues(context, { vhost, only, withConsumers: true });
  const open = queues.filter((queue) => judgeCount(queue).is === 'empty' && queue.consumers === undefined);
  const node = open.length === 0 || settings.apiOnly.value ? undefined : await cluster.answering();
  const asked = await countQueueConsumers(cluster.api, open, node).catch(asUnknown);
  const late = new Map(open.map(({ name }, at) => [name, asked?.counts[at]]));
  const used = new Map(wanted.map(({ record }) => [idOf('queues', record), unproven('is not listed any more')]));
  for (const queue of queues) {
    const [id, count] = [idOf('queues', { ...queue }), judgeCount(queue)];
    const consumers = queue.consumers ?? late.get(queue.name);
    // The broker itself refuses to delete a classic queue that has a consumer.
    const isCurrent = queue.type === 'classic' || queue.consumers === 0 || (consumers === 0 && !asked?.isLagging);
    if (count.is === 'not empty') used.set(id, inUse(count.reason));
    else if (consumers) used.set(id, inUse(`has ${counted(consumers, 'consumer')}`));
    else if (count.is === 'empty' && isCurrent) used.delete(id);
    else if (count.is === 'unknown' && !isServing(queue.state)) used.set(id, unproven(count.reason));
    else used.set(id, unproven('gave no current count'));
  }
  return used;
}

function lastingHarm({ kind, record, name }: DefinedObject): Harm | undefined {
  if (record.auto_delete) return toDeclare('auto-delete', 'it is auto-delete, so it ends with its clients');
  if (kind === 'policies' && isProviderPolicyName(name)) return toDeclare('provider', 'it belongs to the provider');
  const isNamed = kind === 'queues' || kind === 'exchanges';
  return isNamed && !isDeclarable(record) ? toDeclare('name', 'its name is reserved, or not for HTTP') : undefined;
}

const toDeclare = (rule: string, problem: string): Harm => ({
  rule,
  problem,
  remedy: 'Add to the file what is meant to stay.',
});

export const inUse = (reason: string): Harm => ({
  rule: 'in-use',
  problem: `it ${reason}`,
  remedy: 'Repeat the command when such a queue is empty and has no consumers.',
});

const unproven = (reason: string): Harm => ({
  rule: 'unknown',
  problem: `it ${reason}`,
  remedy:
    'Quorum queues and streams are counted over SSH. Without SSH, stop their clients, and delete them with delete_queue.',
});
