import { CliError, Interrupted, Locked } from '../errors.js';
import type { Engine } from './engine.js';
import type { NodeStanding, Outcome } from './event.js';
import { memberNamed } from './member.js';
import type { Afterwards } from './membership/afterwards.js';
import { Paused } from './paused.js';
import type { NodePlan } from './plan.js';
import { procedureOf } from './procedure-of.js';
import { wordsOf } from './progress/course-text.js';

/** How a run ended. */
export interface Ended {
  readonly outcome: Outcome;
  readonly reason?: string;
  readonly node?: string;
  readonly message: string;
  readonly hint?: string;
  readonly afterwards?: Afterwards;
  /** The error that stopped the run, if any. */
  readonly error?: CliError;
}

/**
 * Executes a plan from the cluster's current state: initial steps, each node's turn, final steps. The lock must already
 * be held. Returns a CliError as an outcome instead of throwing it.
 */
export async function execute(engine: Engine, resumed: boolean): Promise<Ended> {
  const { plan, emit } = engine;
  const { kind, target } = plan.options;
  const standing = new Map<string, NodeStanding>(plan.nodes.map(({ name, standing }) => [name, standing]));
  emit({
    event: 'started',
    ...{ kind, cluster: plan.cluster, nodes: plan.nodes.map(({ name }) => name), resumed },
    ...(target !== undefined && { target }),
  });
  const ended = await attempt(engine, standing, resumed);
  const { error: _, ...told } = ended;
  const { seconds, waited, asleep } = engine.stopwatch;
  const nodes = Object.fromEntries(standing);
  emit({ event: 'ended', ...told, nodes, seconds, waited, ...(asleep > 0 && { asleep }) });
  return ended;
}

async function attempt(engine: Engine, standing: Map<string, NodeStanding>, resumed: boolean): Promise<Ended> {
  try {
    const { plan } = engine;
    const { inOrder, before, after } = procedureOf(plan.options.kind);
    const nodes = resumed && inOrder !== undefined ? await inOrder(engine, standing) : plan.nodes;
    // Handle out-of-service nodes first: they must not wait for the preparation of the others.
    const out = resumed && inOrder !== undefined ? nodes.filter(({ name }) => standing.get(name) === 'half-way') : [];
    await takeNodes(engine, out, standing);
    await before(engine);
    const others = nodes.filter((node) => !out.includes(node));
    await takeNodes(engine, others, standing);
    await after(engine);
    const { closing } = engine;
    return {
      ...{ outcome: 'done', ...wordsOf(plan.options.kind).done(plan, closing) },
      ...(closing !== undefined && { afterwards: closing.afterwards }),
    };
  } catch (error) {
    return stopped(engine, error);
  }
}

async function takeNodes(
  engine: Engine,
  nodes: readonly NodePlan[],
  standing: Map<string, NodeStanding>,
): Promise<void> {
  const { emit, plan } = engine;
  const { takeTurn } = procedureOf(plan.options.kind);
  const doneBefore = [...standing.values()].filter((value) => value === 'done').length;
  for (const node of nodes) {
    if (standing.get(node.name) === 'done') {
      emit({ event: 'node-done', node: node.name, seconds: 0, already: true });
      continue;
    }
    const member = memberNamed(engine, node.name);
    if (member === undefined) throw new Paused('gate', `${node.name} is no longer a member`, { node: node.name });
    await takeTurn(engine, member, node, (now) => standing.set(node.name, now));
    await canary(engine, standing, doneBefore);
  }
}

/** Pauses for the operator after the canary nodes. A run resumed past that point does not ask again. */
async function canary(engine: Engine, standing: Map<string, NodeStanding>, doneBefore: number): Promise<void> {
  const { alreadyDone = 0, options } = engine.plan;
  const { canary: count } = options;
  const done = [...standing.values()].filter((value) => value === 'done').length;
  const turns = done - alreadyDone;
  if (count === undefined || turns !== count || doneBefore - alreadyDone >= count || done === standing.size) return;
  const question = `${done} of ${standing.size} nodes ${done === 1 ? 'is' : 'are'} done. Continue with the others?`;
  // --yes does not answer this prompt: the operator asked for the pause to inspect the cluster.
  if (!engine.person || !(await engine.confirm(question))) {
    throw new Paused('canary', `stopped after ${turns} node${turns === 1 ? '' : 's'}, as requested`);
  }
}

/** Whatever stopped the run, the lock stays in the cluster, marked as paused. */
async function stopped(engine: Engine, error: unknown): Promise<Ended> {
  if (!(error instanceof CliError) && !engine.signal.aborted) {
    engine.lock.drop();
    throw error;
  }
  const lost = error instanceof Locked;
  if (lost) engine.lock.drop();
  else {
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
  return {
    ...{ outcome: 'paused', reason, message: error.message, error },
    ...(error.node !== undefined && { node: error.node }),
    ...(error.hint !== undefined && { hint: error.hint }),
  };
}
