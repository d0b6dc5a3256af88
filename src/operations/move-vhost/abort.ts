// Returns the messages that have moved, and opens the source.

import { listVhostLimits } from '../../api/limits.ts';
import { listVhostPermissions } from '../../api/permissions.ts';
import { joinNames } from '../../checks/finding.ts';
import { openingCommand } from '../../cluster/stored-runs/vhost-moves.ts';
import { fetchBroker } from '../../definitions/import-preview.ts';
import { asUnknown, CheckFailed, CliError, Interrupted, Locked } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import { allowsUnreachedNode, type Engine } from '../../runs/engine/engine.ts';
import type { Abort, ClosingWords } from '../../runs/engine/procedure.ts';
import { withTimeLimit } from '../../runs/engine/wait-until.ts';
import { borrowPermissions, returnPermissions } from '../../runs/vhosts/permissions.ts';
import { commandInCluster, lines } from '../../text/advice.ts';
import { describeReturn } from './arrival.ts';
import { openSource, withTarget } from './both-sides.ts';
import { compareDefinitions, isCopied, isMoved } from './compare.ts';
import { copyQueues } from './copy.ts';
import { readDefinitions } from './definitions.ts';
import type { OpenCluster, VhostMovePlan } from './options.ts';
import { isStillClosed, keptIn, type MoveRecord } from './record.ts';
import { moveCommand, type Side } from './side.ts';
import { askTarget, hasFinished, mayBeOutdated, noteServed, openAsBefore, servesUnrecorded } from './standing.ts';
import { keepLeases, Transfer } from './transfer.ts';

/** Seconds for which the clients stay out while no message returns. */
const patience = 10;

export async function planAbort(engine: Engine<VhostMovePlan>, openCluster: OpenCluster): Promise<Abort> {
  const source = await openSource(engine);
  const { vhost, from, to, opened, counted: begun } = source.record;
  await askBothSides(source, openCluster, false);
  const course = opened
    ? `${to} may serve ${vhost} already, so an abort does not undo the move, and returns no message.`
    : begun
      ? `The messages that have moved to ${to} return to ${from}, which then opens.`
      : `No message has moved, and ${from} serves ${vhost}.`;
  // The run may have advanced while the question was open.
  return { lines: [course], go: async () => abortMove(await openSource(engine), openCluster) };
}

/** Changes nothing. Throws CheckFailed if the side that an abort would open may not be the only one to serve. */
async function askBothSides(source: Side, openCluster: OpenCluster, isCurrent: boolean) {
  const { engine, record } = source;
  const { vhost, from, to, opened, closed } = record;
  const answer = await askTarget(source, openCluster);
  const resume = `${engine.commands().resume} --take-over`;
  const refusal = (found: string, hint: string, accept?: CliError['accept']) =>
    new CheckFailed(`nothing was changed, because ${found}`, { hint, accept });
  if (hasFinished(source, answer) && answer?.mayBeRebuilt) {
    if (allowsUnreachedNode(engine)) return undefined;
    throw refusal(
      `${to} accepts clients in ${vhost}, but has neither the record of this run nor the messages that have moved`,
      `Either the move has finished and consumers have taken the messages, or ${to} has lost its data and got its definitions again.\nTo end the run as a finished move, which leaves ${to} serving and ${from} closed: ${resume}`,
      {
        override: 'unreached-node',
        findings: [],
        lead: `If ${to} has lost its data, stop its clients and open ${from}`,
      },
    );
  }
  if (hasFinished(source, answer))
    throw refusal(
      `the two records disagree: ${to} serves ${vhost}, but the record on ${from} says that it has not opened yet`,
      `Each cluster keeps a record of this run. The move has finished, but ${from} has lost its last steps, probably when a network partition healed. To end the run, which leaves ${to} serving and ${from} closed: ${resume}`,
    );
  if (servesUnrecorded(source, answer)) {
    const limits = { ...(await listVhostLimits((await openCluster(to)).api, vhost))[0]?.value, 'max-connections': 0 };
    throw refusal(
      `${to} accepts clients in ${vhost}, although this run has closed it there`,
      lines(
        !record.aborting && `To finish the move: ${resume}`,
        `To abort it, close ${to} again first: ${commandInCluster(to, 'set_vhost_limits', [JSON.stringify(limits)], { vhost })}`,
      ),
    );
  }
  if (opened && closed && source.isStored && answer?.isOpen === false && !(await isStillClosed(source.api, record)))
    throw refusal(
      `${from} accepts clients in ${vhost}, although its messages have moved to ${to}`,
      `To close ${from} again and finish the move: ${resume}`,
    );
  const isVouchedFor = allowsUnreachedNode(engine) || engine.plan.options.overrides.includes('lost-changes');
  if (answer === undefined && closed && !opened && !isCurrent && !isVouchedFor && (await mayBeOutdated(source)))
    throw refusal(
      `${to} does not report whether it already accepts clients in ${vhost}`,
      `The move had almost finished, and after a partition of ${from} its record can be outdated.`,
      {
        override: 'lost-changes',
        findings: [],
        lead: `If you are certain that ${to} has not opened, open ${from} now`,
      },
    );
  return answer;
}

