// The exchanges through which shovels and relayed messages reach their queues.

import { deletePolicy, listPolicies, type Policy, putPolicy } from '../../api/policies.ts';
import { deleteQueue } from '../../api/queues.ts';
import { isFound } from '../../api/refusals.ts';
import {
  bind,
  type DeclareArguments,
  declareExchange,
  declareQueue,
  deleteExchange,
  listBindings,
  listExchangeNames,
} from '../../api/topology.ts';
import { requestsAtOnce } from '../../async/side-by-side.ts';
import {
  declareEntrance,
  entranceDefinition,
  entranceOf,
  entrancePattern,
  openEntrance,
} from '../../queues/rules/entrance.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import type { MigrationRun } from './migration-run.ts';
import type { Move } from './move.ts';
import { isTemporary, temporaryName, temporaryPrefix } from './plan/record.ts';

export interface Entrance {
  readonly name: string;
  readonly queue: string;
  readonly args?: DeclareArguments;
}

/**
 * Declares the missing ones of many entrances, and returns the names of those whose binding the broker lists. The caller
 * opens the others singly. It does so for a few too, which are not worth a list of all bindings.
 */
export async function openEntrances(
  run: MigrationRun,
  vhost: string,
  entrances: readonly Entrance[],
): Promise<Set<string>> {
  if (entrances.length <= requestsAtOnce) return new Set();
  const { api } = run;
  const queues = new Map(entrances.map(({ name, queue }) => [name, queue]));
  const listOpen = async () => {
    const all = await listBindings(api, vhost, ['source', 'destination', 'destination_type']);
    const own = all.filter(
      (one) => one.destination_type === 'queue' && queues.get(one.source ?? '') === one.destination,
    );
    return new Set(own.map(({ source = '' }) => source));
  };
  const open = await listOpen();
  const missing = entrances.filter(({ name }) => !open.has(name));
  await run.each('declaring exchanges', missing, async ({ name, queue, args = {} }) => {
    await declareExchange(api, vhost, name, entranceDefinition(args));
    await bind(
      api,
      { vhost, source: name, destination: queue, destination_type: 'queue' },
      { routing_key: '', arguments: {} },
    );
  });
  return missing.length === 0 ? open : listOpen();
}

/** Returns the entrances of the moves that end in a queue. */
export const entrancesOf = (run: MigrationRun, moves: readonly Move[]): readonly Entrance[] =>
  moves.flatMap((move) => {
    if (!('queue' in move.target)) return [];
    const { queue } = move.target;
    return [{ name: exchangeOf(move), queue, args: isTemporary({ name: queue }) ? guardArguments(run) : {} }];
  });

/** Like `openEntrances` for the relays of queues. A relay has no guard, so it is not opened ahead where it needs one. */
export function openRelays(run: MigrationRun, queues: readonly string[]): Promise<ReadonlySet<string>> {
  const relays = queues.map((name) => ({ name: temporaryName(name, 'relay'), queue: temporaryName(name, 'holding') }));
  return openEntrances(run, run.record.vhost, needsGuard(run) ? [] : relays);
}

/** Names the exchange that the shovel publishes to. It may not publish to an internal one. */
export function exchangeOf({ name, target }: Move): string {
  if ('queue' in target) return isTemporary({ name: target.queue }) ? name : entranceOf(target.queue);
  return target.internal ? name : target.exchange;
}

/** Declares the exchange of one move, and reads its binding back. */
export async function openTarget(run: MigrationRun, vhost: string, { name, target }: Move): Promise<void> {
  if ('exchange' in target) {
    if (target.internal) await declareEntrance(run, vhost, name, target.exchange, { kind: 'exchange' });
  } else if (isTemporary({ name: target.queue }))
    await declareEntrance(run, vhost, name, target.queue, { args: guardArguments(run) });
  else await openEntrance(run.api, vhost, target.queue);
}

const guardArguments = (run: MigrationRun): DeclareArguments =>
  needsGuard(run) ? { 'alternate-exchange': guard } : {};

const guard = `${temporaryPrefix}guard`;
/** The lasting entrances get the guard from a policy, because an argument would stay. */
const guardPolicy = `${guard}-entrances`;

export const needsGuard = ({ version }: MigrationRun): boolean => hasFeature(version, 'bindings_lost_with_node');

/** Declares the alternate exchange of the entrances. Its queue refuses every message, which then stays in its source. */
export async function declareGuard(run: MigrationRun, vhost: string): Promise<void> {
  const { api } = run;
  const priority = priorityAbove((await listPolicies(api, vhost)).filter(({ name }) => !name?.startsWith(guard)));
  const pattern = `^${guard.replace('.', '\\.')}$`;
  await putPolicy(api, vhost, guard, { pattern, priority, 'apply-to': 'all', definition: { 'ha-mode': 'all' } });
  const args = { 'x-queue-type': 'classic', 'x-max-length': 0, 'x-overflow': 'reject-publish' };
  await declareQueue(api, vhost, guard, { durable: true, auto_delete: false, arguments: args });
  await declareEntrance(run, vhost, guard, guard);
  const definition = { 'alternate-exchange': guard };
  await putPolicy(api, vhost, guardPolicy, { pattern: entrancePattern, priority, 'apply-to': 'exchanges', definition });
}

export const priorityAbove = (policies: readonly Policy[]): number =>
  Math.floor(Math.max(0, ...policies.map(({ priority = 0 }) => Number(priority)))) + 1;

/** Deletes the temporary exchanges, and then their guard. */
export async function removeEntrances(run: MigrationRun, vhost: string): Promise<void> {
  const { api } = run;
  const names = (await listExchangeNames(api, vhost)).filter((name) => isTemporary({ name }));
  await run.each('deleting temporary exchanges', names, (name) => isFound(deleteExchange(api, vhost, name)));
  if (!needsGuard(run)) return;
  await isFound(deletePolicy(api, vhost, guardPolicy));
  await isFound(deleteQueue(api, vhost, guard));
  await isFound(deletePolicy(api, vhost, guard));
}
