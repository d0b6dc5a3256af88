import { CliError, Interrupted, Locked } from '../errors.js';
import type { Engine } from './engine.js';
import type { NodeStanding } from './event.js';
import { type NodeContext, nodeContext } from './node-context.js';
import { Paused } from './paused.js';
import type { TakeTurn } from './procedure.js';
import type { NodeState } from './state-name.js';
import type { Step } from './step.js';
import { stateTruths } from './tables/state-truths.js';

/** The ordered steps for a node, and how to detect its progress. */
export interface Turn<Facts> {
  readonly steps: readonly Step<Facts>[];
  /** Inspects the node's actual progress. */
  readonly look: (context: NodeContext) => Promise<Facts>;
  /** True if the node has already been changed. */
  readonly isBegun: (facts: Facts) => boolean;
  /** The first state that changes the node. */
  readonly touchesIn: NodeState;
  /** Before the first step. */
  readonly prepare?: (facts: Facts, contextIn: (state: NodeState) => NodeContext) => Promise<void>;
  /** Called when the turn stops in a state. Undoes any immediately reversible change and describes the resulting state. */
  readonly stopped: (stop: Stop<Facts>) => Promise<string>;
}

export interface Stop<Facts> {
  readonly error: CliError;
  /** Undefined if `look` failed. */
  readonly facts: Facts | undefined;
  readonly context: NodeContext;
  readonly mark: (standing: NodeStanding) => void;
}

/**
 * Takes a node from its current state to done. Inspects the node once at the start, so a killed run continues where it
 * stopped. Throws Paused, Locked or Interrupted, describing the current state.
 */
export function turnOf<Facts>(turn: Turn<Facts>): TakeTurn {
  return async (engine, member, plan, mark) => {
    const begun = engine.clock.now();
    const contextIn = (state: NodeState) => nodeContext(engine, member, plan, state);
    let facts: Facts | undefined;
    let at: NodeState = 'gate';
    try {
      facts = await turn.look(contextIn('gate'));
      if (turn.isBegun(facts)) mark('half-way');
      await turn.prepare?.(facts, contextIn);
      for (const step of turn.steps) {
        engine.signal.throwIfAborted();
        at = step.state;
        if (at === turn.touchesIn) mark('half-way');
        await take(turn, step, facts, contextIn(at));
      }
    } catch (error) {
      throw await paused(turn, error, facts, contextIn(at), mark);
    }
    mark('done');
    engine.emit({ event: 'node-done', node: member.name, seconds: (engine.clock.now() - begun) / 1000 });
  };
}

async function take<Facts>(turn: Turn<Facts>, step: Step<Facts>, facts: Facts, context: NodeContext): Promise<void> {
  const { engine, member } = context;
  const { state } = step;
  const seconds = timer(engine);
  if (step.isDone(facts)) {
    const already = { seconds: 0, waited: 0, already: true } as const;
    if (turn.isBegun(facts)) engine.emit({ event: 'state-done', node: member.name, state, ...already });
    return;
  }
  if (step.applies !== undefined && !(await step.applies(context))) return;
  engine.emit({ event: 'state', node: member.name, state });
  const untold = await engine.lock.announce(member.name, state);
  if (untold !== undefined) context.warn(`the cluster lock could not be updated: ${untold}`);
  await step.perform(context);
  engine.emit({ event: 'state-done', node: member.name, state, ...seconds() });
}

function timer({ clock, stopwatch }: Engine): () => { readonly seconds: number; readonly waited: number } {
  const [begun, waited] = [clock.now(), stopwatch.waited];
  return () => ({ seconds: (clock.now() - begun) / 1000, waited: stopwatch.waited - waited });
}

async function paused<Facts>(
  turn: Turn<Facts>,
  error: unknown,
  facts: Facts | undefined,
  context: NodeContext,
  mark: (standing: NodeStanding) => void,
): Promise<unknown> {
  const { state, member, engine } = context;
  const node = member.name;
  if (engine.signal.aborted)
    return new Interrupted(`interrupted in ${state} of ${node}: ${stateTruths[state]}`, { node, cause: error });
  // The lock's new owner is working on this node.
  if (!(error instanceof CliError) || (error instanceof Locked && error.details.owner !== undefined)) return error;
  const truth = await turn.stopped({ error, facts, context, mark });
  if (error instanceof Locked) return error;
  return new Paused(state, error.message, {
    node,
    hint: [error.hint, `Current state: ${truth}.`].filter((line) => line !== undefined).join('\n'),
    cause: error,
  });
}