/** The source opens even if the target does not answer. `isCurrent` says that this process knows how far the run is. */
export async function abortMove(source: Side, openCluster: OpenCluster, isCurrent = false): Promise<ClosingWords> {
  const { vhost, run, from, to, opened, hook, aborting } = source.record;
  // That record is the result of another run.
  if (opened && !source.isStored) return { message: 'it had changed nothing' };
  const answer = await askBothSides(source, openCluster, isCurrent);
  // The end of a partition has undone the record of an abort.
  const hasReturned = answer?.record?.run === run && answer.record.ended;
  await source.save(opened ? {} : { aborting: true, ...(hasReturned && { ended: true }) });
  const back = hook !== undefined && !opened && `Your hook has run. Point the applications at ${from} again.`;
  if (!opened && (source.record.counted === undefined || answer === undefined || hasReturned)) await source.open();
  // A process that was killed while it connected has left the limit lifted.
  if (opened && source.record.access !== undefined) await source.close();
  try {
    const words = await withTarget(source, openCluster, (target) =>
      opened ? letMoveStand(source, target) : moveBack(source, target, aborting),
    );
    return { ...words, hint: lines(back, words.hint || undefined) };
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Locked || error instanceof Interrupted) throw error;
    if (!opened) await source.open();
    const left = source.record.counted && !source.record.ended ? `, but ${to} may still have some of its messages` : '';
    const standing = opened ? `${vhost} stays closed on ${from}` : `${from} serves ${vhost}${left}`;
    const lead =
      left && !opened && answer !== undefined
        ? `If the messages cannot return, end it and leave them on ${to}`
        : `If ${to} is lost for good, end it without that cluster`;
    if (!allowsUnreachedNode(source.engine))
      throw new CheckFailed(`${standing}: ${error.message}`, {
        hint: lines(back, error.hint),
        accept: { override: 'unreached-node', findings: [], lead },
        cause: error,
      });
    await source.disconnect();
    await returnPermissions(source);
    await source.store(opened ? { ...source.record, counted: undefined, ended: true } : undefined);
    const unlock = commandInCluster(to, 'clear_global_parameter', ['rabbitctl_lock']);
    return {
      message: standing,
      hint: lines(
        back,
        left !== '' && !opened && restText(to),
        `Once ${to} is reachable again, remove any leftover run lock there: ${unlock}`,
        !opened && reopeningText(source.record),
      ),
    };
  }
}

export const reopeningText = ({ vhost, from, to }: Pick<MoveRecord, 'vhost' | 'from' | 'to'>): string =>
  lines(
    `${to} may still be closed. If other applications need ${vhost} there, first revoke the permissions of each user whose application stays on ${from}: ${commandInCluster(to, 'clear_permissions', ['USER'], { vhost })}`,
    `Then look up its limits: ${commandInCluster(to, 'list_vhost_limits', [], { vhost })}`,
    `This command opens the virtual host by replacing all its limits, so add any limit besides max-connections to it: ${openingCommand(to, vhost, {})}`,
  );

/** Names the users who can reach both sides once the target is open again. */
async function sharedUsersText(source: Side, target: Side): Promise<string | false> {
  const { vhost, name: to } = target;
  const [ours = [], theirs = []] = await Promise.all(
    [source, target].map(async ({ api }) => (await listVhostPermissions(api, vhost)).map(({ user = '' }) => user)),
  );
  const shared = ours.filter((user) => theirs.includes(user) && user !== target.user);
  return (
    shared.length > 0 &&
    lines(
      `These users can connect to both clusters: ${joinNames(shared)}`,
      `Revoke the permissions of each user that no application on ${to} needs: ${commandInCluster(to, 'clear_permissions', ['USER'], { vhost })}`,
    )
  );
}

const uncompared =
  'The counts could not be compared. After a fault, some messages may be there twice. If a node has restarted, it has dropped the non-persistent ones.';

const restText = (to: string): string =>
  `Do not purge the queues on ${to}: a later move with --allow-queued-messages keeps their messages.`;

