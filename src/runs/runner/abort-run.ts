import { drainedNodes, viewFrom } from '../../checks/facts/views.ts';
import { commandOf } from '../../cluster/stored-runs/run-kind.ts';
import { CheckFailed, CliError, Interrupted, TimedOut, Unavailable, UsageError } from '../../errors.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { allowsUnreachedNode, type Engine, hintWithCommand, type RunConsole } from '../engine/engine.ts';
import { openEngine } from '../engine/open-engine.ts';
import type { OperationSpec } from '../engine/operation-spec.ts';
import { type Abort, hasTurns, type NodeAfterAbort, type Procedure, type Rollback } from '../engine/procedure.ts';
import { isPlanMissing } from '../lock/run-lock.ts';
import { isMachineFailure } from '../reach/unreachable.ts';
import { exitCodeOf } from '../records/event.ts';
import type { NodePlan, Plan } from '../records/plan.ts';
import { release } from '../steps/after-nodes.ts';
import { applicationReport } from '../steps/application-report.ts';
import { nothingChanged } from './changed-options.ts';
import { asLockHolder } from './guard-writes.ts';
import { lockMachine } from './lock-machine.ts';
import { confirmPrograms, findResumableRun, notePrograms, requirePrograms } from './resumable-run.ts';

/**
 * Aborts a run: returns half-done nodes to service as they were, leaves finished nodes alone and releases the lock.
 * Resolves to the exit code. Throws the errors of `resumeRun` and of a rollback; the run then remains open.
 */
export async function abortRun(
  console: RunConsole,
  spec: OperationSpec,
  takeOver: boolean,
  changed = nothingChanged,
  adopted?: Plan,
): Promise<number> {
  const machineLock = await lockMachine(console, spec);
  try {
    const found = await findResumableRun(console, spec, takeOver, changed, adopted);
    await requirePrograms(console, found, 'abort', changed);
    if (!(await confirmPrograms(console, found))) return exitCodeOf({ outcome: 'paused' }, false);
    const { run, plan } = found;
    const engine = openEngine(console, spec, run, plan, await spec.nodes(console.cluster, plan.options, plan.members));
    try {
      await engine.memberWatch.look();
      const abort = await planAbort(engine, takeOver);
      if (!(await console.confirm([...abort.lines, 'Abort this run?'].join('\n')))) {
        console.print('Nothing was changed: the run is still open.\n');
        return exitCodeOf({ outcome: 'paused' }, false);
      }
      await engine.lock.take(plan);
      notePrograms(engine, found);
      return await rollBackAndRelease(engine, abort, takeOver);
    } catch (error) {
      // At a prompt, Ctrl-C raises no signal.
      if (engine.signal.aborted || error instanceof Interrupted)
        throw new Interrupted('interrupted: the run is still open', { cause: error });
      if (!(error instanceof CliError) || error instanceof UsageError) throw error;
      const open = {
        outcome: 'paused',
        message: error.message,
        hint: hintWithCommand(engine, error, 'abort'),
      } as const;
      const { hint } = await engine.memberWatch.closing(open);
      if (error.accept === undefined) throw Object.assign(error, { hint: hint || undefined });
      const again = `The run is still open. Once the cause is gone, abort it again: ${engine.commands().abort}`;
      throw new CheckFailed(error.message, { hint: lines(hint, again), exitCode: error.exitCode, cause: error });
    } finally {
      engine.close();
    }
  } finally {
    machineLock.release();
  }
}

export async function planAbort(engine: Engine, takeOver: boolean): Promise<Abort> {
  const { procedure } = engine.spec;
  if (hasTurns(procedure)) return planNodeRollbacks(engine, procedure, takeOver);
  if (isPlanMissing(engine.plan)) return { lines: [], go: async () => ({ message: 'it had changed nothing' }) };
  return procedure.planAbort(engine);
}

