import { checkPeers, isDrained, readLocalView } from '../../checks/facts/views.ts';
import type { NodeProgress } from '../../checks/survey/survey.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { defaultTimeouts, type NodeState } from '../../cluster/stored-runs/state-name.ts';
import { asUnknown, CliError, Interrupted, Locked } from '../../errors.ts';
import type { NodePlan, Plan } from '../records/plan.ts';
import { type Engine, Paused } from './engine.ts';
import type { NodeFacts } from './node-facts.ts';
import type { TakeTurn } from './procedure.ts';
import { type Poll, type PollOptions, waitUntil } from './wait-until.ts';

/** One state of a node. A step must be safe to repeat: it checks the actual state before any action that is not idempotent. */
export interface Step<Facts = NodeFacts> {
  readonly state: NodeState;
  /** False where this version, kind of run or cluster has no such state. */
  readonly applies?: (context: NodeContext) => boolean | Promise<boolean>;
  /** Whether the facts show that the node is past this step. */
  readonly isDone: (facts: Facts) => boolean;
  readonly perform: (context: NodeContext) => Promise<void>;
}

/** The ordered steps for a node, and how to detect its progress. */
export interface Turn<Facts> {
  readonly steps: readonly Step<Facts>[];
  /** Inspects the node's actual progress. */
  readonly look: (context: NodeContext) => Promise<Facts>;
  /** True if the node has already been changed. */
  readonly isBegun: (facts: Facts) => boolean;
  /** The first state that changes the node. */
  readonly touchesIn: NodeState;
  /** The states in which the node may be drained. Their waits end when another member fails, so that `stopped` can revive it. */
  readonly drainedIn?: readonly NodeState[];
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
  if (step.isDone(facts)) {
    const already = { seconds: 0, waited: 0, already: true } as const;
    if (turn.isBegun(facts)) engine.emit({ event: 'state-done', node: member.name, state, ...already });
    return;
  }
  await performStep(step, turn.drainedIn?.includes(state) ? watchingPeers(context) : context);
}

function watchingPeers(context: NodeContext): NodeContext {
  const guarded =
    (ask: Poll): Poll =>
    async (progressed) => {
      await assertNotNeeded(context);
      return ask(progressed);
    };
  return { ...context, wait: (ask, options) => context.wait(guarded(ask), options) };
}

/** The cluster lacks a member besides the drained one, whose replicas are stopped. */
export class NodeNeeded extends Paused {}

/** Throws NodeNeeded if the node is drained while another member is missing. */
export async function assertNotNeeded({ engine, member, peers, state }: NodeContext): Promise<void> {
  if (peers.length === 0) return;
  const missing = (await engine.memberWatch.look())?.missing ?? (await missedBy(member).catch(asUnknown)) ?? [];
  if (missing.length === 0 || missing.includes(member.name)) return;
  if (
    !(await isDrained(
      member,
      peers.filter(({ name }) => !missing.includes(name)),
    ))
  )
    return;
  throw new NodeNeeded(
    state,
    `the cluster needs ${member.name}, because ${missing.join(', ')} ${missing.length === 1 ? 'is' : 'are'} down or cut off`,
    {
      node: member.name,
    },
  );
}

/** If all its peers are down, only the tool of a drained node answers. */
async function missedBy(member: Member): Promise<readonly string[]> {
  const { members, running } = await readLocalView(member);
  return members.filter((name) => name !== member.name && !(name in running));
}

