import { keepingLeases } from '../../amqp/keep-leases.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { deleteParameter, listParameters } from '../../api/parameters.ts';
import { isFound } from '../../api/refusals.ts';
import { allInOrder } from '../../async/side-by-side.ts';
import { asUnknown } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import { readQueueFacts } from '../../queues/rules/queue-facts.ts';
import { type Engine, runClusterState } from '../../runs/engine/engine.ts';
import type { ClosingWords, ClusterProcedure } from '../../runs/engine/procedure.ts';
import { commandToType } from '../../text/advice.ts';
import { type MoveProgress, MoveRun, moveOptionsOf, movePrefix, readProgress } from './move-run.ts';
import type { MovePlan } from './options.ts';
import { returnToOrigins } from './origin-batches.ts';
import { describePausedMove, readPausedMoves } from './paused-moves.ts';
import { planMove } from './plan.ts';
import { reportArrival } from './report.ts';
import { moveWithShovels } from './shovel-batches.ts';

/** Moves a counted number of messages out of a queue. At every moment, each is in the source, in its target or in both. */
export const moveMessages: ClusterProcedure = {
  plan: planMove,
  async run(engine) {
    let words: ClosingWords | undefined;
    await runClusterState(engine, 'move', async (timeout) => {
      words = await engine.stopwatch.waiting(() => move(new MoveRun(engine, timeout)));
    });
    await runClusterState(engine, 'clean-up', () => cleanUp(engine));
    return words;
  },
  async progress({ api }, plan, run) {
    const others = (await readPausedMoves(api))
      .filter(({ lock }) => lock.run !== run)
      .map(
        (other) => `Also, ${describePausedMove(other)}: ${commandToType('move-messages', ['status', other.lock.run])}`,
      );
    return { details: [standingText(plan, await readProgress(api, run)), ...others] };
  },
  planAbort: async (engine) => ({
    lines: [
      `The move from queue ${moveOptionsOf(engine.plan.options).source} ends. Messages that have moved stay in their target.`,
    ],
    async go() {
      await cleanUp(engine);
      const progress = await readProgress(engine.cluster.api, engine.run);
      const moved = { messages: progress?.moved ?? 0, exact: !progress?.isEstimate && !progress?.batch };
      return { message: standingText(engine.plan, progress), moved };
    },
  }),
};

async function move(run: MoveRun): Promise<ClosingWords> {
  await run.open();
  if (!run.progress.isComplete) {
    const { vhost, to, filter } = run.options;
    const { cluster } = run.engine;
    // The batches wait for a target that does not answer, and the plan has warned of its lease.
    const targets = run.surveyed?.slice(1) ?? (await readQueueFacts(cluster, vhost, run.targets).catch(asUnknown));
    const warn = (message: string) => run.engine.emit({ event: 'warning', message });
    await keepingLeases(cluster, [...(targets?.values() ?? [])], { vhost, url: cluster.amqpUrl, warn }, () =>
      to === undefined || filter ? returnToOrigins(run) : moveWithShovels(run, to),
    );
    await run.save({ isComplete: true });
  }
  await run.demandOneSide();
  return reportArrival(run);
}

/** Also removes what an earlier move left, if its lock was deleted by hand. */
async function cleanUp({ cluster: { api }, plan, lock }: Engine): Promise<void> {
  const { vhost } = moveOptionsOf(plan.options);
  const [, moves, shovels] = await allInOrder([lock.check(), readPausedMoves(api), shovelsIn(api, vhost)]);
  const paused = moves.map((other) => `${movePrefix}${other.lock.run}`);
  const isLeft = (name: string) => name.startsWith(movePrefix) && !paused.some((start) => name.startsWith(start));
  for (const name of shovels.filter(isLeft)) await isFound(deleteParameter(api, { component: 'shovel', vhost, name }));
}

const shovelsIn = async (api: ManagementApi, vhost: string): Promise<readonly string[]> =>
  (await listParameters(api)).flatMap(({ name = '', ...parameter }) =>
    parameter.component === 'shovel' && parameter.vhost === vhost ? [name] : [],
  );

function standingText({ options, move: planned }: MovePlan, progress: MoveProgress | undefined): string {
  const { source, to = 'their origins' } = moveOptionsOf(options);
  const { moved = 0, isEstimate, batch } = progress ?? {};
  const more = batch === undefined ? '' : `, and up to ${batch.size} more in the last batch`;
  return `${isEstimate ? 'about ' : ''}${moved} of ${counted(planned?.messages ?? 0, 'message')} moved from ${source} to ${to}${more}`;
}