async function planNodeRollbacks(engine: Engine, procedure: Procedure, takeOver: boolean): Promise<Abort> {
  const { plan } = engine;
  const { planRollback, rollsBackInReverse, stateAfterAbort } = procedure;
  const rollbacks = await Promise.all(
    (rollsBackInReverse === true ? plan.nodes.toReversed() : plan.nodes).map((node) =>
      planRollback(engine, node).catch((error) => skipUncheckedNode(engine, node, error, takeOver)),
    ),
  );
  const go = async () => {
    for (const rollback of rollbacks) await rollback.go().catch(withNextStep);
    const ends = await Promise.all(
      plan.nodes.map(async (node) => ({
        name: node.name,
        ...(await stateAfterAbort(engine, node).catch((error: unknown): NodeAfterAbort => {
          skipOrAdvise(engine, node, error, takeOver);
          return { standing: 'half-way', inService: false };
        })),
      })),
    );
    const outOfService = ends.filter(({ inService }) => !inService).map(({ name }) => name);
    return {
      message: await describeService(engine, outOfService),
      nodes: Object.fromEntries(ends.map(({ name, standing }) => [name, standing])),
    };
  };
  // Neither a lock nor a peer can tell whether the only node has served since.
  const last =
    engine.cluster.journaledLocks !== undefined && engine.spec.upgradesPackages
      ? 'If you have started the node yourself since this run stopped it, restoring its old data discards everything that it has stored since. To keep that data, resume instead.'
      : 'Nodes that are done stay as they are.';
  return { lines: [...rollbacks.flatMap(({ words }) => words ?? []), last], go };
}

/** The error of a program does not say what has become of the run. */
function withNextStep(error: unknown): never {
  const isFailure = error instanceof CheckFailed || error instanceof TimedOut || error instanceof Unavailable;
  if (!isFailure || error.accept !== undefined) throw error;
  const hint = lines(error.hint, 'The run is still open. Fix the cause, then abort or resume it.');
  // JSON names the class, and the constructors of the subclasses differ.
  throw Object.assign(error, { hint });
}

/** Names the nodes that are out of service: those of the plan, and the members that have no turn in it. */
async function describeService({ members, plan }: Engine, planned: readonly string[]): Promise<string> {
  const others = members.filter(({ name }) => !plan.nodes.some((node) => node.name === name));
  const names = others.map(({ name }) => name);
  const describe = (out: readonly string[]) =>
    out.length === 0 ? 'every node is in service' : `not in service: ${out.join(', ')}`;
  if (others.length === 0) return describe(planned);
  for (const member of new Set([...others, ...members])) {
    try {
      const views = await viewFrom(member);
      const drained = await drainedNodes(member, views);
      const serves = (name: string) => !drained.has(name) && views.some((view) => view.name === name && view.running);
      return describe([...planned, ...names.filter((name) => !serves(name))]);
    } catch (error) {
      if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    }
  }
  return `${planned.length === 0 ? '' : `${describe(planned)}; `}not checked: ${names.join(', ')}`;
}

export async function rollBackAndRelease(engine: Engine, abort: Abort, takeOver: boolean): Promise<number> {
  try {
    const { nodes = {}, ...words } = await asLockHolder(engine, () => abort.go());
    engine.emit({ event: 'state', state: 'release' });
    await release(engine, (_, node, error) => skipOrAdvise(engine, node, error, takeOver));
    const { seconds, waited } = engine.stopwatch;
    const message = `the run was aborted; ${words.message}`;
    const ended = await engine.memberWatch.closing({ outcome: 'aborted', ...words, message });
    engine.emit({ event: 'ended', ...ended, ...applicationReport(engine, ended), nodes, seconds, waited });
    return exitCodeOf({ outcome: 'aborted' }, false);
  } catch (error) {
    await engine.lock.pause().catch(() => engine.lock.drop());
    throw error;
  }
}

function skipUncheckedNode(engine: Engine, node: NodePlan, error: unknown, takeOver: boolean): Rollback {
  const { message } = skipOrAdvise(engine, node, error, takeOver);
  return { words: `${node.name} cannot be checked and will be left as it is: ${message}`, go: async () => {} };
}

/**
 * With --allow-unreached-node, returns the failure of a node that cannot be checked: its machine or its version command
 * may be permanently gone. Otherwise throws, suggesting that option.
 */
function skipOrAdvise(engine: Engine, { name }: NodePlan, error: unknown, takeOver: boolean): CliError {
  if (!isMachineFailure(error)) throw error;
  if (allowsUnreachedNode(engine)) return error;
  const command = commandToType(commandOf[engine.plan.options.kind], ['abort'], {
    'take-over': takeOver,
    'allow-unreached-node': true,
  });
  const abortHint = `If you cannot fix this, abort the run and leave ${name} as it is: ${command}`;
  throw new Unavailable(`the abort failed on ${name}: ${error.message}`, {
    node: name,
    cause: error,
    hint: error.hint === undefined ? abortHint : `${error.hint}\n${abortHint}`,
    ...(!(error instanceof TimedOut) && { exitCode: error.exitCode }),
  });
}