async function letMoveStand(source: Side, target: Side): Promise<ClosingWords> {
  const { vhost, from, to, closed } = source.record;
  await target.open(closed?.maxConnections);
  return {
    message: `${to} serves ${vhost}, and on ${from} that virtual host stays closed to clients`,
    hint: lines(
      `To fetch any messages that ${from} still has: ${moveCommand(source, target)}`,
      `To go back: ${moveCommand(target, source)}`,
    ),
  };
}

/** A target that did not serve stays closed: clients that know both addresses must not use both. */
async function moveBack(source: Side, target: Side, isRepeated = false): Promise<ClosingWords> {
  const { vhost, from, to } = source.record;
  // An attempt that was killed may have left the limit lifted.
  if (target.record.closed) await target.close().then(() => noteServed(source, target));
  const mustReturn = source.record.counted !== undefined && !source.record.ended;
  const giveUp = async (error: unknown): Promise<ClosingWords> => {
    if (!(error instanceof CliError) || error instanceof Locked || error instanceof Interrupted) throw error;
    if (allowsUnreachedNode(source.engine)) {
      await target.save({ hasRest: true });
      return { message: `${from} serves ${vhost}, but ${to} keeps some of its messages`, hint: restText(to) };
    }
    const own = target.record.served && `${to} refuses its own clients too, until the abort has ended.`;
    throw Object.assign(error, { hint: lines(error.hint, own) });
  };
  const words = mustReturn
    ? await returnMessages(source, target, isRepeated).catch(giveUp)
    : { message: `${from} serves ${vhost}` };
  await source.open();
  // What the clients of the target publish from now on is theirs.
  await source.save({ ended: true });
  await openAsBefore(target);
  const standing = target.record.closed
    ? `${vhost} stays closed on ${to}. To open it for a rehearsal: ${await target.openingCommand()}`
    : target.record.served &&
      lines(
        `${to} is open again for the users that it had before the run and its rehearsals. It keeps the other copied definitions.`,
        await sharedUsersText(source, target),
      );
  return { ...words, hint: lines(words.hint || undefined, standing) };
}

async function returnMessages(source: Side, target: Side, isRepeated: boolean): Promise<ClosingWords> {
  const { vhost, from, to, counted: expected = [] } = source.record;
  const broker = await fetchBroker(source.api, source.version);
  const read = ({ cluster }: Side) => readDefinitions(cluster, vhost);
  const { queues } = await read(source);
  const [own, filled] = [new Set(queues.map(({ name }) => name)), new Set(expected.map(({ name }) => name))];
  const transfer = new Transfer(target, source, {
    // The source may have a queue that it would refuse to declare today, and may have lost one by its lease.
    selects: (queue) =>
      own.has(queue.name)
        ? queue.type !== 'stream' && isCopied(queue)
        : filled.has(queue.name) && isMoved(queue, broker),
    beforeMoving: async () => {},
    declare: async (names) => {
      const { missing } = compareDefinitions(await read(target), await read(source), broker, true);
      await copyQueues(source, missing, names);
    },
  });
  // The clients of the source must not wait for this. The transfer reports a target that fails.
  const there = await withTimeLimit(source.engine.clock, 3, read(target)).catch(asUnknown);
  const theirs = there?.queues.filter(({ name }) => !own.has(name)) ?? [];
  const stopRenewing = keepLeases([source, target], [...queues, ...theirs]);
  let balance: string | undefined;
  try {
    await source.always('move-back', async () => {
      await borrowPermissions(source, vhost, { toEnter: true });
      if (source.record.closed)
        balance = await transfer
          .untilEmpty({ timeout: patience })
          .then(() => withTimeLimit(source.engine.clock, patience, describeReturn(source, target)))
          .catch(asUnknown);
      await source.open();
      source.engine.emit({ event: 'note', message: `${from} serves ${vhost} again` });
      const before = transfer.total;
      await transfer.untilEmpty({ settles: true });
      if (transfer.total > before) balance = undefined;
    });
  } finally {
    await stopRenewing();
  }
  const mixed = queues
    .filter(({ name, counts }) => counts?.messages && transfer.moved.get(name))
    .map(({ name }) => name);
  const shared = [...keptIn(target.record)].flatMap(([name, count]) => (own.has(name) ? `${name} (${count})` : []));
  return {
    message: `${from} serves ${vhost}, and got ${counted(transfer.total, 'message')} back${isRepeated ? ' in this attempt' : ''}`,
    hint: lines(
      balance === undefined ? uncompared : balance || undefined,
      mixed.length > 0 && `In these queues, the returned messages may now follow newer ones: ${joinNames(mixed)}`,
      shared.length > 0 &&
        `${to} keeps the first messages of these queues, as many as it had before the run: ${joinNames(shared)}`,
    ),
  };
}
