// Judges what the copy does to the objects that the target has already, which may be another application's.

import type { ManagementApi } from '../../api/management-api.ts';
import type { Binding } from '../../api/topology.ts';
import { joinNames } from '../../checks/finding.ts';
import { type RunFinding, toVerdicts, type Verdict } from '../../checks/preflight/verdict.ts';
import { canonicalJson } from '../../definitions/defined-objects.ts';
import { kindSpecs } from '../../definitions/document.ts';
import { isOwnObject } from '../../definitions/own-objects.ts';
import { judgePolicyWrites } from '../../definitions/policy-losses.ts';
import { keysFor, winningPolicies } from '../../queues/policies.ts';
import type { VhostPolicies } from '../../queues/rules/policy.ts';
import { alternateOf, bindingText, type Routes, reachedQueues } from '../../queues/rules/routes.ts';
import { about } from '../../runs/vhosts/findings.ts';
import { commandInCluster } from '../../text/advice.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { isAdministrator, type Judged, liftedBy } from './definition-checks.ts';
import { isPolicy, settingText } from './settings.ts';

/**
 * Blocks a rehearsal too, which writes the same. A run borrows permissions and creates the virtual host before it
 * copies, so only the plan can judge `withAccess`. Throws the errors of the target's `api`.
 */
export async function targetVerdicts(api: ManagementApi, judged: Judged, withAccess = false): Promise<Verdict[]> {
  const { options, target, comparison } = judged;
  const { vhost, from, to } = options;
  const { own, isShared } = ownQueues(judged);
  const writes = comparison.policyWrites.map((write) => ({ ...write, vhost }));
  const { changed, losses } = await judgePolicyWrites(api, writes, target.version);
  const reached = changed.filter(({ queue }) => own.has(queue) || (isShared && !target.isClosed));
  // A copied queue may follow the source in losing its dead letter exchange.
  const lost = losses.filter(({ queue, isByLimit }) => isByLimit || own.has(queue));
  const keys = joinNames([...new Set(reached.flatMap((one) => one.keys))]);
  const narrow = `Narrow the patterns of the policies on ${from}, or give these objects a policy of higher priority on ${to}. To see the policies: ${commandInCluster(from, 'list_policies', [], { vhost })}`;
  const found: readonly RunFinding[] = [
    ...liftedBy('target-changes', [
      ...about(
        'blocker',
        reached.map(({ queue }) => ({ name: queue })),
        `the policies of ${from} would change ${keys} for queues that ${to} has already`,
        narrow,
      ),
      ...about(
        'blocker',
        changedExchanges(judged, own),
        `the policies of ${from} would change the alternate exchange or the federation of exchanges that ${to} has already`,
        narrow,
      ),
      ...about(
        'blocker',
        crossingBindings(judged, own).map((one) => ({ name: bindingText(one) })),
        `these bindings of ${from} would add to, share or divert the messages of queues that ${to} has already`,
        `If the queues belong to another application, separate the two first. To see their bindings: ${commandInCluster(to, 'list_bindings', [], { vhost })}`,
      ),
    ]),
    ...liftedBy(
      'message-loss',
      about(
        'blocker',
        lost.toSorted((one, other) => (other.messages ?? 1) - (one.messages ?? 1)).map(({ text }) => ({ name: text })),
        `the policies of ${from} would delete messages on ${to}`,
        narrow,
      ),
    ),
    ...(withAccess ? changedSettings(judged, isShared) : []),
  ];
  return [...toVerdicts('target-objects', found, 'the copy changes nothing that the target has')];
}

/**
 * An idle queue with the name of one of the source's is taken for the copy of a rehearsal. On the way back, the target
 * has been closed, so only the messages that it has kept can come to harm.
 */
export function ownQueues({ source, target }: Judged) {
  const isBack = target.handedOver !== undefined;
  const known = new Set(source.queues.map(({ name }) => name));
  const own = target.queues.filter(({ name, type, counts, sample }) => {
    const isUsed = (type === 'stream' ? counts?.messages : counts?.messages !== 0) || Boolean(sample?.consumers);
    return known.has(name) ? isUsed && !target.isClosed : isUsed || !isBack;
  });
  const users = new Set([...source.permissions.map(({ user }) => user), ...administrators(target)]);
  const isShared = !isBack && (own.length > 0 || target.permissions.some(({ user }) => !users.has(user)));
  return { own: new Set(own.map(({ name }) => name)), isShared };
}

