/** The state of a broker, running or not, as its machine reports it. */
export interface BrokerProbe {
  /** State in systemd's terms, even for a broker outside systemd; `unknown` if the machine has no broker of this name. */
  readonly service: 'active' | 'activating' | 'deactivating' | 'inactive' | 'failed' | 'unknown';
  /**
   * How the node runs: as a systemd service, as a standalone process or in a container. Undefined if the machine has no
   * such broker.
   */
  readonly runner?: 'systemd' | 'itself' | 'container';
  /** The systemd unit: `rabbitmq-server.service`, or a custom unit for a second broker. */
  readonly unit?: string;
  /** systemd's failure reason: `exit-code`, `timeout` … */
  readonly result?: string;
  /** Identifies the process for its lifetime; compare with `isSameInstance`. Undefined if none runs. */
  readonly instance: string | undefined;
  /** When that process started: seconds since 1970, on that machine's clock. */
  readonly startedAt: number | undefined;
  /** The RabbitMQ version of the process, set if there is no other way to determine it. */
  readonly version?: string;
  /** Number of processes of this node. */
  readonly processes: number;
  /** Other brokers running on the machine: their names, or pids if the name is unknown. */
  readonly others?: readonly string[];
  /** epmd still knows the node's name. */
  readonly registered: boolean;
}

/** Probes, stops and starts the broker on one machine. */
export interface BrokerService {
  /** Takes one round trip. Throws the errors of Host.run. */
  probe(): Promise<BrokerProbe>;
  /** To be run as root; ends when the broker has ended. */
  readonly stopArgv: readonly string[];
  /** To be run as root; ends when the broker is up, or has failed. */
  readonly startArgv: readonly string[];
}

/**
 * Whether two instance ids denote the same process. A start time from HTTP (`NAME ~SECONDS`) varies with the age of the
 * statistics, so it has a tolerance of one minute.
 */
export function isSameInstance(one: string, other: string): boolean {
  const [[name, started], [otherName, otherStarted]] = [one.split(' ~'), other.split(' ~')];
  if (name !== otherName) return false;
  if (started === undefined || otherStarted === undefined) return started === otherStarted;
  return Math.abs(Number(started) - Number(otherStarted)) <= 60;
}
