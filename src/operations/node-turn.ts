import { CliError, Interrupted, Locked } from '../errors.js';
import type { Engine } from './engine.js';
import type { NodeProgress } from './event.js';
import { type NodeContext, nodeContext } from './node-context.js';
import { Paused } from './paused.js';
import type { TakeTurn } from './procedure.js';
import type { NodeState } from './state-name.js';
import type { Step } from './step.js';
import { nodeConditions } from './tables/state-truths.js';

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
  readonly stopped: (stop: TurnFailure<Facts>) => Promise<string>;
}

export interface TurnFailure<Facts> {
  readonly error: CliError;
  /** Undefined if `look` failed. */
  readonly facts: Facts | undefined;
  readonly context: NodeContext;
  readonly mark: (progress: NodeProgress) => void;
}

/**
 * Takes a node from its current state to done. Inspects the node once at the start, so a killed run continues where it
 * stopped. Throws Paused, Locked or Interrupted, describing the current state.
 */
export function turnRunner<Facts>(turn: Turn<Facts>): TakeTurn {
  return async (engine, member, plan, mark) => {
    const startedAt = engine.clock.now();
    const contextIn = (state: NodeState) => nodeContext(engine, member, plan, state);
    let facts: Facts | undefined;
    let currentState: NodeState = 'gate';
    try {
      facts = await turn.look(contextIn('gate'));
      if (turn.isBegun(facts)) mark('half-way');
      await turn.prepare?.(facts, contextIn);
      for (const step of turn.steps) {
        engine.signal.throwIfAborted();
        currentState = step.state;
        if (currentState === turn.touchesIn) mark('half-way');
        await runStep(turn, step, facts, contextIn(currentState));
      }
    } catch (error) {
      throw await toPauseError(turn, error, facts, contextIn(currentState), mark);
    }
    mark('done');
    engine.emit({ event: 'node-done', node: member.name, seconds: (engine.clock.now() - startedAt) / 1000 });
  };
}

async function runStep<Facts>(turn: Turn<Facts>, step: Step<Facts>, facts: Facts, context: NodeContext): Promise<void> {
  const { engine, member } = context;
  const { state } = step;
  const seconds = startTimer(engine);
  if (step.isDone(facts)) {
    const already = { seconds: 0, waited: 0, already: true } as const;
    if (turn.isBegun(facts)) engine.emit({ event: 'state-done', node: member.name, state, ...already });
    return;
  }
  if (step.applies !== undefined && !(await step.applies(context))) return;
  engine.emit({ event: 'state', node: member.name, state });
  const lockProblem = await engine.lock.announce(member.name, state);
  if (lockProblem !== undefined) context.warn(`the cluster lock could not be updated: ${lockProblem}`);
  await step.perform(context);
  engine.emit({ event: 'state-done', node: member.name, state, ...seconds() });
}

function startTimer({ clock, stopwatch }: Engine): () => { readonly seconds: number; readonly waited: number } {
  const [startedAt, waited] = [clock.now(), stopwatch.waited];
  return () => ({ seconds: (clock.now() - startedAt) / 1000, waited: stopwatch.waited - waited });
}

async function toPauseError<Facts>(
  turn: Turn<Facts>,
  error: unknown,
  facts: Facts | undefined,
  context: NodeContext,
  mark: (progress: NodeProgress) => void,
): Promise<unknown> {
  const { state, member, engine } = context;
  const node = member.name;
  if (engine.signal.aborted)
    return new Interrupted(`interrupted in ${state} of ${node}: ${nodeConditions[state]}`, { node, cause: error });
  // The lock's new owner is working on this node.
  if (!(error instanceof CliError) || (error instanceof Locked && error.details.owner !== undefined)) return error;
  const condition = await turn.stopped({ error, facts, context, mark });
  if (error instanceof Locked) return error;
  return new Paused(state, error.message, {
    node,
    hint: [error.hint, `Current state: ${condition}.`].filter((line) => line !== undefined).join('\n'),
    cause: error,
  });
}
