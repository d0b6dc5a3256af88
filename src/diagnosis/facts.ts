import type { DeadContainer } from '../checks/machine/container.ts';
import type { StaleName } from '../checks/machine/own-name.ts';
import type { LockRecord } from '../cluster/stored-runs/lock-record.ts';

/** All that a diagnosis knows about one node. A part is absent if it could not be read. */
export interface NodeFacts {
  readonly name: string;
  /** The node's own answer over HTTP. */
  readonly view?: ClusterView;
  /** The cluster id that the node gives over HTTP. Asked only with Khepri. */
  readonly clusterId?: string;
  /** Its HTTP API answers, but refuses the login. */
  readonly refusesLogin?: true;
  readonly machine?: MachineFacts;
  /** Why `machine` is absent. */
  readonly unseen?: string;
  /** `machine` is absent because its container does not run. */
  readonly dead?: DeadContainer;
  /** Its machine does not answer at all. One that refuses the login does. */
  readonly isSilent?: true;
  /** Asked only if the node has a process, and HTTP does not show it as part of a sound majority. */
  readonly runtime?: RuntimeFacts;
}

/** A cluster as one node sees it. The lists are sorted. */
export interface ClusterView {
  readonly members: readonly string[];
  readonly running: readonly string[];
  /** The nodes whose Mnesia database has diverged from this node's. Absent if the node does not report them. */
  readonly partitions?: readonly string[];
}

export interface MachineFacts {
  /** As in `BrokerProbe`. */
  readonly service: string;
  readonly unit?: string;
  readonly hasProcess: boolean;
  /** The other brokers that run there. */
  readonly others: readonly string[];
  /** The first is the one that `hostname` prints. */
  readonly hostNames: readonly string[];
  /** NODENAME has a host part, so the node's name does not follow the host name. */
  readonly hasFixedName: boolean;
  readonly staleName?: StaleName;
  /** SHA-256 of the Erlang cookie. */
  readonly cookie?: string;
  /** The variable or option that sets the cookie in place of the file. */
  readonly cookieSetting?: string;
  readonly directory: string;
  /** Absent if `directory` does not exist. */
  readonly data?: DataFacts;
  /** The newest of these events in its log. */
  readonly lastLogged?: 'started' | 'failed' | 'waiting' | 'paused';
  /** Why the last boot failed, if the log shows it. */
  readonly bootFailure?: string;
  /** The line of apt's history that last changed the version of RabbitMQ. Kept only after a failed boot. */
  readonly packageChange?: string;
  /** The last boot failed, and systemd is trying again. */
  readonly bootLoop?: boolean;
  /** The directory of the Raft data that the last boot found damaged. */
  readonly damaged?: 'quorum' | 'coordination';
  /** As in `StoppedMachine`. */
  readonly givenUp?: readonly string[];
  /** The lock of an unfinished `repair-node --gone`. */
  readonly repair?: LockRecord;
}

export interface DataFacts {
  /** A cluster gets its id at its first boot and keeps it. A node that joins takes that id. */
  readonly clusterIds: readonly string[];
  readonly khepri?: boolean;
  /** As in `StoppedMachine`: with Khepri, no file lists them. */
  readonly members: readonly string[];
  readonly ranWith: readonly string[];
}

export interface RuntimeFacts {
  readonly application: 'running' | 'booting' | 'stopped';
  /** It has stopped RabbitMQ because of `cluster_partition_handling`. */
  readonly paused?: boolean;
  readonly khepri?: boolean;
  /** The nodes that it has an Erlang connection to. */
  readonly connected?: readonly string[];
  readonly directory?: string;
  readonly view?: ClusterView;
}

/** True if RabbitMQ serves on the node, by its own account. */
export const runs = ({ view, runtime }: NodeFacts): boolean => view !== undefined || runtime?.application === 'running';

/** True if a broker of the node runs or boots. */
export const hasBroker = (node: NodeFacts): boolean =>
  runs(node) ||
  node.refusesLogin === true ||
  node.runtime !== undefined ||
  node.machine?.hasProcess === true ||
  node.machine?.service === 'activating';

/** Returns the view of a node that runs. The runtime's is newer, because HTTP reports partitions from statistics. */
export const viewOf = (node: NodeFacts): ClusterView | undefined =>
  node.runtime?.application === 'running' ? (node.runtime.view ?? node.view) : node.view;

/** The members according to the node itself, running or not. Empty if unknown. */
export const ownMembers = (node: NodeFacts): readonly string[] =>
  (viewOf(node) ?? node.runtime?.view)?.members ?? node.machine?.data?.members ?? [];

export const usesKhepri = ({ runtime, machine }: NodeFacts): boolean | undefined =>
  runtime?.khepri ?? machine?.data?.khepri;

export const isMajority = (count: number, members: readonly string[]): boolean => count > members.length / 2;
