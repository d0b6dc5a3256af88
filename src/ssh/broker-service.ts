import { startScript, stopScript } from './broker-control-scripts.js';
import { probeScript } from './broker-scripts.js';
import type { Host } from './host.js';
import { runAsRoot } from './sudo.js';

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
  /** The broker counts as inactive only because its machine, HTTP and the node tool all say nothing about it. */
  readonly unverified?: boolean;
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

/** The unit of RabbitMQ's packages. */
export const brokerUnit = 'rabbitmq-server.service';

/**
 * Controls the broker of one node, such as `rabbit@mq1`, whether it is a systemd service or a standalone process. A
 * standalone broker restarts with its previous environment and arguments, which the stop saves on the machine.
 */
export function nodeBroker(host: Host, node: string): BrokerService {
  const script = (text: string): string[] => ['sh', '-c', text, 'rabbitctl', node];
  return {
    probe: async () => parseProbe((await runAsRoot(host, script(probeScript), { deadline: 60_000 })).stdout),
    stopArgv: script(stopScript),
    startArgv: script(startScript),
  };
}

function parseProbe(text: string): BrokerProbe {
  const facts: Readonly<Record<string, string | undefined>> = Object.fromEntries(
    text.split('\n').map((line) => line.split(/=(.*)/s).slice(0, 2)),
  );
  const states = ['active', 'activating', 'deactivating', 'inactive', 'failed'] as const;
  const runners = ['systemd', 'itself', 'container'] as const;
  const runner = runners.find((one) => one === facts.Runner);
  return {
    service: states.find((state) => state === facts.ActiveState) ?? 'unknown',
    ...(runner !== undefined && { runner }),
    ...(facts.Service && { unit: facts.Service }),
    ...(facts.Result && facts.Result !== 'success' && { result: facts.Result }),
    others: (facts.Others ?? '').split(' ').filter((name) => name !== ''),
    instance: facts.Instance || undefined,
    startedAt: facts.StartedAt ? Number(facts.StartedAt) : undefined,
    processes: Number(facts.Processes ?? 0),
    registered: facts.Registered === 'yes',
  };
}

/** Whether the probe shows a stopped service and no broker process. */
export const isDown = ({ service, processes }: BrokerProbe): boolean =>
  (service === 'inactive' || service === 'failed') && processes === 0;

/** Whether a stop may be skipped. A custom stop command is safe to repeat, so it runs in case of doubt. */
export const isKnownDown = (probe: BrokerProbe): boolean => isDown(probe) && probe.unverified !== true;

/** Returns true if the broker is completely down, otherwise the reason. */
export function checkBrokerDown({ service, processes, registered }: BrokerProbe): true | string {
  if (service !== 'inactive' && service !== 'failed') return `its service is ${service}`;
  if (processes > 0) return `${processes} of its processes ${processes === 1 ? 'is' : 'are'} still running`;
  return registered ? 'it is still registered with epmd' : true;
}

export const unverifiedMessage =
  'cannot check whether its broker runs: its machine does not show it, and neither HTTP nor the node tool reports on it';
