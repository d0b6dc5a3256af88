// Reads the definitions of a virtual host. An export would lack the temporary queues, which show what clients declare.

import { allGiven, type Given, given } from '../../api/given.ts';
import { type LimitValues, listUserLimits, listVhostLimits } from '../../api/limits.ts';
import { hasReadOnlyOperatorPolicies } from '../../api/overview.ts';
import {
  listAllPermissions,
  listVhostPermissions,
  listVhostTopicPermissions,
  type Permission,
  type TopicPermission,
} from '../../api/permissions.ts';
import { emptyIfNotFound } from '../../api/refusals.ts';
import { type Binding, type Exchange, exchangeItems, listBindings } from '../../api/topology.ts';
import { listUsers, type User, withPasswords } from '../../api/users.ts';
import { listVhosts, type Vhost } from '../../api/vhosts.ts';
import { collectItems } from '../../async/items.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { demandVhostMetadata } from '../../cluster/vhosts.ts';
import { isRelayUser } from '../../definitions/own-objects.ts';
import { readVhostPolicies, type VhostPolicies } from '../../queues/rules/policy.ts';
import { type QueueFacts, readQueueFacts } from '../../queues/rules/queue-facts.ts';
import { commandInCluster } from '../../text/advice.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import type { MoveRecord } from './record.ts';

export interface Definitions extends VhostPolicies {
  readonly version: string;
  /** Undefined if the cluster lacks it. */
  readonly vhost: Vhost | undefined;
  readonly limits: LimitValues;
  /** Those of the whole cluster. They may lack their password hashes, unless these were asked for. */
  readonly users: readonly Given<'user', User>[];
  readonly userLimits: ReadonlyMap<string | undefined, LimitValues | null | undefined>;
  readonly permissions: readonly Given<'permission', Permission>[];
  readonly topicPermissions: readonly Given<'topic permission', TopicPermission>[];
  readonly exchanges: readonly Given<'exchange', Exchange>[];
  readonly queues: readonly QueueFacts[];
  /** Without those of the default exchange. */
  readonly bindings: readonly Binding[];
  /** Only a provider may change the operator policies. */
  readonly isHosted: boolean;
  /** The users with permissions in other virtual hosts. */
  readonly usersElsewhere?: ReadonlySet<string | undefined>;
  /** A move has closed the virtual host. `limits` has the `max-connections` that it had before. */
  readonly isClosed?: boolean;
  /** Only on the way back: the fingerprints of the settings that this side had handed over. */
  readonly handedOver?: ReadonlySet<string> | undefined;
  /** Only on the way back: the other side had applications of its own when it got the virtual host from this one. */
  readonly peerServed?: boolean | undefined;
}

/** Adds what the record of a side says. `peers` are the members of the other cluster. */
export function withRecord(read: Definitions, record: MoveRecord | undefined, peers: readonly string[]): Definitions {
  if (record?.closed === undefined) return read;
  const { maxConnections } = record.closed;
  const { 'max-connections': _, ...others } = read.limits;
  const limits = maxConnections === undefined ? others : { ...others, 'max-connections': maxConnections };
  const left = record.earlier ?? record;
  const isBack = left.role === 'source' && left.opened && left.peers.some((one) => peers.includes(one));
  const back = isBack && { handedOver: new Set(left.handedOver), peerServed: left.targetServed };
  return { ...read, limits, isClosed: true, ...back };
}

/** Throws API errors, and NotOverHttp if an object could not be copied as it is. `withHashes` can cost a part of an export. */
export async function readDefinitions(
  cluster: Cluster,
  name: string,
  { withSizes = false, withHashes = false } = {},
): Promise<Definitions> {
  const { api } = cluster;
  const { rabbitmq: version } = await cluster.version();
  const [vhosts, users, userLimits, isHosted, everywhere] = await Promise.all([
    listVhosts(api),
    listUsers(api).then((all) => (withHashes ? withPasswords(api, all) : all)),
    hasFeature(version, 'user_limits') ? listUserLimits(api) : [],
    hasReadOnlyOperatorPolicies(api),
    listAllPermissions(api),
  ]);
  const vhost = vhosts.find((one) => one.name === name);
  const [limits, permissions = [], topicPermissions = [], exchanges = [], queues, bindings = [], policies] = vhost
    ? await Promise.all([
        listVhostLimits(api, name),
        listVhostPermissions(api, name),
        emptyIfNotFound(api, listVhostTopicPermissions(api, name)),
        collectItems(exchangeItems(api, name)),
        readQueueFacts(cluster, name, undefined, { withSizes }),
        listBindings(api, name, ['source', 'destination', 'destination_type', 'routing_key', 'arguments']),
        readVhostPolicies(api, name),
      ])
    : [];
  if (vhost)
    demandVhostMetadata(vhost, version, {
      withType: hasFeature(version, 'queue_type_of_vhost_over_http'),
      advise: (...call) => commandInCluster(cluster.name, ...call),
    });
  for (const { definition } of queues?.values() ?? []) given('queue', definition);
  return {
    version,
    vhost,
    isHosted,
    users: allGiven('user', users),
    usersElsewhere: new Set(everywhere.filter((row) => row.vhost !== name).map(({ user }) => user)),
    userLimits: new Map(userLimits.map(({ user, value }) => [user, value])),
    limits: { ...limits?.[0]?.value },
    permissions: allGiven('permission', permissions).filter(({ user }) => !isRelayUser(user)),
    topicPermissions: allGiven('topic permission', topicPermissions),
    exchanges: allGiven('exchange', exchanges),
    queues: [...(queues?.values() ?? [])],
    bindings: allGiven('binding', bindings).filter(({ source }) => source !== ''),
    policies: allGiven('policy', policies?.policies ?? []),
    operatorPolicies: allGiven('policy', policies?.operatorPolicies ?? []),
  };
}
