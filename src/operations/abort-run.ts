import { commandToType } from '../advice.js';
import { Interrupted, TimedOut, Unavailable } from '../errors.js';
import { mayBeLeft, release } from './after-nodes.js';
import { nothingChanged } from './changed-options.js';
import type { Console } from './console.js';
import type { Engine } from './engine.js';
import { openEngine } from './open-engine.js';
import { openParties } from './open-parties.js';
import { exitCodeOf } from './outcome.js';
import type { NodePlan } from './plan.js';
import type { NodeEnd, Retreat } from './procedure.js';
import { procedureOf } from './procedure-of.js';
import { lockMachine, resumable } from './resume-run.js';
import { commandOf, type RunKind } from './run-kind.js';

/**
 * Aborts a run: returns half-done nodes to service as they were, leaves finished nodes alone and releases the lock.
 * Resolves to the exit code. Throws the errors of `resumeRun` and of a rollback; the run then remains open.
 */
export async function abortRun(
  console: Console,
  kind: RunKind,
  takeOver: boolean,
  changed = nothingChanged,
): Promise<number> {
  const machineLock = await lockMachine(console, kind);
  try {
    const { run, plan } = await resumable(console, kind, takeOver, changed);
    const engine = openEngine(console, run, plan, await openParties(console.cluster, plan.options));
    try {
      const { retreat, retreatsFromTheEnd } = procedureOf(kind);
      const nodes = retreatsFromTheEnd === true ? plan.nodes.toReversed() : plan.nodes;
      const ways = await Promise.all(
        nodes.map((node) => retreat(engine, node).catch((error) => unlessLeft(engine, node, error, takeOver))),
      );
      if (!(await console.confirm(questionOf(ways)))) {
        console.print('Nothing was changed: the run is still open.\n');
        return exitCodeOf({ outcome: 'paused' }, false);
      }
      await engine.lock.take(plan);
      return await giveUp(engine, ways);
    } finally {
      engine.close();
    }
  } finally {
    machineLock.release();
  }
}

async function giveUp(engine: Engine, ways: readonly Retreat[]): Promise<number> {
  const { plan, stopwatch } = engine;
  try {
    for (const way of ways) await way.go();
    const { endOf } = procedureOf(plan.options.kind);
    const ends = await Promise.all(
      plan.nodes.map(async (node) => ({
        name: node.name,
        ...(await endOf(engine, node).catch((error: unknown): NodeEnd => {
          if (!mayBeLeft(engine, error)) throw error;
          return { standing: 'half-way', inService: false };
        })),
      })),
    );
    engine.emit({ event: 'state', state: 'release' });
    await release(engine);
    const { seconds, waited } = stopwatch;
    const nodes = Object.fromEntries(ends.map(({ name, standing }) => [name, standing]));
    const out = ends.filter(({ inService }) => !inService).map(({ name }) => name);
    const message = `the run was aborted; ${out.length === 0 ? 'every node is in service' : `not in service: ${out.join(', ')}`}`;
    engine.emit({ event: 'ended', outcome: 'aborted', message, nodes, seconds, waited });
    return exitCodeOf({ outcome: 'aborted' }, false);
  } catch (error) {
    await engine.lock.pause().catch(() => engine.lock.drop());
    if (engine.signal.aborted) throw new Interrupted('interrupted: the run is still open', { cause: error });
    throw error;
  }
}

/**
 * With --allow-unreached-node, skips an unreachable node: its machine may be permanently gone. Otherwise throws,
 * suggesting that option.
 */
function unlessLeft(engine: Engine, { name }: NodePlan, error: unknown, takeOver: boolean): Retreat {
  if (mayBeLeft(engine, error)) {
    return { words: `${name} is unreachable and will be left as it is: ${error.message}`, go: async () => {} };
  }
  if (!(error instanceof Unavailable || error instanceof TimedOut)) throw error;
  const command = commandToType(commandOf[engine.plan.options.kind], ['abort'], {
    'take-over': takeOver,
    'allow-unreached-node': true,
  });
  const way = `If it does not come back, abort the run and leave ${name} as it is: ${command}`;
  throw new Unavailable(`${name} could not be checked: ${error.message}`, {
    ...{ node: name, cause: error, hint: error.hint === undefined ? way : `${error.hint}\n${way}` },
  });
}

function questionOf(ways: readonly Retreat[]): string {
  const lines = ways.flatMap(({ words }) => words ?? []);
  return [...lines, 'Nodes that are done stay as they are.', 'Abort this run?'].join('\n');
}
