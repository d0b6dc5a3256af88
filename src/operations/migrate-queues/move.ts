import { commandToType } from '../../advice.js';
import { deleteParameter, listParameters } from '../../api/parameters.js';
import { deletePolicy, listPolicies, type Policy, putPolicy } from '../../api/policies.js';
import { deleteQueue } from '../../api/queues.js';
import { isFound } from '../../api/refusals.js';
import { declareQueue, deleteExchange, listExchangeNames } from '../../api/topology.js';
import { joinNames } from '../../checks/finding.js';
import { declareEntrance, entrancePattern, openEntrance } from '../../cluster/queues/entrance.js';
import { TimedOut } from '../../errors.js';
import {
  bytesInFlight,
  localUri,
  losesBindings,
  prefetchFor,
  progressText,
  putShovel,
} from '../../runs/steps/shovels.js';
import { admitOnly } from './federated.js';
import { type MigrationRun, messagesIn, sum } from './migration-run.js';
import { isTemporary, temporaryPrefix } from './plan/record.js';
import type { Backlog } from './plan/speed.js';

export { localUri, progressText };

/** The move of all messages of one queue. */
export interface Move {
  /** Of the shovel, and of the exchange in front of a temporary queue or an internal exchange. */
  readonly name: string;
  readonly source: string;
  readonly target: { readonly queue: string } | { readonly exchange: string; readonly internal: boolean };
  /** Gives the mean size of the messages. */
  readonly backlog?: Backlog | undefined;
}

export interface Route {
  readonly from: string;
  readonly to: string;
}

const parallelShovels = 4;
/** A shovel that has moved nothing for this long is started again. After a node failure it can hang for good. */
const stalledSeconds = 30;

/**
 * Runs shovels until every source is empty and no shovel is left. A shovel acknowledges a message only after its target
 * confirmed it, and its own state is never taken as proof. The shovels of a killed run are kept, because a restart
 * would duplicate messages. Throws TimedOut if nothing moves within the time limit of the state. With `keepsLinksOut`,
 * all shovels start together, and the virtual host then refuses every connection.
 */
export async function moveMessages(
  run: MigrationRun,
  moves: readonly Move[],
  route: Route = { from: run.record.vhost, to: run.record.vhost },
  { keepsLinksOut = false } = {},
): Promise<void> {
  const { clock, signal } = run.engine;
  const active = await stopShovels(run, route, new Set(moves.map(({ name }) => name)));
  const sources = moves.map(({ source }) => source);
  const startedAt = clock.now();
  let [total, fewest, isDone, isGuarded] = [0, Number.POSITIVE_INFINITY, false, !needsGuard(run)];
  const stalls = new Stalls();
  const [everEmptied, refilled] = [new Set<string>(), new Set<string>()];
  const stop = (some: readonly Move[]) =>
    run.each(some, ({ name }) => stopShovel(run, route, name).then(() => active.delete(name)));
  const start = (some: readonly Move[]) =>
    run.each(some, async (move) => {
      await startShovel(run, route, move, bytesInFlight * Math.min(1, parallelShovels / some.length));
      active.add(move.name);
    });
  const advance = async (): Promise<true | string> => {
    const queues = await run.countedQueues(sources, route.from);
    const waiting = moves.filter(({ source }) => messagesIn(queues, source) > 0);
    const emptied = moves.filter(({ name, source }) => active.has(name) && messagesIn(queues, source) === 0);
    isDone = waiting.length === 0 && active.size === 0;
    for (const { source } of waiting) if (everEmptied.has(source)) refilled.add(source);
    for (const { source } of emptied) everEmptied.add(source);
    const stalled = waiting.filter(
      ({ name, source }) => active.has(name) && stalls.isNew(name, messagesIn(queues, source), clock.now()),
    );
    for (const { source } of stalled)
      run.warn(`queue ${source} has not become shorter for ${stalledSeconds} s, so its shovel is started again`);
    await stop([...emptied, ...stalled]);
    const idle = waiting.filter(({ name }) => !active.has(name));
    if (!isGuarded && waiting.length > 0) {
      await declareGuard(run, route.to);
      isGuarded = true;
    }
    if (!keepsLinksOut) await start(idle.slice(0, Math.max(0, parallelShovels - active.size)));
    else if (idle.length > 0) {
      await stop(moves.filter(({ name }) => active.has(name)));
      await admitOnly(run, moves.length, () => start(moves));
    }
    const left = sum(waiting.map(({ source }) => messagesIn(queues, source)));
    const hasAdvanced = left < fewest;
    [total, fewest] = [Math.max(total, left), Math.min(fewest, left)];
    const progress = progressText(total, left, (clock.now() - startedAt) / 1000);
    if (left > 0) run.report(progress);
    return isDone || hasAdvanced || progress;
  };
  try {
    while (!isDone) {
      const askedAt = clock.now();
      await run.wait(advance);
      // Each poll asks every queue, so a slow answer earns a longer pause.
      if (fewest > 0) await clock.sleep(Math.min(1000, 100 + clock.now() - askedAt), signal);
    }
  } catch (cause) {
    if (!(cause instanceof TimedOut)) throw cause;
    // A shovel can hang with unacknowledged messages. Deleting it returns them to their queue.
    await run.wait(() => stopShovels(run, route).then(() => true), { timeout: stalledSeconds });
    if (refilled.size > 0 && fewest === 0) {
      const hint =
        'A federation link, a static shovel or the dead letters of another queue fill them. Stop that source, then continue.';
      throw new TimedOut(`messages still arrive in ${joinNames([...refilled])}`, { hint, cause });
    }
    const stuck = moves.filter(({ name }) => active.has(name)).map(({ source }) => source);
    const hint = `An alarm or a full target queue stops a shovel; the broker's log has the reason. A federation link or static shovel can also keep the source filled. Check: ${commandToType('health')}`;
    throw new TimedOut(`messages do not leave ${joinNames(stuck) || route.from}: ${cause.message}`, { hint, cause });
  }
}

