import { connectionLimit } from '../../api/limits.ts';
import { deleteParameter, listParameters } from '../../api/parameters.ts';
import { isFound } from '../../api/refusals.ts';
import { deleteExchange } from '../../api/topology.ts';
import { requestsAtOnce } from '../../async/side-by-side.ts';
import { DataError } from '../../errors.ts';
import { reviveShovelSupervisors } from '../steps/shovel-supervisor.ts';
import { bytesInFlight, prefetchFor, putShovel } from '../steps/shovels.ts';
import { declareGuard, entrancesOf, exchangeOf, needsGuard, openEntrances, openTarget } from './entrances.ts';
import type { MigrationRun } from './migration-run.ts';
import type { Move, Route } from './move.ts';
import { isTemporary } from './plan/record.ts';

/** Shovels that run at a time for long queues, and for short ones. Both share the same memory. */
const [longShovels, shortShovels] = [4, 64];
const sharedBytes = longShovels * bytesInFlight;
const leastBytes = sharedBytes / shortShovels;

/** A counted shovel never ends if one of its messages expires. */
const countedMs = 4000;

/** The running shovels of one move of many queues. */
export class ShovelPool {
  /** The bytes that each running shovel may hold, by its name. */
  readonly #running: Map<string, number>;
  /** Their start or deletion failed, but may have taken effect. */
  readonly #doubtful = new Set<Move>();
  /** The exchanges whose bindings were read back, and that no shovel has used since. */
  #open: Set<string> | undefined;
  #most = shortShovels;
  /** The numbers of messages after which the shovels that start now delete themselves. */
  #countOf: ((move: Move) => number) | undefined;

  readonly run: MigrationRun;
  readonly route: Route;

  constructor(run: MigrationRun, route: Route, running: Iterable<string>) {
    this.run = run;
    this.route = route;
    this.#running = new Map([...running].map((name) => [name, bytesInFlight]));
  }

  has({ name }: Move): boolean {
    return this.#running.has(name);
  }

