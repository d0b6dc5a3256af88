import { commandToType } from '../../advice.js';
import { getMessages } from '../../api/messages.js';
import { isFound } from '../../api/not-found.js';
import { hasStatisticsDisabled } from '../../api/overview.js';
import { listPolicies } from '../../api/policies.js';
import { listQueues, type Queue } from '../../api/queues.js';
import { getVhost } from '../../api/vhosts.js';
import { joinNames } from '../../checks/message-parts.js';
import { typeOfQueue } from '../../cluster/definitions/quorum/convert.js';
import { counted } from '../../format/prose.js';
import type { ClosingWords } from '../engine/procedure.js';
import { lockOut, refuseAllConnections, restoreAccess, returnPermissions, setConnectionLimit } from './access.js';
import { besideStates, copyTopology, federate, isDeclarable, nextCommands, stopFederation } from './beside.js';
import { removeTemporaryExchanges } from './holding.js';
import { checkRoom } from './in-place.js';
import { type MigrationRun, messagesIn, quorumCountSeconds, sum } from './migration-run.js';
import { moveMessages, stopShovels } from './move.js';
import { policyDefinitionOf } from './plan/window-checks.js';
import { directionOf, limitOf, temporaryName } from './record.js';

/**
 * Ends a migration to a new virtual host: closes one of the two and moves its messages to the other. The closed one is
 * not deleted, because no deletion of a virtual host can demand that it is empty.
 */
export async function emptyVhost(run: MigrationRun, into: string): Promise<ClosingWords> {
  const [from, to] = directionOf(run.record);
  const exists = await isFound(getVhost(run.api, from));
  if (exists && !run.record.done.includes('move-out')) await run.always('lock-out', () => lockOut(run, from));
  await run.once('move-out', async () => {
    if (exists || from !== into) await stopFederation(run, into);
    if (exists) await run.wait(() => moveRest(run, from, to));
  });
  const rest = exists ? [...(await run.queues(from)).values()] : [];
  await run.always('clean-up', async () => {
    await removeTemporaryExchanges(run, to);
    if (exists) await restoreAccess(run, { staysClosed: true });
    await returnPermissions(run);
    await run.deleteRecord();
  });
  if (!exists) return { message: `virtual host ${from} does not exist, so no message was moved to ${to}` };
  const left = namesOf(rest.filter((queue) => typeOfQueue(queue) === 'stream' || queue.messages !== 0));
  return {
    message: `moved ${counted(sum(run.record.counted ?? []), 'message')} from ${from} to ${to}; ${from} now refuses all connections`,
    hint: [
      left.length === 0
        ? `Its queues are empty. To delete it: ${commandToType('delete_vhost', [from])}`
        : `These streams and queues could not be moved, and keep their messages in ${from}: ${joinNames(left)}`,
      `To open it again: ${commandToType('set_vhost_limits', ['{"max-connections":-1}'], { vhost: from })}`,
    ].join('\n'),
  };
}

const namesOf = (queues: readonly Queue[]): readonly string[] => queues.map(({ name = '' }) => name);

/** Returns true once the queues are empty while no connection is allowed. */
async function moveRest(run: MigrationRun, from: string, to: string): Promise<true | string> {
  const { api, engine } = run;
  const movable = async () => {
    const queues = await run.countedQueues(namesOf([...(await run.queues(from)).values()].filter(isMovable)), from);
    return [...queues.values()].filter(isMovable);
  };
  await setConnectionLimit(api, from, undefined);
  const quorum = namesOf((await movable()).filter((queue) => typeOfQueue(queue) === 'quorum'));
  if (quorum.length > 0) {
    run.report('the quorum queues have not published their counts yet');
    await engine.clock.sleep(quorumCountSeconds * 1000, engine.signal);
  }
  const full = (await movable()).filter(({ messages }) => messages !== 0);
  const backlogs = await prepareTargets(run, from, to, full);
  if (run.record.counted === undefined) await run.save({ counted: full.map(({ messages = 0 }) => messages) });
  const moves = namesOf(full).map((name) => ({
    name: temporaryName(name, 'out'),
    source: name,
    target: { queue: name },
    backlog: backlogs.get(name),
  }));
  await moveMessages(run, moves, { from, to });
  // Only a fetch asks the leader of a quorum queue. It puts a message back, if there is one.
  for (const name of quorum) {
    const found = await getMessages(api, from, name, { count: 1, ackmode: 'ack_requeue_true', truncate: 1 });
    if (found.length > 0) return `queue ${name} is not empty yet`;
  }
  await refuseAllConnections(run, from);
  const refilled = namesOf((await movable()).filter(({ messages }) => messages !== 0));
  return refilled.length === 0 || `messages still arrive in ${joinNames(refilled)}`;
}

/** An auto-delete queue would vanish with its messages if its shovel stopped early. */
export const isMovable = (queue: Queue): boolean =>
  typeOfQueue(queue) !== 'stream' && !queue.auto_delete && isDeclarable(queue);

/** Declares the missing targets and checks the length limits of all. Returns the backlog of each source. */
async function prepareTargets(run: MigrationRun, from: string, to: string, sources: readonly Queue[]) {
  const { api } = run;
  const before = await run.queues(to);
  const missing = sources.filter(({ name = '' }) => !before.has(name));
  if (missing.length > 0) {
    run.warn(
      `queues that exist only in ${from} are copied to ${to} with their type unchanged: ${joinNames(namesOf(missing))}`,
    );
    await copyTopology(run, [from, to], missing);
  }
  const [targets, policies, operatorPolicies] = await Promise.all([
    run.queues(to),
    listPolicies(api, to),
    listPolicies(api, to, 'operator-policies'),
  ]);
  const statistics = (await hasStatisticsDisabled(api))
    ? []
    : await listQueues(api, from, ['messages', 'message_bytes']);
  const sizes = new Map(statistics.map((queue) => [queue.name, Number(queue.message_bytes) / Number(queue.messages)]));
  return new Map(
    sources.map(({ name = '', messages = 0 }) => {
      const target = targets.get(name) ?? {};
      const policy = policyDefinitionOf(target, { policies, operatorPolicies }, run.version);
      const size = Number.isFinite(sizes.get(name)) ? Number(sizes.get(name)) : 0;
      const total = messages + messagesIn(targets, name);
      checkRoom(run, name, total, limitOf('max-length', target.arguments, policy));
      checkRoom(run, name, Math.round(total * size), limitOf('max-length-bytes', target.arguments, policy), 'byte');
      return [name, { messages, bytes: messages * size }];
    }),
  );
}

/** Undoes an interrupted `emptyVhost`: both virtual hosts serve clients again. Moved messages stay where they are. */
export async function reopenVhost(run: MigrationRun, into: string): Promise<ClosingWords> {
  const [from, to] = directionOf(run.record);
  await run.always('let-in', async () => {
    await stopShovels(run, { from, to });
    await restoreAccess(run);
  });
  await run.always('federate', () => federate(run, into));
  await returnPermissions(run);
  await run.save({ way: 'beside', done: besideStates, aborting: false, counted: undefined });
  return { message: `clients may use both ${from} and ${to}`, hint: nextCommands(run.record).join('\n') };
}
