import type { Finding } from '../checks/finding.ts';
import { lines } from '../text/advice.ts';

/** docs/troubleshooting.md has a section for each. */
export type Cause =
  | 'paused'
  | 'cut-off'
  | 'partitioned'
  | 'waiting'
  | 'forgotten'
  | 'empty'
  | 'renamed'
  | 'damaged-data'
  | 'dead-replicas'
  | 'lost-majority'
  | 'unreached'
  | 'given-up'
  | 'unclear'
  | PlainCause;

/** The causes that the node's machine shows without a look at its peers' data, and `unknown` for a lack of facts. */
const plainCauses = ['cookie', 'boot-failure', 'application-stopped', 'starting', 'stopped', 'unknown'] as const;
type PlainCause = (typeof plainCauses)[number];

/**
 * What `repair-node` does. `restart` ends a partition, `rejoin` sets the data aside and joins the node anew, and
 * `start-cluster` hands over to that operation. `rebuild-all` replaces all quorum queue replicas of a node that cannot
 * boot, and `rebuild-dead` the dead ones of a node that runs.
 */
export type Remedy = 'start' | 'restart' | 'rejoin' | 'rebuild-all' | 'rebuild-dead' | 'start-cluster';

/** Why a node is not a working member. */
export interface Incident extends Omit<Finding<string>, 'level'> {
  readonly node: string;
  readonly cause: Cause;
  /** Why its last boot failed, as in `FailedBoot`. */
  readonly reason?: string | undefined;
  /** The facts behind the problem, a sentence each. */
  readonly evidence: readonly string[];
  readonly advice: string;
  /** Absent if a person must act, or if the evidence is unclear. */
  readonly remedy?: Remedy;
  /** The checks of its machine name the cause too, but their advice would not help. */
  readonly overridesChecks?: true;
  /** A start would fail, start another node, or split the cluster. */
  readonly forbidsStart?: true;
}

/** True if a check of the node alone would give the wrong advice. */
export const concernsCluster = ({ cause }: Incident): boolean => !plainCauses.some((plain) => plain === cause);

/** The evidence and the advice, for the lines below the problem. */
export const explanation = ({ evidence, advice }: Incident): string => lines(...evidence, advice);