const administrators = ({ users }: Judged['target']) => users.filter(isAdministrator).map(({ name }) => name);

function changedExchanges({ source, target, comparison }: Judged, own: ReadonlySet<string>) {
  if (comparison.policyWrites.length === 0) return [];
  const known = new Set(source.exchanges.map(({ name }) => name));
  const routes = routesTo(own, target);
  const inForce = (name: string, { policies }: VhostPolicies) =>
    (winningPolicies(policies, { name }, target.version) ?? policies).flatMap((policy) =>
      keysFor(policy, { name }).map((key) => [key, policy.definition?.[key]]),
    );
  return target.exchanges.filter((exchange) => {
    const { name = '' } = exchange;
    if (canonicalJson(inForce(name, target)) === canonicalJson(inForce(name, comparison.policiesAfter))) return false;
    const isForeign = !known.has(name) && !isOwnObject('exchanges', exchange) && target.handedOver === undefined;
    return isForeign || reachedQueues(routes, { exchange: name }).some((queue) => own.has(queue));
  });
}

/** Returns the missing bindings that lead to one of the `own` queues, or match messages that reach one. */
function crossingBindings({ target, comparison: { missing } }: Judged, own: ReadonlySet<string>): readonly Binding[] {
  if (own.size === 0) return [];
  const routes = routesTo(own, target);
  const overlaps = (type: string, { routing_key: pattern = '' }: Binding, key = '') =>
    type === 'topic' ? mayOverlap(pattern, key) : type !== 'direct' || pattern === key;
  return missing.bindings.filter(({ source, destination = '', destination_type, routing_key }) =>
    [
      ...(destination_type === 'queue' ? [destination] : reachedQueues(routes, { exchange: destination })),
      ...reachedQueues(routes, { exchange: source, routingKey: routing_key }, overlaps),
    ].some((queue) => own.has(queue)),
  );
}

/** Without the bindings of other queues, which keeps the search short. */
function routesTo(own: ReadonlySet<string>, { exchanges, bindings, policies }: Judged['target']): Routes {
  const leading = bindings.filter((one) => one.destination_type !== 'queue' || own.has(one.destination ?? ''));
  const bySource = Map.groupBy(leading, ({ source = '' }) => source);
  return new Map(
    exchanges.map(({ name = '', type = '', ...exchange }) => [
      name,
      { type, bindings: bySource.get(name) ?? [], alternate: alternateOf(exchange, policies) },
    ]),
  );
}

/** False if no routing key matches both topic patterns, as far as the words before the first `#` show. */
function mayOverlap(one: string, other: string): boolean {
  const [left, right] = [one.split('.'), other.split('.')];
  for (let at = 0; at < Math.max(left.length, right.length); at++) {
    const pair = [left[at], right[at]];
    if (pair.includes('#')) return true;
    if (pair.includes(undefined) || (pair[0] !== pair[1] && !pair.includes('*'))) return false;
  }
  return true;
}

function changedSettings({ options, source, target, comparison }: Judged, isShared: boolean): readonly RunFinding[] {
  const { from, to, vhost } = options;
  const { settings, policyWrites, missing } = comparison;
  const permitted = new Set(target.permissions.map(({ user }) => user));
  const [ours, theirs] = [source, target].map((side) => kindSpecs.vhosts.fields({ ...side.vhost }).default_queue_type);
  const changesType = target.vhost && ours !== theirs && hasFeature(target.version, 'default_queue_type');
  const changes = [
    ...policyWrites.filter(({ replaces }) => replaces).map(settingText),
    ...settings.changes
      .filter((one) => !isPolicy(one) && (one.replaces || (isShared && (!one.user || permitted.has(one.user)))))
      .map(settingText),
    ...missing.permissions.filter(({ user }) => permitted.has(user)).map(({ user }) => `permission of ${user}`),
    ...(changesType ? [`default queue type ${theirs}`] : []),
  ].map((name) => ({ name }));
  if (!isShared) return about('warning', changes, `these settings on ${to} are changed or removed to match ${from}`);
  return liftedBy(
    'target-changes',
    about(
      'blocker',
      changes,
      `${vhost} on ${to} has queues or users of its own, for which the copy would change these settings`,
      'Give them the same values on both clusters first.',
    ),
  );
}
