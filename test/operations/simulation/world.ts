import { rabbitVersion } from '../../../src/machines/packages/package-manager.ts';
import type { RunEvent } from '../../../src/runs/records/event.ts';
import { electLeader } from './leaders.ts';
import { newNode } from './new-node.ts';
import type { Random } from './random.ts';
import type { Timeline } from './timeline.ts';

/** A process of the broker. */
export interface Broker {
  readonly instance: string;
  /** Seconds since 1970. */
  readonly startedAt: number;
  /** The package version that the process runs. The version on disk may differ. */
  readonly package: string;
  /** The run whose job started it; undefined when a reboot, systemd or a person did. */
  readonly run: string | undefined;
}

/** A transient unit of systemd. */
export interface SimulatedJob {
  state: 'running' | 'exited' | 'failed';
  code: number;
  output: string;
}

export type Service = 'active' | 'activating' | 'deactivating' | 'inactive' | 'failed';

/** The actual state of one machine and its broker. */
export interface SimulatedNode {
  readonly name: string;
  on: boolean;
  /** Incremented at power-off, which cancels all pending work on the machine. */
  life: number;
  service: Service;
  broker: Broker | undefined;
  registered: boolean;
  drained: boolean;
  /** The node serves, but all nodes report it as drained because its start did not reset the mark. */
  staleDrainMark: boolean;
  /** Cut off from all other nodes, but not from operators. */
  apart: boolean;
  /** The node has lost its data: it runs as a cluster of its own, and the other nodes report it as down. */
  isEmpty: boolean;
  /** ms since 1970 when its replicas are in sync. */
  caughtUpAt: number;
  disk: { version: string; whole: boolean; installedAt: number; held: boolean };
  /** The package version that was downloaded. */
  staged: string | undefined;
  /** The unit is masked: nothing starts it. */
  masked: boolean;
  readonly jobs: Map<string, SimulatedJob>;
  /** SSH connections to the machine fail. */
  sshCut: boolean;
  /** The machine answers, but every login fails with this error. */
  loginError?: Error;
  /** The plugins and listeners that its broker does not list, such as `amqp:5672`. */
  lacks?: readonly string[] | 'the answer' | undefined;
  /** How its API fails. */
  api: 'well' | 'fails' | 'hangs' | 'refuses';
  /** The broker crashed independently of rabbitctl, and systemd will not restart it. */
  needsManualStart: boolean;
  /** The next actions that fail, once each. */
  readonly mishaps: Set<Mishap>;
  /** When the node went out of service, in ms since 1970; undefined while it is in service. */
  outSince: number | undefined;
  /** ms since 1970 when it came up. */
  upSince: number;
  /** rabbitctl took the node out, and it has not been in service since. */
  takenOut: boolean;
  /** The new version has booted on this node's data. */
  hasBootedNew: boolean;
  /** The package version that last wrote the node's data. */
  data: string;
  /** The timestamp of its data directory, in seconds since 1970. */
  dataTime: number;
  /** rabbitctl's copies of the data, by run. */
  readonly dataCopies: Map<string, DataCopy>;
  /** The data that was moved aside when a copy was restored. */
  readonly dataAside: string[];
  /** After stop_app: the Erlang runtime runs, but RabbitMQ does not. */
  appStopped: boolean;
  /** Identifies the node's Erlang cookie. */
  cookie: string;
  /** Hosts and ports that its machine cannot resolve or reach: `unknown mq1`, `closed mq1:4369`. */
  readonly networkFaults: string[];
  /** Names of queues that it had before it joined. */
  ownQueues: readonly string[];
  /** The nodes that were running when it last stopped, including itself. */
  ranWith: readonly string[];
  /** The record that stop-cluster left on its machine. */
  stopRecord: string | undefined;
  outageLock?: string | undefined;
  outagePlan?: string;
  endedOutages?: string;
  /** Its data was restored from a backup. */
  restored: boolean;
  /** The age of a restored copy, as the time of its last write. */
  writtenAt?: number | undefined;
  /** A broker has changed that copy. */
  isChanged?: boolean;
  /** It has the file that force_boot writes. */
  isForced?: boolean;
  /** How many of its replicas know no leader. */
  leaderless?: number;
  /** Its lines about the other Raft groups. */
  raftGroups?: string;
  /** Its lines about the queues whose messages a stop can delete. */
  exposed?: string;
  /** The node that a file in its data names as given up. */
  hasGivenUp?: string | undefined;
  /** The id in its metadata store, if that is not the cluster's. */
  clusterId?: string;
  /** How many MQTT messages it retains. Undefined without the plugin. */
  retained?: number;
  /** The broker has run since the stop record was written. */
  startedSince: boolean;
}

export interface DataCopy {
  readonly data: string;
  readonly time: number;
  /** ms since 1970 when it was made. */
  readonly madeAt: number;
}

export type Mishap =
  | 'stop-fails'
  | 'install-fails-early'
  | 'install-fails-half'
  | 'boot-fails'
  | 'drain-says-69'
  | 'drain-fails'
  | 'revive-fails'
  | 'stage-fails'
  | 'hook-fails'
  | 'coordinator-fails'
  | 'old-coordinator'
  | 'join-fails'
  | 'join-is-cut';

