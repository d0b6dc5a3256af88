import type { NodeProgress } from '../../checks/survey/survey.ts';
import { memberNamed } from '../../cluster/stored-runs/member.ts';
import { CliError, FileError, Interrupted, Locked } from '../../errors.ts';
import { type Engine, hintWithCommand, Paused, runClusterState } from '../engine/engine.ts';
import { hasTurns, type TakeTurn } from '../engine/procedure.ts';
import type { RunResult } from '../records/event.ts';
import type { NodePlan } from '../records/plan.ts';
import { applicationReport } from '../steps/application-report.ts';
import { noteApplications, watchApplications } from '../steps/watch-applications.ts';
import { watchConsumers } from '../steps/watch-consumers.ts';
import { asLockHolder } from './guard-writes.ts';

/** Throws FileError if the journal cannot be written. */
export function announceStart({ plan, emit }: Engine, resumed: boolean): void {
  const { kind, target, erlang } = plan.options;
  emit({
    event: 'started',
    kind,
    cluster: plan.cluster,
    nodes: plan.nodes.map(({ name }) => name),
    resumed,
    ...(target !== undefined && { target }),
    ...(erlang !== undefined && { erlang }),
  });
}

/**
 * For a failure before the first step: a new run releases its lock, and a resumed one is paused again. Returns the
 * error to throw, which says so.
 */
export async function giveLockBack(engine: Engine, error: unknown, resumed: boolean): Promise<unknown> {
  const { resume, abort } = engine.commands();
  let outcome = resumed
    ? `The run is paused as before. To resume: ${resume}`
    : 'The run did not begin, and has released its lock.';
  try {
    await (resumed ? engine.lock.pause() : engine.lock.release());
  } catch (failure) {
    if (!(failure instanceof CliError)) throw failure;
    outcome = `The run still has its lock, because the attempt to ${resumed ? 'mark it as paused' : 'release it'} failed: ${failure.message}\n${resumed ? `To resume: ${resume}` : `To release it: ${abort}`}`;
  }
  if (!(error instanceof FileError)) return error;
  const hint = [error.hint ?? [], outcome].flat().join('\n');
  return new FileError(error.message, { exitCode: error.exitCode, hint, cause: error });
}

/**
 * Executes a plan from the cluster's current state: initial steps, each node's turn, final steps. The lock must already
 * be held. Returns a CliError as an outcome instead of throwing it.
 */
export async function execute(engine: Engine, resumed: boolean): Promise<RunResult> {
  const { plan, emit } = engine;
  const progress = new Map<string, NodeProgress>(plan.nodes.map(({ name, standing }) => [name, standing]));
  const result = await asLockHolder(engine, () => runProcedure(engine, progress, resumed));
  const ended = await engine.memberWatch.closing(result);
  const { error: _, ...fields } = ended;
  const { seconds, waited, asleep } = engine.stopwatch;
  const nodes = Object.fromEntries(progress);
  const report = applicationReport(engine, ended);
  emit({ event: 'ended', ...fields, ...report, nodes, seconds, waited, ...(asleep > 0 && { asleep }) });
  return { ...ended, waited };
}

async function runProcedure(engine: Engine, progress: Map<string, NodeProgress>, resumed: boolean): Promise<RunResult> {
  try {
    const { plan, spec } = engine;
    const { procedure } = spec;
    if (!hasTurns(procedure)) {
      const words = await procedure.run(engine);
      await runClusterState(engine, 'release', () => engine.lock.release());
      return { outcome: 'done', ...(words ?? spec.texts.done(plan)) };
    }
    const { inOrder, before, allNodes, takeTurn, after, watchesTurns } = procedure;
    const nodes = resumed && inOrder !== undefined ? await inOrder(engine, progress) : plan.nodes;
    // Handle out-of-service nodes first: they must not wait for the preparation of the others.
    const outOfService =
      resumed && inOrder !== undefined ? nodes.filter(({ name }) => progress.get(name) === 'half-way') : [];
    await runTurns(engine, takeTurn, outOfService, progress);
    // A resumed run repeats the comparisons that may have paused it, and a hop follows other steps.
    if (inOrder !== undefined || [...progress.values()].every((one) => one === 'done')) await watchConsumers(engine);
    const followsStep = plan.options.partOf !== undefined || (resumed && [...progress.values()].includes('done'));
    if (watchesTurns) await (followsStep ? watchApplications : noteApplications)(engine);
    await before(engine);
    await allNodes?.(engine, progress);
    const others = nodes.filter((node) => !outOfService.includes(node));
    await runTurns(engine, takeTurn, others, progress, watchesTurns);
    await after(engine, progress);
    const { closing } = engine;
    return {
      outcome: 'done',
      ...spec.texts.done(plan, closing),
      ...(procedure.closingHint && { hint: await procedure.closingHint(engine) }),
      ...(closing !== undefined && { afterwards: closing.afterwards }),
    };
  } catch (error) {
    const paused = await pauseRun(engine, error);
    const advice = engine.spec.texts.whilePaused?.(engine.plan);
    return advice === undefined ? paused : { ...paused, hint: [paused.hint ?? [], advice].flat().join('\n') };
  }
}

