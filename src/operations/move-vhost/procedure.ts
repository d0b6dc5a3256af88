import { asUnknown, CheckFailed, CliError, Locked } from '../../errors.ts';
import { duration } from '../../format/time-text.ts';
import type { Engine } from '../../runs/engine/engine.ts';
import type { ClosingWords, ClusterProcedure } from '../../runs/engine/procedure.ts';
import { withTimeLimit } from '../../runs/engine/wait-until.ts';
import { watchFlows } from '../../runs/steps/watch-flows.ts';
import { commandInCluster, commandToType, lines } from '../../text/advice.ts';
import { abortMove, planAbort } from './abort.ts';
import { openSource, withTarget } from './both-sides.ts';
import { Move } from './move.ts';
import { moveOptionsOf, type OpenCluster, type VhostMovePlan } from './options.ts';
import { planMove } from './plan.ts';
import type { Side } from './side.ts';
import { askTarget, hasFinished, openAsBefore } from './standing.ts';
import { closedVhosts, progressOf } from './status.ts';

/** Moves a virtual host to another cluster. Each message is in the source, in the target or in both, and at most one serves. */
export const moveVhost = (openCluster: OpenCluster): ClusterProcedure<VhostMovePlan> => ({
  plan: (cluster, _nodes, options, signal) => planMove(cluster, openCluster, options, signal),
  run: (engine) => run(engine, openCluster),
  progress: (cluster, plan, id) => progressOf(cluster, openCluster, plan, id),
  withoutRun: closedVhosts,
  planAbort: (engine) => planAbort(engine, openCluster),
});

async function run(engine: Engine<VhostMovePlan>, openCluster: OpenCluster): Promise<ClosingWords> {
  const { vhost, from, to, maxOutage } = moveOptionsOf(engine.plan.options);
  const timeUp = new AbortController();
  const source = await openSource({ ...engine, signal: AbortSignal.any([engine.signal, timeUp.signal]) });
  const answer = source.isStored && source.record.closed ? await askTarget(source, openCluster) : undefined;
  if (hasFinished(source, answer)) {
    source.warn(
      `${to} serves ${vhost} already. ${from} has lost the last steps of this run, probably when a network partition healed`,
    );
    if (answer?.mayBeRebuilt)
      source.warn(`the queues of ${to} are empty. If ${to} was rebuilt, it has lost the messages that had moved`);
    await source.save({ opened: true, aborting: undefined });
  }
  if (source.record.aborting || (answer?.record?.run === engine.run && answer.record.ended))
    throw new CheckFailed('this run is partly aborted and cannot be resumed', {
      hint: `Complete the abort: ${engine.commands().abort}`,
    });
  let serving: string | undefined;
  let target: Side | undefined;
  let timer: NodeJS.Timeout | undefined;
  const outage = {
    begin: () => {
      if (maxOutage !== undefined) timer = setTimeout(() => timeUp.abort(), maxOutage * 1000);
    },
    end: () => clearTimeout(timer),
  };
  try {
    if (!source.isStored && engine.plan.vhostMove?.isRest !== Boolean(source.record.opened))
      throw new CheckFailed(`${vhost} has moved, or was opened, since the plan`, {
        hint: 'Abort this run, and plan again.',
      });
    await source.save();
    return await withTarget(source, openCluster, (side) => {
      target = side;
      return new Move(source, side, (words) => {
        serving = words;
      }).run(outage);
    }).then(async (words) => {
      await watchApplications(engine, openCluster, words);
      return words;
    });
  } catch (error) {
    outage.end();
    if (serving && error instanceof CliError) Object.assign(error, { hint: lines(error.hint, serving) });
    const { closed, opened, counted, hook, ended } = source.record;
    const isExpected = error instanceof CliError || source.engine.signal.aborted;
    if (!isExpected || error instanceof Locked || opened || ended) throw error;
    if (closed === undefined) {
      if (counted === undefined) await letOwnClientsIn(target);
      throw error;
    }
    // The signal of `source` may have fired.
    const reopen = async () => (await openSource(engine)).open().then(() => true);
    const isOpen = counted === undefined && hook === undefined && (await reopen().catch(asUnknown));
    // A paused run has no process that could watch the time.
    if (maxOutage !== undefined && !engine.signal.aborted && hook !== 'done') {
      const cause = timeUp.signal.aborted
        ? `the downtime has reached ${duration(maxOutage)}`
        : (error as Error).message;
      source.warn(`aborting, because ${cause}`);
      const words = await abortMove(await openSource(engine), openCluster, target !== undefined).catch((failure) => {
        // A pause would offer that for `resume`, which refuses a run that is partly aborted.
        throw failure instanceof CliError ? Object.assign(failure, { accept: undefined }) : failure;
      });
      return { ...words, outcome: 'aborted', message: `the run was aborted, because ${cause}; ${words.message}` };
    }
    if (isOpen) await letOwnClientsIn(target);
    const restart = `If the remedy needs a restart of ${to}, such as a new max_message_size, abort first. A restart drops the non-persistent messages that have moved there, and ${from} no longer has them.`;
    if (counted && error instanceof CliError) Object.assign(error, { hint: lines(error.hint, restart) });
    source.warn(
      isOpen
        ? `no message has moved, and ${source.name} serves again`
        : `clients cannot connect to ${vhost} on either cluster until you resume or abort this run`,
    );
    throw error;
  }
}

/** A pause before the first message has moved need not keep out the applications that the target had. */
async function letOwnClientsIn(target: Side | undefined): Promise<void> {
  if (target === undefined) return;
  const warn = (error: unknown) =>
    asUnknown(error) ?? target.warn(`${target.name} refuses its own clients too, until you resume or abort this run`);
  await withTimeLimit(target.engine.clock, 5, openAsBefore(target)).catch(warn);
}

/** Without a hook, nothing has sent the applications to the target yet. */
async function watchApplications(engine: Engine<VhostMovePlan>, openCluster: OpenCluster, words: ClosingWords) {
  const { options } = engine.plan;
  if (options.hookSwitch === undefined) return;
  await watchFlows({ ...engine, cluster: await openCluster(moveOptionsOf(options).to) }).catch((error: unknown) => {
    const doctor = [commandToType('doctor'), commandInCluster(moveOptionsOf(options).to, 'doctor')] as const;
    if (error instanceof CliError) Object.assign(error, { hint: error.hint?.replace(doctor[0], () => doctor[1]) });
    const back = 'Before you go back, end this run with resume or abort. Neither moves a message any more.';
    engine.emit({ event: 'note', message: lines(words.message, words.hint, back) });
    throw error;
  });
}
