// Returns the messages that have moved, and opens the source.

import { whoAmI } from '../../api/users.js';
import { joinNames } from '../../checks/finding.js';
import { fetchBroker } from '../../definitions/import-preview.js';
import { asUnknown, CheckFailed, CliError, Interrupted, Locked } from '../../errors.js';
import { counted } from '../../format/prose.js';
import { allowsUnreachedNode, type Engine } from '../../runs/engine/engine.js';
import type { Abort, ClosingWords } from '../../runs/engine/procedure.js';
import { followMajority } from '../../runs/nodes/majority-side.js';
import { borrowPermissions, returnPermissions } from '../../runs/vhosts/permissions.js';
import { commandInCluster, lines } from '../../text/advice.js';
import { faultOf, openSource, succeedsSoon, withTarget } from './both-sides.js';
import { compareDefinitions, isCopied, isMoved } from './compare.js';
import { copyQueues } from './copy.js';
import { readDefinitions } from './definitions.js';
import type { OpenCluster, VhostMovePlan } from './options.js';
import { moveCommand, type Side } from './side.js';
import { keepLeases, Transfer } from './transfer.js';

/** Seconds for which the clients stay out while no message returns. */
const patience = 10;

export async function planAbort(engine: Engine<VhostMovePlan>, openCluster: OpenCluster): Promise<Abort> {
  const { vhost, from, to, opened, counted: begun } = (await openSource(engine)).record;
  const course = opened
    ? `${to} may serve ${vhost} already, so the move stands, and no message returns.`
    : begun
      ? `All messages in the queues of ${vhost} on ${to} return to ${from}, which then opens.`
      : `No message has moved, and ${from} serves ${vhost}.`;
  // The run may have advanced while the question was open.
  return { lines: [course], go: async () => abortMove(await openSource(engine), openCluster) };
}

/** The source opens even if the target does not answer: that is closed until the record says otherwise. */
export async function abortMove(source: Side, openCluster: OpenCluster): Promise<ClosingWords> {
  const { vhost, from, to, opened, hook, aborting } = source.record;
  // That record is the result of another run.
  if (opened && !source.isStored) return { message: 'it had changed nothing' };
  await source.save(opened ? {} : { aborting: true });
  const back = hook !== undefined && !opened && `Your hook has run. Point the applications at ${from} again.`;
  const askTarget = async () => {
    const cluster = await openCluster(to);
    await followMajority(cluster);
    await whoAmI(cluster.api);
  };
  if (!opened && (source.record.counted === undefined || !(await succeedsSoon(source.engine, askTarget()))))
    await source.open();
  // A process that was killed while it connected has left the limit lifted.
  if (opened && source.record.access !== undefined) await source.close();
  try {
    const words = await withTarget(source, openCluster, (target) =>
      opened ? letMoveStand(source, target) : moveBack(source, target, aborting),
    );
    return { ...words, hint: lines(back, words.hint) };
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Locked || error instanceof Interrupted) throw error;
    if (!opened) await source.open();
    const left = source.record.counted && !source.record.ended ? `, but ${to} may still have some of its messages` : '';
    const standing = opened ? `${vhost} stays closed on ${from}` : `${from} serves ${vhost}${left}`;
    const lacksTarget = await openCluster(to).then((cluster) => faultOf(source.engine, cluster, to), asUnknown);
    const mayGiveUp = !left || lacksTarget !== undefined;
    if (!allowsUnreachedNode(source.engine))
      throw new CheckFailed(`${standing}: ${error.message}`, {
        hint: lines(
          back,
          error.hint,
          `The run is still open. Mend the cause, and then: ${source.engine.commands().abort}`,
        ),
        ...(mayGiveUp && {
          accept: {
            override: 'unreached-node',
            findings: [`${to} is lost`],
            lead: `If ${to} is lost for good, end it without that cluster`,
          },
        }),
        cause: error,
      });
    await source.disconnect();
    await returnPermissions(source);
    await source.store(opened ? { ...source.record, counted: undefined, ended: true } : undefined);
    const unlock = commandInCluster(to, 'clear_global_parameter', ['rabbitctl_lock']);
    const rest =
      left &&
      !opened &&
      `Do not purge the queues on ${to}: a later move with --allow-queued-messages keeps their messages.`;
    return {
      message: standing,
      hint: lines(back, rest || undefined, `If ${to} has the lock of this run when it returns: ${unlock}`),
    };
  }
}

async function letMoveStand(source: Side, target: Side): Promise<ClosingWords> {
  const { vhost, from, to, closed } = source.record;
  await target.open(closed?.maxConnections);
  return {
    message: `${to} serves ${vhost}, and ${from} stays closed`,
    hint: lines(
      `To fetch any messages that ${from} still has: ${moveCommand(source, target)}`,
      `To go back: ${moveCommand(target, source)}`,
    ),
  };
}

async function moveBack(source: Side, target: Side, isRepeated = false): Promise<ClosingWords> {
  const { vhost, from, to } = source.record;
  const mustReturn = source.record.counted !== undefined && !source.record.ended;
  // An attempt that was killed may have left the limit lifted.
  if (target.record.closed) await target.close();
  const hint =
    target.record.closed && `It stays closed on ${to}. To open it for a rehearsal: ${await target.openingCommand()}`;
  if (!mustReturn) return { message: `${from} serves ${vhost}`, ...(hint && { hint }) };
  const broker = await fetchBroker(source.api, source.version);
  const read = ({ cluster }: Side) => readDefinitions(cluster, vhost);
  const { queues } = await read(source);
  const own = new Set(queues.map(({ name }) => name));
  const transfer = new Transfer(target, source, {
    // The source may have a queue that it would refuse to declare today.
    selects: (queue) => (own.has(queue.name) ? queue.type !== 'stream' && isCopied(queue) : isMoved(queue, broker)),
    beforeMoving: async () => {},
    declare: async (names) => {
      const { missing } = compareDefinitions(await read(target), await read(source), broker, true);
      await copyQueues(source, missing, names);
    },
  });
  const stopRenewing = keepLeases([source, target], queues);
  try {
    await source.always('move-back', async () => {
      await borrowPermissions(source, vhost);
      if (source.record.closed) await transfer.untilEmpty({ timeout: patience }).catch(asUnknown);
      if (source.record.closed) await source.open();
      source.engine.emit({ event: 'note', message: `${from} serves ${vhost} again` });
      await transfer.untilEmpty({ settles: true });
    });
  } finally {
    await stopRenewing();
  }
  const mixed = queues
    .filter(({ name, counts }) => counts?.messages && transfer.moved.get(name))
    .map(({ name }) => name);
  return {
    message: `${from} serves ${vhost}, and got ${counted(transfer.total, 'message')} back${isRepeated ? ' in this attempt' : ''}`,
    hint: lines(
      'If a fault has interrupted the move, some messages may be there twice.',
      mixed.length > 0 && `In these queues, the returned messages may now follow newer ones: ${joinNames(mixed)}`,
      hint,
    ),
  };
}