async function runTurns(
  engine: Engine,
  takeTurn: TakeTurn,
  nodes: readonly NodePlan[],
  progress: Map<string, NodeProgress>,
  watches = false,
): Promise<void> {
  const { emit } = engine;
  const doneBefore = [...progress.values()].filter((value) => value === 'done').length;
  for (const node of nodes) {
    if (progress.get(node.name) === 'done') {
      emit({ event: 'node-done', node: node.name, seconds: 0, already: true });
      continue;
    }
    const member = memberNamed(engine, node.name);
    if (member === undefined) throw new Paused('gate', `${node.name} is no longer a member`, { node: node.name });
    await takeTurn(engine, member, node, (now) => progress.set(node.name, now));
    await watchConsumers(engine, node.name);
    if (watches) await watchApplications(engine);
    await pauseAfterCanary(engine, progress, doneBefore);
  }
}

/** Pauses for the operator after the canary nodes. A run resumed past that point does not ask again. */
async function pauseAfterCanary(
  engine: Engine,
  progress: Map<string, NodeProgress>,
  doneBefore: number,
): Promise<void> {
  const { alreadyDone = 0, options } = engine.plan;
  const { canary: count } = options;
  const done = [...progress.values()].filter((value) => value === 'done').length;
  const turns = done - alreadyDone;
  if (count === undefined || turns !== count || doneBefore - alreadyDone >= count || done === progress.size) return;
  const question = `${done} of ${progress.size} nodes ${done === 1 ? 'is' : 'are'} done. Continue with the others?`;
  // --yes does not answer this prompt: the operator asked for the pause to inspect the cluster.
  if (!engine.person || !(await engine.confirm(question))) {
    throw new Paused('canary', `stopped after ${turns} node${turns === 1 ? '' : 's'}, as requested`);
  }
}

/** Whatever stopped the run, the lock stays in the cluster, marked as paused. */
async function pauseRun(engine: Engine, error: unknown): Promise<RunResult> {
  if (!(error instanceof CliError) && !engine.signal.aborted) {
    engine.lock.drop();
    throw error;
  }
  const lost = error instanceof Locked;
  if (lost) engine.lock.drop();
  else {
    // The side of the majority must learn of the pause.
    await engine.memberWatch.look();
    await engine.lock.pause().catch((failure: unknown) => {
      if (!(failure instanceof CliError)) throw failure;
      if (failure instanceof Locked) return;
      engine.emit({
        event: 'warning',
        message: `the cluster lock could not be marked as paused: ${failure.message}`,
      });
    });
  }
  if (!(error instanceof CliError)) return { outcome: 'paused', reason: 'interrupted', message: 'interrupted' };
  const reason =
    error instanceof Paused ? error.reason : error instanceof Interrupted ? 'interrupted' : lost ? 'lock' : 'gate';
  const hint = hintWithCommand(engine, error, 'resume');
  return {
    outcome: 'paused',
    reason,
    message: error.message,
    error,
    ...(error.node !== undefined && { node: error.node }),
    ...(hint !== '' && { hint }),
    ...(error.accept?.findings.length && {
      accept: { override: error.accept.override, findings: error.accept.findings },
    }),
  };
}
