import type { NodeContext } from './node-context.js';
import type { NodeFacts } from './node-facts.js';
import type { NodeState } from './state-name.js';

/** One state of a node. A step must be safe to repeat: it checks the actual state before any action that is not idempotent. */
export interface Step<Facts = NodeFacts> {
  readonly state: NodeState;
  /** False where this version, kind of run or cluster has no such state. */
  readonly applies?: (context: NodeContext) => boolean | Promise<boolean>;
  /** Whether the facts show that the node is past this step. */
  readonly isDone: (facts: Facts) => boolean;
  readonly perform: (context: NodeContext) => Promise<void>;
}
