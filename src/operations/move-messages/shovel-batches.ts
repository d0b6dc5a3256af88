// One shovel for the whole move would count refused messages as moved, count from zero after a restart, and use up a
// delivery limit within seconds on a full target. So each shovel moves one batch, and then deletes itself.

import { deleteParameter, getParameter } from '../../api/parameters.ts';
import { isFound } from '../../api/refusals.ts';
import { asUnknown, CheckFailed, CliError, Locked, TimedOut } from '../../errors.ts';
import { openEntrance } from '../../queues/rules/entrance.ts';
import { hasLateRoom, readQueueFacts } from '../../queues/rules/queue-facts.ts';
import { reviveShovelSupervisors } from '../../runs/steps/shovel-supervisor.ts';
import { prefetchFor, putShovel } from '../../runs/steps/shovels.ts';
import { commandToType } from '../../text/advice.ts';
import { alarmText } from './checks.ts';
import { type Batch, type CountedQueue, checkHealth, type MoveRun, movePrefix } from './move-run.ts';
import { Pace } from './pace.ts';
import { answers, findShovelApi } from './shovel-node.ts';

/** Moves the planned number of messages, or fewer if the source runs empty. Throws TimedOut if a batch does not end. */
export async function moveWithShovels(run: MoveRun, target: string): Promise<void> {
  try {
    await moveBatches(run, target);
  } catch (error) {
    if (run.engine.signal.aborted || (error instanceof CliError && !(error instanceof Locked))) await giveUpBatch(run);
    await reviveShovelSupervisors(run.engine, error);
    throw error;
  }
}

async function moveBatches(run: MoveRun, target: string): Promise<void> {
  const { vhost, source } = run.options;
  const pace = new Pace(run);
  if (run.progress.batch !== undefined) await endBatch(run, pace, target, run.progress.batch);
  const recountRefused = async (full: CountedQueue) => {
    const doubtful = pace.takeDoubtful(full);
    if (doubtful > 0) await run.recount(0, doubtful);
  };
  const chooseApi = async ([from, to]: readonly CountedQueue[] = []) => {
    const ends = from && to ? ([from, to] as const) : await run.queues(source, target);
    return (await findShovelApi(run.engine.cluster, vhost, ...ends)) ?? run.api;
  };
  let shovelApi = await chooseApi(run.surveyed);
  // If rejected messages keep the source long, every recount finds that nothing has moved.
  let budget = 2 * run.left;
  while (run.left > 0) {
    if (budget <= 0)
      throw new CheckFailed(
        `queue ${source} does not become shorter, and queue ${target} may have refused its messages`,
        {
          hint: 'Compare the lengths of both queues. Then resume to send the rest, or abort.',
        },
      );
    if (shovelApi !== run.api && !(await answers(shovelApi))) shovelApi = await chooseApi();
    const ready = await countReady(run);
    if (ready === 0) return;
    const wanted = Math.min(run.left, ready, prefetchFor(run.planned.meanBytes));
    const size = await pace.awaitRoom(target, wanted, recountRefused);
    budget -= size;
    // A target that was deleted and declared again has lost its entrance.
    const exchange = await openEntrance(run.api, vhost, target);
    await run.save({ batch: { size, isSound: false }, batches: run.progress.batches + 1 });
    const { name } = shovelOf(run);
    await putShovel(shovelApi, { name, from: vhost, to: vhost, source, exchange, prefetch: size, count: size });
    const batch = { size, isSound: true };
    await run.save({ batch });
    await endBatch(run, pace, target, batch);
  }
}

const shovelOf = ({ options, engine, progress }: MoveRun) => ({
  component: 'shovel',
  vhost: options.vhost,
  name: `${movePrefix}${engine.run}.${progress.batches}`,
});

/** The count of a quorum queue can be from a moment at which the last shovel held its messages. */
async function countReady(run: MoveRun): Promise<number> {
  const [{ type, counts }] = await run.queues(run.options.source);
  if (type !== 'quorum' || run.areCountsCurrent) return counts.ready;
  if (counts.messages > 0) return counts.messages;
  await run.awaitCurrentCounts();
  return countReady(run);
}

