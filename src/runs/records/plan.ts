import type { Baseline } from '../../checks/survey/baseline.ts';
import type { PluginsAndListeners } from '../../checks/survey/node-plugins.ts';
import type { FaultTolerance } from '../../checks/survey/queue-copies.ts';
import type { MovedData, NodeProgress } from '../../checks/survey/survey.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import type { ClusterState } from '../../cluster/stored-runs/state-name.ts';
import {
  hasTarget,
  type InstalledPackages,
  type Package,
  type PackageChange,
} from '../../machines/packages/package-manager.ts';
import type { FullPolicy } from '../../queues/quorum/policies.ts';
import type { Way } from './way.ts';

/** The plan for one node. */
export interface NodePlan {
  readonly name: string;
  readonly standing: NodeProgress;
  /** The running RabbitMQ version, or the installed one if the node is down. */
  readonly from: string;
  /** The installed and the target package version. */
  readonly installed: string;
  readonly candidate?: string;
  /** The Erlang packages that an upgrade installs with the candidate. Absent if it leaves Erlang to the package manager. */
  readonly erlang?: readonly Package[];
  readonly changes: readonly PackageChange[];
  /** Number of queue and stream leaders; null if the queues could not be listed. */
  readonly leaders: number | null;
  /** Identifies the broker process at planning time. A restart is done when it changes. */
  readonly instance?: string;
  /** The packages that a rollback restores, or that --install installs. */
  readonly packages: readonly Package[];
  readonly held: boolean;
  /** The data is outside the packages' layout. Without `movedData`, no rollback copy can be kept. */
  readonly dataElsewhere?: boolean;
  readonly movedData?: MovedData;
  /** The directory that holds the node's data directory, if it is not the packages' default. */
  readonly dataBase?: string;
  /** With --all-at-once: the member on the same machine that installs the shared packages and copies the data. */
  readonly machineOf?: string;
  /** Bytes that must stay free on the data disk; below this RabbitMQ blocks publishers. */
  readonly diskFreeLimit?: number;
  /** What the node must have again after its boot. Absent if it was down. */
  readonly had?: PluginsAndListeners | undefined;
  /** The new version has booted on the node during this run, so its data has changed. */
  readonly wasUp?: boolean;
  /** With --if-needed: why the node gets a turn. Empty if nothing has changed. */
  readonly reasons?: readonly string[];
  /** With --put: the file's path on the node, and how it differs from the file there. */
  readonly settings?: { readonly path: string; readonly changes: readonly SettingChange[] };
}

/** `from` is absent for a new setting, `to` for a removed one. A value that may be a secret is `***`. */
export interface SettingChange {
  readonly name: string;
  readonly from?: string;
  readonly to?: string;
}

/** A new operator policy. */
export interface AddedPolicy extends FullPolicy {
  readonly vhost: string;
}

/** A new file in a node's conf.d. */
export interface AddedFile {
  readonly node: string;
  readonly path: string;
  readonly lines: readonly string[];
}

/** The ordered work of a run, as data. Stored in the journal and, without the baseline, with the lock. */
export interface Plan {
  readonly cluster: string;
  readonly options: RunOptions;
  /** In processing order: most queues last. */
  readonly nodes: readonly NodePlan[];
  /** The members that were already missing, for a run that works without them. */
  readonly absent?: readonly string[];
  /** Number of nodes at the target before the run. They do not count as canaries. */
  readonly alreadyDone?: number;
  /** The name that the jobs on the machines have instead of their node's (`jobName`). */
  readonly jobsNamedAfter?: string;
  /** The run began on Windows, so its local programs may not exist elsewhere. */
  readonly fromWindows?: true;
  /** Every member's name. */
  readonly members: readonly string[];
  /** For stop-cluster and start-cluster: `members` holds only the configured nodes, and there may be more. */
  readonly membersUnknown?: true;
  readonly baseline?: Baseline;
  /** The steps of a run without node turns. For create-cluster: those that remain after all nodes have joined. */
  readonly toDo?: readonly ClusterState[];
  /** For membership changes: the resulting members and fault tolerance. */
  readonly afterwards?: FaultTolerance;
  /** For an upgrade in several hops. */
  readonly way?: Way;
  /** The numbers of its steps that are over, although the cluster does not show it. */
  readonly finishedSteps?: readonly number[];
  /** What an upgrade to 4.x writes to keep the defaults of 3.x. Absent if nothing is needed. */
  readonly keeps?: { readonly policies: readonly AddedPolicy[]; readonly files: readonly AddedFile[] };
  /** With --put: the inode and time of the local file. A hash would let a reader of the plan guess its passwords. */
  readonly putStamp?: string;
  /** The digest of each hook and custom command that this copy of the plan lacks, by its option. */
  readonly withheld?: Readonly<Record<string, string>>;
  /** The findings that `resume --accept` has accepted. */
  readonly accepted?: readonly string[];
  /** Extra lines shown before the confirmation prompt. */
  readonly details?: readonly string[];
}

/** True if `create-cluster --install` begins with a bare machine instead of a running node. */
export const installsFirstNode = ({ options, nodes, members }: Plan): boolean =>
  options.install === true && nodes[0]?.name === members[0];

/** True if the upgrade changes the node's RabbitMQ or Erlang packages. */
export const getsPackages = (node: NodePlan): boolean =>
  !hasTarget({ version: node.installed, packages: node.packages }, node);

/** True if a start would run the new version: the new RabbitMQ or, if the node keeps its RabbitMQ, the new Erlang. */
export const startsNewVersion = (now: InstalledPackages, node: NodePlan): boolean =>
  node.installed === node.candidate ? hasTarget(now, node) : now.version === node.candidate;

/** True if all work in the plan is already done. */
export const nothingToDo = ({ nodes, toDo = [] }: Plan): boolean =>
  toDo.length === 0 && nodes.every(({ standing }) => standing === 'done');

/** The plan of a node whose packages the run has not read. */
export function withoutPackages(name: string, standing: NodeProgress, from = '', leaders: number | null = 0): NodePlan {
  return { name, standing, from, installed: '', changes: [], leaders, packages: [], held: false };
}
