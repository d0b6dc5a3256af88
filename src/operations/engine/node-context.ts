import { checkPeers } from '../../checks/peer-health.js';
import type { Member } from '../../cluster/runs/member.js';
import { defaultTimeouts, type NodeState } from '../../cluster/runs/state-name.js';
import type { NodePlan } from '../records/plan.js';
import type { Engine } from './engine.js';
import { type PollOptions, waitUntil } from './wait-until.js';

export type WaitOptions = Partial<Pick<PollOptions, 'every' | 'times' | 'helps' | 'timeout' | 'report'>>;

/** One node's turn. */
export interface NodeContext {
  readonly engine: Engine;
  readonly member: Member;
  readonly plan: NodePlan;
  /** All other members. */
  readonly peers: readonly Member[];
  readonly state: NodeState;
  /** Timeout of the current state in seconds. */
  readonly timeout: number;
  /**
   * Polls until `ask` returns true, within the state's timeout, and shows the reason for waiting. Throws the errors of
   * `waitUntil`.
   */
  wait(ask: () => Promise<true | string>, options?: WaitOptions): Promise<void>;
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
    ...{ engine, member, plan, state, timeout },
    peers: engine.members.filter((other) => other !== member),
    wait: (ask, options) => stopwatch.waiting(() => waitUntil(ask, { clock, signal, timeout, report, ...options })),
    note: (message) => engine.emit({ event: 'note', node, message }),
    warn: (message) => engine.emit({ event: 'warning', node, message }),
  };
}

/** Checks the other members during a node's turn: see `checkPeers`. */
export const checkPeersHealthy = ({ member, peers, engine }: NodeContext): Promise<true | string> =>
  checkPeers(member, peers, engine, engine.plan.options);