export interface SimulatedQueue {
  readonly name: string;
  readonly type: 'classic' | 'quorum' | 'stream';
  members: readonly string[];
  /** Empty if the queue has no leader. */
  leader: string;
  readonly arguments?: Readonly<Record<string, unknown>>;
  /** For a classic queue with manually synchronised mirrors: the members that are in sync. */
  synchronised?: readonly string[];
  /** For a quorum queue: one of `members` that its Raft group lacks. */
  onlyRecorded?: string | undefined;
  isBeingFilled?: boolean;
  /** For a stream: it receives messages, so a replica that is down lags. */
  isInUse?: boolean;
}

/** The initial state of the cluster. */
export interface WorldShape {
  /** Package versions. */
  readonly old: string;
  readonly new: string;
  readonly khepri: boolean;
  /** The package versions between the two, for an upgrade in several hops. */
  readonly between?: readonly string[];
}

/**
 * The actual state of a cluster. Only `machine.ts`, `jobs.ts` and the faults change it, and they then call `changed`.
 */
export class World {
  readonly timeline: Timeline;
  readonly random: Random;
  readonly shape: WorldShape;
  readonly nodes: readonly SimulatedNode[];
  readonly queues: SimulatedQueue[] = [];
  readonly parameters = new Map<string, unknown>();
  readonly alarms = new Set<string>();
  clusterName = 'simulated';
  /** What applications do: the queue of each consumer, and the errors in a node's log, if it has one. */
  consumers: readonly string[] = [];
  /** Named connections of the user app. `onClose` reacts if rabbitctl closes one. */
  clients: { name: string; node: string; protocol?: string; queue?: string | undefined; onClose?: () => void }[] = [];
  /** `owner` is undefined while the statistics lack that connection. */
  exclusiveQueues: { name: string; owner: string | undefined }[] = [];
  readonly plugins = ['rabbitmq_management'];
  loggedErrors: (node: SimulatedNode) => readonly string[] | undefined = () => [];
  /** Answers the requests for samples of the statistics. */
  sampled: (path: string, query: Record<string, unknown>) => { status: number; body: unknown } | undefined = () =>
    undefined;
  /** Chooses the reads that get HTTP 503. `request` is the path with its query. */
  failsRead: (node: string, request: string) => boolean = () => false;
  /** How long the server needs to import definitions. */
  importMs = 0;
  readonly users = new Map([['guest', { password: 'guest', tags: 'administrator' }]]);
  /** Virtual hosts that were imported. */
  readonly vhosts = new Set<string>();
  /** Nodes outside the cluster. */
  readonly nonMembers = new Set<string>();
  /** The nodes that the config file does not list. */
  readonly unlisted = new Set<string>();
  /** As in 3.10.8, a stream keeps listing a removed node among its replicas. */
  streamsKeepRemovedNodes = false;
  /** Nodes that may be removed. */
  readonly mayLeave = new Set<string>();
  /** `since`: the first version that has the flag. */
  readonly flags: { name: string; state: string; stability: string; since?: string }[] = [];
  /** The policies of the only virtual host, by name. */
  readonly policies = new Map<string, object>();
  readonly operatorPolicies = new Map<string, object>();
  /** A log for debugging a failed schedule. */
  readonly story: string[] = [];
  /** The events that rabbitctl reported. */
  readonly events: RunEvent[] = [];
  /** The violated invariants. */
  readonly violations: string[] = [];
  /** All nodes may be out of service at once. They then wait for each other at startup. */
  mayStop = false;
  /** cluster_partition_handling = pause_minority, with Mnesia. */
  pausesMinority = false;
  /** The run is a restart and installs no package. */
  restartOnly = false;
  /** Counts the changes, to invalidate cached values. */
  revision = 0;
  readonly #byName: ReadonlyMap<string, SimulatedNode>;

  constructor(timeline: Timeline, random: Random, shape: WorldShape, size: number) {
    this.timeline = timeline;
    this.random = random;
    this.shape = shape;
    const digits = String(size).length;
    this.nodes = Array.from({ length: size }, (_, index) =>
      newNode(`rabbit@mq${String(index + 1).padStart(digits, '0')}`, shape.old, timeline.now()),
    );
    this.#byName = new Map(this.nodes.map((node) => [node.name, node]));
  }

  node(name: string): SimulatedNode {
    const found = this.#byName.get(name);
    if (found === undefined) throw new Error(`there is no ${name}`);
    return found;
  }

  /** The nodes that belong to the cluster. */
  get members(): readonly SimulatedNode[] {
    return this.nodes.filter(({ name }) => !this.nonMembers.has(name));
  }

  log(what: string): void {
    this.story.push(`${new Date(this.timeline.now()).toISOString().slice(5, 23)} ${what}`);
  }

  violated(rule: string): void {
    this.violations.push(rule);
    this.log(`!!! ${rule}`);
  }

  /** Call after every change: recomputes the out-of-service nodes and the leaders. */
  changed(): void {
    this.revision += 1;
    const now = this.timeline.now();
    const running = this.members.filter(({ broker }) => broker !== undefined).length;
    for (const node of this.nodes) {
      if (this.pausesMinority) node.appStopped = running * 2 <= this.members.length;
      const out = !serves(node) || node.drained || node.apart;
      node.outSince = out ? (node.outSince ?? now) : undefined;
      if (serves(node) && !node.drained) node.takenOut = false;
    }
    for (const queue of this.queues) electLeader(this, queue);
  }
}

/** True if the broker is up. It may still be drained. */
export const serves = (node: SimulatedNode): boolean =>
  node.on && node.broker !== undefined && node.service === 'active' && !node.appStopped;

/** The running RabbitMQ version, or the installed version if the broker is down. */
export const versionOf = (node: SimulatedNode): string => rabbitVersion(node.broker?.package ?? node.disk.version);
