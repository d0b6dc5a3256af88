/** The state of the cluster before the run, for the final verification. */
export interface Baseline {
  /** Durable queues that outlive a restart, as `VHOST\0NAME`, sorted. */
  readonly queues: readonly string[];
  /** The `queues` that have no leader. */
  readonly leaderless: readonly string[];
  /** The `queues` with unsynchronised mirrors that do not synchronise automatically. */
  readonly unsynchronised?: readonly string[];
  readonly messages: number;
  /** Leaders by node, of queues and streams of every type. */
  readonly leaders: Readonly<Record<string, number>>;
  readonly connections: number;
  readonly members: readonly string[];
  /** RabbitMQ's version by node. */
  readonly versions: Readonly<Record<string, string>>;
}