/** Journals, announces and performs a step, if it applies. */
export async function performStep(step: Omit<Step, 'isDone'>, context: NodeContext): Promise<void> {
  const { engine, member, state } = context;
  const seconds = startTimer(engine);
  if (step.applies !== undefined && !(await step.applies(context))) return;
  engine.emit({ event: 'state', node: member.name, state });
  await engine.memberWatch.beforeStep(state, member.name);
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

/** The condition of a node whose turn stopped in each state. Helps the operator decide the next step. */
export const nodeConditions: Readonly<Record<NodeState, string>> = {
  gate: 'the node was not changed',
  'hook-before': 'the node was not changed, except by the hook',
  'await-quorum': 'the node was not changed',
  'await-mirrors': 'the node was not changed',
  'move-leaders': 'the node is in service; stream leaders may have moved',
  drain: 'the node is running and may be drained: if so, clients cannot connect until the run is resumed or aborted',
  'verify-drain': 'the node is running and drained: clients cannot connect until the run is resumed or aborted',
  stop: 'the node is being stopped; this continues in the background',
  'prove-down': 'the node is stopped',
  backup: 'the node is stopped, with its previous package',
  download: 'the node is in service; a copy of its data may stay on its disk until the run is resumed or aborted',
  install: 'the node is stopped; any running installation continues in the background',
  start: 'the node is being started; this continues in the background',
  'await-boot': 'the node was started, but may not be up yet',
  'await-rejoin': 'the node is up, but may not have rejoined the cluster yet',
  'compare-plugins': 'the node is up and in the cluster, and accepts clients',
  'await-catchup': 'the node is up and in the cluster; its replicas may not have caught up yet',
  'hook-after': 'the node is done except for the hook',
  soak: 'the node is done and was being monitored',
  'hook-stopped': 'the node is stopped; a hook that still runs continues in the background',
  'put-settings': 'the node is stopped, and may have the new settings',
  reboot: 'the node is stopped, and its machine may be rebooting',
  'watch-alarms': 'the node is up and in the cluster, with the new settings',
  'put-back': 'the node failed with the new settings, and may still have them',
  'host-names': 'the node has never started; /etc/hosts may have new lines',
  configure: 'the node is installed, but has never started; it may have some of its files',
  'create-login': 'the node runs alone; its administrator may exist',
  'sync-cookie':
    'the node is not a member, and may be stopped or already have the cluster cookie; its data is unchanged',
  reset: 'the node is not a member; it is stopped, and may have lost its data',
  join: 'the node is reset and stopped; it may or may not have joined the cluster',
  'start-app': 'the node is a member, but may not be running',
  grow: 'the new node is a member, and has some of the replicas; a running old node still has all of its replicas',
  'await-sync':
    'the new node is a member, and its replicas are synchronising in the background; a running old node still has all of its replicas',
  shrink: 'the node is a member, and may be drained; some replicas may have been removed from it',
  'stop-app': 'the node is a member, and drained or stopped; replicas were removed from it',
  leave: 'the node is stopped, and may have left the cluster and been reset',
  import: 'the cluster is in service; some of the definitions may have been imported',
  'put-files': 'the node is in service with its old settings; some of its files may have been restored',
  'put-data': 'the node is stopped; its data is either unchanged or restored from the backup',
  forget: 'the node is stopped; the other nodes may still list it as a member',
  'set-aside': 'the node is stopped; its data is complete, in its old place or beside it',
  'stand-alone': 'the node runs, and its old data is copied; some queues may still wait for the lost nodes',
};

export type WaitOptions = Partial<Pick<PollOptions, 'every' | 'times' | 'helps' | 'timeout' | 'report'>>;

/** One node's turn. */
export interface NodeContext<P extends Plan = Plan> {
  readonly engine: Engine<P>;
  readonly member: Member;
  readonly plan: NodePlan;
  /** All other members. */
  readonly peers: readonly Member[];
  readonly state: NodeState;
  /** Seconds that the current state may go without progress. */
  readonly timeout: number;
  /**
   * Polls until `ask` returns true, within the state's timeout, and shows the reason for waiting. Throws the errors of
   * `waitUntil`.
   */
  wait(ask: Poll, options?: WaitOptions): Promise<void>;
  /** Shows what the state is doing or waiting for. It is not journaled. */
  report(text: string): void;
  note(message: string): void;
  warn(message: string): void;
}

/** Creates the context for one state of a node's turn. */
export function nodeContext(engine: Engine, member: Member, plan: NodePlan, state: NodeState): NodeContext {
  const { clock, signal, stopwatch } = engine;
  const node = member.name;
  const timeout = engine.plan.options.timeouts[state] ?? defaultTimeouts[state];
  const report = (reason: string) => engine.emit({ event: 'waiting', node, state, reason });
  return {
    engine,
    member,
    plan,
    state,
    timeout,
    peers: engine.members.filter((other) => other !== member),
    wait: (ask, options) => stopwatch.waiting(() => waitUntil(ask, { clock, signal, timeout, report, ...options })),
    report,
    note: (message) => engine.emit({ event: 'note', node, message }),
    warn: (message) => engine.emit({ event: 'warning', node, message }),
  };
}

/** Checks the other members during a node's turn: see `checkPeers`. */
export const checkPeersHealthy = ({ member, peers, engine }: NodeContext): Promise<true | string> =>
  checkPeers(member, peers, engine, engine.plan.options);