/** Waits for the end of the batch and counts it. After a kill, the shovel completes the batch alone. */
async function endBatch(run: MoveRun, pace: Pace, target: string, { size, isSound }: Batch): Promise<void> {
  const startedAt = run.engine.clock.now();
  const end = await awaitShovel(run, target);
  if (end !== 'complete') {
    await run.save({ batch: { size, isSound: false } });
    await stopShovel(run);
  }
  pace.sent(target, size);
  let [queue] = await run.queues(target);
  if (size >= run.left && hasLateRoom(queue)) {
    await run.awaitCurrentCounts();
    [queue] = await run.queues(target);
  }
  // A shovel also counts the messages that a full or stopped target refused.
  const mayHaveRefused = !pace.roomIn(queue) || run.faultAt >= startedAt;
  if (isSound && end === 'complete' && !mayHaveRefused)
    await run.save({ moved: run.progress.moved + size, batch: undefined });
  else await run.recount(size, Math.max(0, pace.takeDoubtful(queue) - size));
  if (end === 'stalled' && (await countReady(run)) > 0) throw await stalledError(run);
}

/** A shovel waits for its full count, even if other consumers have emptied the source. */
async function awaitShovel(
  run: MoveRun,
  target: string,
): Promise<'complete' | 'target down' | 'source empty' | 'stalled'> {
  const { clock, signal } = run.engine;
  const startedAt = clock.now();
  for (let pause = 50; ; pause = Math.min(1000, pause * 1.3)) {
    await clock.sleep(pause, signal);
    let exists = true;
    await run.wait(async () => {
      exists = (await getParameter(run.api, shovelOf(run))) !== undefined;
      return true;
    });
    if (!exists) return 'complete';
    run.report();
    if (pause < 1000) continue;
    const [source] = await run.queues(run.options.source);
    if (source.counts.messages === 0) return 'source empty';
    // The shovel would spend the rest of its count on the next few messages.
    const targets = await readQueueFacts(run.engine.cluster, run.options.vhost, [target]).catch(asUnknown);
    if (targets?.get(target)?.counts === undefined) return 'target down';
    if (clock.now() - Math.max(startedAt, run.faultAt) >= run.timeout * 1000) return 'stalled';
  }
}

/**
 * The messages that the shovel holds return to the source. Store the batch as not sound first: a resumed run takes a
 * sound batch without a shovel for complete.
 */
const stopShovel = (run: MoveRun): Promise<boolean> => isFound(deleteParameter(run.api, shovelOf(run)));

/** After Ctrl-C, a shovel gets this many ms to complete its batch. */
const graceMs = 3000;

/** Leaves no shovel behind a pause. If no node answers, the resumed run finds it. */
async function giveUpBatch(run: MoveRun): Promise<void> {
  const { batch } = run.progress;
  const { clock, signal } = run.engine;
  if (batch === undefined) return;
  try {
    // A batch that ends by itself keeps the count exact, and duplicates nothing.
    for (const end = clock.now() + graceMs; signal.aborted && clock.now() < end; await clock.sleep(200))
      if ((await getParameter(run.api, shovelOf(run))) === undefined) return;
    await run.store({ batch: { ...batch, isSound: false } });
    await stopShovel(run).catch(async (error: unknown) => {
      // A failed deletion may have taken effect.
      if ((await getParameter(run.api, shovelOf(run))) !== undefined) throw error;
      await reviveShovelSupervisors(run.engine, error);
    });
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Locked) throw error;
    const { name, vhost } = shovelOf(run);
    const next = run.progress.batch?.isSound
      ? 'Do not delete the shovel yourself: a resumed move would count the whole batch as moved, although some of it may still be in the source queue. Resume or abort the move.'
      : `To stop it: ${commandToType('clear_parameter', ['shovel', name], { vhost })}`;
    const message = `shovel ${name} may still move its batch, because it could not be deleted: ${error.message}\n${next}`;
    run.engine.emit({ event: 'warning', message });
  }
}

async function stalledError(run: MoveRun): Promise<TimedOut> {
  const alarm = await alarmText(run.api);
  const causes =
    "The source may have an exclusive or single active consumer, or the broker refused a message: see the broker's log.";
  return new TimedOut(
    `a batch has not left queue ${run.options.source} in ${run.timeout} s${alarm ? `: ${alarm}` : ''}`,
    {
      hint: alarm === undefined ? `${causes}\n${checkHealth()}` : checkHealth(),
    },
  );
}
