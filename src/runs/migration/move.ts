import { listQueues } from '../../api/queues.ts';
import { joinNames } from '../../checks/finding.ts';
import { asUnknown, TimedOut } from '../../errors.ts';
import { countColumns, findWithheld } from '../../queues/withheld-messages.ts';
import { commandToType } from '../../text/advice.ts';
import { localUri, progressText } from '../steps/shovels.ts';
import { withheldBlockers } from '../vhosts/withheld-findings.ts';
import { admitOnly } from './federated.ts';
import { type MigrationRun, sum } from './migration-run.ts';
import type { Backlog } from './plan/speed.ts';
import { ShovelPool, stopShovels } from './shovel-pool.ts';
import { SourceCounts } from './source-counts.ts';

export { localUri, progressText };

/** The move of all messages of one queue. */
export interface Move {
  /** Of the shovel, and of the exchange in front of a temporary queue or an internal exchange. */
  readonly name: string;
  readonly source: string;
  readonly target: { readonly queue: string } | { readonly exchange: string; readonly internal: boolean };
  /** Gives the mean size of the messages. */
  readonly backlog?: Backlog | undefined;
  /** Keeps a queue with `expires` alive. It is called at each poll while the source has messages. */
  readonly renew?: (() => Promise<void>) | undefined;
}

export interface Route {
  readonly from: string;
  readonly to: string;
}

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
  const shovels = new ShovelPool(run, route, await stopShovels(run, route, new Set(moves.map(({ name }) => name))));
  const counts = new SourceCounts(run, route.from, sourcesOf(moves));
  const lengthOf = ({ source }: Move) => counts.of(source);
  const running = () => moves.filter((move) => shovels.has(move));
  const startedAt = clock.now();
  let [total, fewest, isDone, pauseMs] = [0, Number.POSITIVE_INFINITY, false, 0];
  let areLinksAdmitted = false;
  const stalls = new Stalls();
  const [everMoved, everEmptied, refilled] = [new Set<string>(), new Set<string>(), new Set<string>()];
  const advance = async (): Promise<true | string> => {
    const [askedAt, active] = [clock.now(), running()];
    await counts.refresh(sourcesOf(active));
    const waiting = moves.filter((move) => lengthOf(move) > 0);
    const emptied = active.filter((move) => lengthOf(move) === 0);
    isDone = waiting.length === 0 && active.length === 0;
    // Only long queues are waited for, and a slow answer earns a longer pause.
    pauseMs = active.length > 0 && emptied.length === 0 ? Math.min(1000, 100 + clock.now() - askedAt) : 0;
    for (const { source } of waiting) if (everEmptied.has(source)) refilled.add(source);
    const isNewSource = active.some(({ source }) => !everMoved.has(source));
    for (const { source } of active) everMoved.add(source);
    for (const { source } of emptied) everEmptied.add(source);
    const stalled = waiting.filter((move) => shovels.has(move) && stalls.isNew(move.name, lengthOf(move), clock.now()));
    for (const { source } of stalled)
      run.warn(`queue ${source} has not become shorter for ${stalledSeconds} s, so its shovel is started again`);
    await run.each(
      'keeping queues from expiring',
      waiting.flatMap(({ renew }) => renew ?? []),
      (renew) => renew(),
    );
    await shovels.stopDoubtful();
    await shovels.stop([...emptied, ...stalled]);
    const idle = waiting.filter((move) => !shovels.has(move));
    // AMQP cannot count a quorum queue while a shovel consumes from it.
    const mayCount = !keepsLinksOut && run.directCounts?.way === 'amqp' && running().length === 0;
    const counted = mayCount ? idle.filter(({ source }) => counts.isQuorum(source) && !everMoved.has(source)) : [];
    for (const { source } of counted) everMoved.add(source);
    if (counted.length > 0) await shovels.moveCounted(counted, lengthOf);
    else if (!keepsLinksOut) await shovels.fill(idle, lengthOf);
    else if (idle.length > 0 || (areLinksAdmitted && waiting.length > 0)) {
      await shovels.stop(running());
      areLinksAdmitted = true;
      await admitOnly(run, moves.length, () => shovels.startAll(moves));
      areLinksAdmitted = false;
    }
    const left = sum(waiting.map(lengthOf));
    // Dead letters may have filled a queue while it waited, so progress counts from its first move.
    if (isNewSource) fewest = Number.POSITIVE_INFINITY;
    const hasAdvanced = left < fewest;
    [total, fewest] = [Math.max(total, left), Math.min(fewest, left)];
    const progress = progressText(total, left, (clock.now() - startedAt) / 1000);
    if (left > 0) run.report(progress);
    return isDone || hasAdvanced || counted.length > 0 || progress;
  };
  try {
    while (!isDone) {
      await run.wait(advance);
      if (pauseMs > 0) await clock.sleep(pauseMs, signal);
    }
  } catch (cause) {
    if (!(cause instanceof TimedOut)) throw cause;
    if (refilled.size > 0 && fewest === 0) {
      const hint =
        'A federation link, a static shovel or the dead letters of another queue fill them. Stop that source, then continue.';
      throw new TimedOut(`messages still arrive in ${joinNames([...refilled])}`, { hint, cause });
    }
    const stuck = sourcesOf(running());
    const withheld = await findWithheldOf(run, route.from, stuck).catch(asUnknown);
    const [obstacle] = withheldBlockers(route.from, withheld ?? []);
    if (obstacle !== undefined) throw new TimedOut(obstacle.problem, { hint: obstacle.advice, cause });
    const hint = `An alarm or a full target queue stops a shovel; the broker's log has the reason. A federation link or static shovel can also keep the source filled. Check: ${commandToType('health')}`;
    throw new TimedOut(`messages do not leave ${joinNames(stuck) || route.from}: ${cause.message}`, {
      hint: hint + copiedLimits(run),
      cause,
    });
  }
}

async function findWithheldOf({ api }: MigrationRun, vhost: string, names: readonly string[]) {
  const queues = (await listQueues(api, vhost, countColumns)).filter(({ name = '' }) => names.includes(name));
  return findWithheld(api, vhost, queues);
}

/** A change of the original policy no longer reaches a converted queue. */
function copiedLimits({ record }: MigrationRun): string {
  const names = record.copies
    .filter(({ definition }) => 'max-length' in definition || 'max-length-bytes' in definition)
    .map(({ name }) => name);
  return names.length === 0
    ? ''
    : `\nConverted queues take their length limits from these new policies: ${joinNames(names)}`;
}

const sourcesOf = (moves: readonly Move[]): readonly string[] => moves.map(({ source }) => source);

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
