// A shovel returns a refused message to its source and gets it again at once, so a quorum queue would reach its delivery
// limit within moments and drop it. Such a queue is emptied into a buffer first: a holding queue without any limit.
// A buffer is a quorum queue too, because a classic queue refuses messages while its node is down.

import { setConnectionLimit } from '../../api/limits.ts';
import { deleteQueue, type Queue } from '../../api/queues.ts';
import { isFound } from '../../api/refusals.ts';
import { declareQueue } from '../../api/topology.ts';
import { CheckFailed } from '../../errors.ts';
import { allEmpty } from '../../queues/prove-empty.ts';
import { reassignPolicies } from '../../queues/quorum/policies.ts';
import type { Settings } from '../../queues/quorum/settings.ts';
import { deliveryLimitOf } from '../../queues/rules/delivery-limit.ts';
import { deadLetterRoute } from '../../queues/rules/policy.ts';
import { awaitQuorumCounts, noRoomError, readPolicies, withoutRoom } from './counts.ts';
import { askIfEmpty } from './empty-queues.ts';
import { removeEntrances } from './entrances.ts';
import { policyKinds, putTemporaryPolicy, removeTemporaryPolicies } from './holding.ts';
import type { MigrationRun } from './migration-run.ts';
import { type Move, moveMessages, type Route } from './move.ts';
import { removeOldReplicas } from './old-replicas.ts';
import { buffersOf } from './plan/operator-policies.ts';
import { temporaryName } from './plan/record.ts';
import type { Backlog } from './plan/speed.ts';
import { isPlaceholder } from './plan/targets.ts';
import { quorumWithoutLimit } from './quorum-sources.ts';
import { stopShovels } from './shovel-pool.ts';

export const bufferOf = (queue: string): string => temporaryName(queue, 'holding');

/** Moves the messages of the sources and of all buffers to the queues of the same names in another virtual host. */
export async function moveAcross(
  run: MigrationRun,
  route: Route,
  sources: readonly Queue[],
  backlogs: ReadonlyMap<string, Backlog>,
): Promise<void> {
  const { from } = route;
  const policyOf = await readPolicies(run, from);
  const isLimited = (queue: Queue) => deliveryLimitOf(queue, policyOf(queue), run.version) !== undefined;
  const limited = sources.filter(isLimited);
  const out = (name: string, role: 'out' | 'relay', queue: string): Move => ({
    name: temporaryName(name, role),
    source: name,
    target: { queue },
    backlog: backlogs.get(name),
  });
  const direct = sources.filter((queue) => !isLimited(queue)).map(({ name = '' }) => out(name, 'out', name));
  // Even an empty move would stop the shovels that a killed run has left for a later one.
  if (direct.length > 0) await moveMessages(run, direct, route);
  if (limited.length > 0) {
    await declareBuffers(run, from, limited, policyOf);
    await moveMessages(
      run,
      limited.map(({ name = '' }) => out(name, 'relay', bufferOf(name))),
      { from, to: from },
    );
  }
  const onward = (run.record.buffered ?? []).map((name) => fromBuffer(name, backlogs.get(name)));
  await stopShovels(run, route, new Set(onward.map(({ name }) => name)));
  if (onward.length === 0) return;
  await awaitQuorumCounts(run);
  await moveMessages(run, onward, route);
}

const fromBuffer = (queue: string, backlog?: Backlog): Move => ({
  name: temporaryName(queue, 'in'),
  source: bufferOf(queue),
  target: { queue },
  backlog,
});

async function declareBuffers(
  run: MigrationRun,
  vhost: string,
  queues: readonly Queue[],
  policyOf: (queue: Queue) => Settings,
) {
  await run.save({ buffered: [...new Set([...(run.record.buffered ?? []), ...queues.map(({ name = '' }) => name)])] });
  for (const kind of policyKinds) await putTemporaryPolicy(run, vhost, kind, buffersOf(queues));
  const present = await run.queues(vhost);
  await run.each(
    'declaring holding queues',
    queues.filter(({ name = '' }) => !present.has(bufferOf(name)) || isPlaceholder(present.get(bufferOf(name)))),
    async (queue) => {
      await removeOldReplicas(run, vhost, bufferOf(queue.name ?? ''));
      const { exchange, routingKey } = deadLetterRoute(queue.arguments, policyOf(queue));
      const args = {
        ...quorumWithoutLimit(run),
        ...(exchange !== undefined && { 'x-dead-letter-exchange': exchange, 'x-dead-letter-routing-key': routingKey }),
      };
      return declareQueue(run.api, vhost, bufferOf(queue.name ?? ''), {
        durable: true,
        auto_delete: false,
        arguments: args,
      });
    },
  );
  await reassignPolicies(run.api, vhost, run.version);
}

/** Returns the buffered messages to their sources and deletes the buffers. No shovel of the run may be running. */
export async function returnBuffered(run: MigrationRun, vhost: string): Promise<void> {
  const { buffered = [], access } = run.record;
  if (buffered.length === 0) return;
  if (access !== undefined) await setConnectionLimit(run.api, vhost, undefined);
  await awaitQuorumCounts(run);
  const full = await withoutRoom(run, vhost, buffered, (name) => [bufferOf(name)]);
  const moves = buffered.filter((name) => !full.includes(name)).map((name) => fromBuffer(name));
  await moveMessages(run, moves, { from: vhost, to: vhost });
  if (full.length > 0) throw noRoomError(run, full);
  await run.wait(async () => allEmpty(await askIfEmpty(run, buffered.map(bufferOf), { vhost, by: 'fetch' })));
  await removeBuffers(run, vhost);
}

/** The broker deletes a quorum queue even if it has messages, so a fetch must have found the buffers empty. */
export async function removeBuffers(run: MigrationRun, vhost: string): Promise<void> {
  const names = (run.record.buffered ?? []).map(bufferOf);
  if (names.length === 0) return;
  const answer = allEmpty(await askIfEmpty(run, names, { vhost, by: 'proven' }));
  if (answer !== true)
    throw new CheckFailed(`the holding queues in ${vhost} were not deleted, because ${answer}`, {
      hint: 'Abort the run: that returns the held messages to their queues.',
    });
  await run.each('deleting holding queues', names, (name) => isFound(deleteQueue(run.api, vhost, name)));
  await removeEntrances(run, vhost);
  await removeTemporaryPolicies(run, vhost);
  await run.save({ buffered: undefined });
}