/** Finds the shovels whose source has stopped shrinking. */
class Stalls {
  readonly #lowest = new Map<string, { count: number; since: number }>();

  /** True only once until the source shrinks again: each restart can duplicate messages, and none ends an alarm. */
  isNew(shovel: string, count: number, now: number): boolean {
    const lowest = this.#lowest.get(shovel);
    if (lowest === undefined || count < lowest.count) {
      this.#lowest.set(shovel, { count, since: now });
      return false;
    }
    if (now - lowest.since < stalledSeconds * 1000) return false;
    lowest.since = Number.POSITIVE_INFINITY;
    return true;
  }
}

async function startShovel(run: MigrationRun, { from, to }: Route, move: Move, memory: number) {
  const { name, source, backlog } = move;
  const size = backlog?.bytes && backlog.messages ? backlog.bytes / backlog.messages : undefined;
  const exchange = await openTarget(run, to, move);
  await putShovel(run.api, { name, from, to, source, exchange, prefetch: prefetchFor(size, memory) });
}

/** Returns the exchange that the shovel publishes to. */
async function openTarget(run: MigrationRun, vhost: string, { name, target }: Move): Promise<string> {
  if ('queue' in target) {
    if (!isTemporary({ name: target.queue })) return openEntrance(run.api, vhost, target.queue);
    await declareEntrance(run, vhost, name, target.queue, {
      args: needsGuard(run) ? { 'alternate-exchange': guard } : {},
    });
    return name;
  }
  if (!target.internal) return target.exchange;
  // A shovel may not publish to an internal exchange.
  await declareEntrance(run, vhost, name, target.exchange, { kind: 'exchange' });
  return name;
}

const guard = `${temporaryPrefix}guard`;
/** The lasting entrances get the guard from a policy, because an argument would stay. */
const guardPolicy = `${guard}-entrances`;

const needsGuard = ({ version }: MigrationRun): boolean => losesBindings(version);

/** Declares the alternate exchange of the entrances. Its queue refuses every message, which then stays in its source. */
async function declareGuard(run: MigrationRun, vhost: string): Promise<void> {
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
  await run.each(names, (name) => isFound(deleteExchange(api, vhost, name)));
  if (!needsGuard(run)) return;
  await isFound(deletePolicy(api, vhost, guardPolicy));
  await isFound(deleteQueue(api, vhost, guard));
  await isFound(deletePolicy(api, vhost, guard));
}

/** Deletes the migration's shovels except the `wanted` ones. Returns the names of those that remain. */
export async function stopShovels(run: MigrationRun, route: Route, wanted = new Set<string>()): Promise<Set<string>> {
  const names = (await listParameters(run.api))
    .filter((parameter) => parameter.component === 'shovel' && parameter.vhost === route.from && isTemporary(parameter))
    .map(({ name = '' }) => name);
  await run.each(
    names.filter((name) => !wanted.has(name)),
    (name) => stopShovel(run, route, name),
  );
  return new Set(names.filter((name) => wanted.has(name)));
}

async function stopShovel({ api }: MigrationRun, { from, to }: Route, name: string): Promise<void> {
  await isFound(deleteParameter(api, { component: 'shovel', vhost: from, name }));
  await isFound(deleteExchange(api, to, name));
}