  /** Starts as many of the moves as there is room for. */
  async fill(moves: readonly Move[], lengthOf: (move: Move) => number): Promise<void> {
    if (moves.length === 0) return;
    await this.#prepare(moves);
    let free = [...this.#running.values()].reduce((rest, bytes) => rest - bytes, sharedBytes);
    const chosen = new Map<Move, number>();
    for (const move of moves) {
      const bytes = bytesFor(move, lengthOf(move));
      if (bytes > free || this.#running.size + chosen.size >= this.#most) break;
      chosen.set(move, bytes);
      free -= bytes;
    }
    try {
      await this.#start(chosen);
    } catch (error) {
      // A broker can limit the number of shovels. Any other refusal comes again.
      if (!(error instanceof DataError) || this.#most === longShovels || this.#running.size < longShovels) throw error;
      this.#most = longShovels;
      this.run.warn(`only ${longShovels} queues move at a time, because the broker refused a shovel: ${error.message}`);
    }
  }

  /** Like `fill`, with shovels that end by themselves after `lengthOf` messages. Waits a few seconds for that. */
  async moveCounted(moves: readonly Move[], lengthOf: (move: Move) => number): Promise<void> {
    const { clock, signal } = this.run.engine;
    this.#countOf = lengthOf;
    await this.fill(moves, lengthOf).finally(() => {
      this.#countOf = undefined;
    });
    for (const end = clock.now() + countedMs; this.#running.size > 0 && clock.now() < end;) {
      await clock.sleep(50, signal);
      const left = new Set(await listShovels(this.run, this.route));
      for (const name of this.#running.keys()) if (!left.has(name)) this.#running.delete(name);
    }
    this.run.lists.forget();
  }

  async startAll(moves: readonly Move[]): Promise<void> {
    await this.#prepare(moves);
    await this.#start(new Map(moves.map((move) => [move, Math.min(bytesInFlight, sharedBytes / moves.length)])));
  }

  /** Their exchanges stay until the clean-up. */
  stop(moves: readonly Move[]): Promise<void> {
    for (const move of moves) this.#doubtful.add(move);
    return changeShovels(this.run, 'stopping shovels', moves, async (move) => {
      await deleteShovel(this.run, this.route, move.name);
      this.#running.delete(move.name);
      this.#doubtful.delete(move);
    });
  }

  /** After a failed request, this makes `has` right again. */
  async stopDoubtful(): Promise<void> {
    if (this.#doubtful.size > 0) await this.stop([...this.#doubtful]);
  }

  async #prepare(moves: readonly Move[]): Promise<void> {
    if (this.#open !== undefined) return;
    const { run, route } = this;
    if (needsGuard(run)) await declareGuard(run, route.to);
    // Shovels count towards the limit, and must not use up the connections of clients.
    if (moves.length > longShovels && Number(await connectionLimit(run.api, route.to)) > 0) this.#most = longShovels;
    this.#open = await openEntrances(run, route.to, entrancesOf(run, moves));
  }

  async #start(moves: ReadonlyMap<Move, number>): Promise<void> {
    const { run, route } = this;
    const closed = [...moves.keys()].filter((move) => !this.#open?.has(exchangeOf(move)));
    await run.each('declaring exchanges', closed, (move) => openTarget(run, route.to, move));
    await changeShovels(run, 'starting shovels', [...moves], async ([move, bytes]) => {
      const { name, source } = move;
      const exchange = exchangeOf(move);
      this.#open?.delete(exchange);
      this.#doubtful.add(move);
      const shovel = { ...route, name, source, exchange, prefetch: prefetchFor(meanSize(move), bytes) };
      await putShovel(run.api, this.#countOf ? { ...shovel, count: this.#countOf(move) } : shovel);
      this.#running.set(name, bytes);
      this.#doubtful.delete(move);
    });
  }
}

const meanSize = ({ backlog }: Move): number | undefined =>
  backlog?.bytes && backlog.messages ? backlog.bytes / backlog.messages : undefined;

/** Returns the least share of the memory in which a shovel can hold its whole queue, or else the full share. */
function bytesFor(move: Move, length: number): number {
  const size = meanSize(move);
  let bytes = leastBytes;
  while (bytes < bytesInFlight && (prefetchFor(size, bytes) < length || bytes < Number(size))) bytes *= 2;
  return bytes;
}

const shovelGapMs = 15;

/**
 * A cluster starts and stops shovels under one lock, and a request that finds it taken sleeps for up to 8 s
 * (rabbit_shovel_locks). So the requests overlap only on the network, and arrive one after the other.
 */
async function changeShovels<T>(
  run: MigrationRun,
  doing: string,
  items: readonly T[],
  change: (item: T) => Promise<void>,
): Promise<void> {
  const { clock, signal } = run.engine;
  const inTransit = items.length > 1 ? Math.floor(((await run.roundTrip()) * 1000) / shovelGapMs) : 0;
  let sentAt = Number.NEGATIVE_INFINITY;
  const inTurn = async (item: T) => {
    const now = clock.now();
    sentAt = Math.max(now, sentAt + shovelGapMs);
    if (inTransit > 0 && sentAt > now) await clock.sleep(sentAt - now, signal);
    await change(item);
  };
  try {
    await run.each(doing, items, inTurn, Math.min(requestsAtOnce, 1 + inTransit));
  } catch (error) {
    await reviveShovelSupervisors(run.engine, error);
    throw error;
  }
}

/** Deletes the migration's shovels and their exchanges, except the `wanted` ones. Returns the names of those that remain. */
export async function stopShovels(run: MigrationRun, route: Route, wanted = new Set<string>()): Promise<Set<string>> {
  const names = await listShovels(run, route);
  const unwanted = names.filter((name) => !wanted.has(name));
  await changeShovels(run, 'stopping shovels', unwanted, async (name) => {
    await deleteShovel(run, route, name);
    await isFound(deleteExchange(run.api, route.to, name));
  });
  return new Set(names.filter((name) => wanted.has(name)));
}

const listShovels = async ({ api }: MigrationRun, { from }: Route): Promise<readonly string[]> =>
  (await listParameters(api))
    .filter((parameter) => parameter.component === 'shovel' && parameter.vhost === from && isTemporary(parameter))
    .map(({ name = '' }) => name);

const deleteShovel = ({ api }: MigrationRun, { from }: Route, name: string): Promise<boolean> =>
  isFound(deleteParameter(api, { component: 'shovel', vhost: from, name }));
