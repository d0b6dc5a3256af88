import { Unavailable } from '../../errors.ts';
import type { Host } from '../../ssh/host.ts';
import { script } from '../../ssh/script.ts';
import { runAsOwner } from '../../ssh/sudo.ts';
import { type BootTime, parseBootTime } from './boot-time.ts';
import { probeScript } from './broker-scripts.ts';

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
  /** The last boot failed, and systemd is trying again. The service is `activating`, but waiting does not help. */
  readonly bootLoop?: boolean;
  readonly boot?: BootTime | undefined;
  /** SIGKILL ended the service's last main process. */
  readonly killed?: boolean;
  /** Identifies the process for its lifetime; compare with `isSameInstance`. Undefined if none runs. */
  readonly instance: string | undefined;
  /** When that process started: seconds since 1970, on that machine's clock. */
  readonly startedAt: number | undefined;
  /** The RabbitMQ version of the process, set if there is no other way to determine it. */
  readonly version?: string;
  /** The RabbitMQ version of the unpacked archive that the broker runs from; undefined for a package. */
  readonly archiveVersion?: string;
  /** The login has no root. The broker, if there is one, belongs to the login user. */
  readonly withoutRoot?: boolean;
  /** Number of processes of this node. */
  readonly processes: number;
  /** Other brokers running on the machine: their names, or pids if the name is unknown. */
  readonly others?: readonly string[];
  /** Whether the open files of Khepri and the stream coordinator exist. Undefined if the machine shows none. */
  readonly metadataFiles?: 'present' | 'deleted';
  /** epmd still knows the node's name. */
  readonly registered: boolean;
  /** The broker counts as inactive only because its machine, HTTP and the node tool all say nothing about it. */
  readonly unverified?: boolean;
  /** The message if systemctl does not answer. A running service then looks standalone, and a stopped one missing. */
  readonly systemctlFailure?: string;
}

/** Probes, stops and starts the broker on one machine. */
export interface BrokerService {
  /**
   * Takes one round trip. Throws Unavailable if the probe fails, and the errors of Host.run.
   * @param earlier the `instance` of an earlier probe, for a service that cannot find a stopping process by itself
   */
  probe(earlier?: string): Promise<BrokerProbe>;
  /** To be run by the member's launcher; ends when the broker has ended. */
  readonly stopArgv: readonly string[];
  /** To be run by the member's launcher; ends when the broker is up, or has failed. */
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
  const argvOf = (text: string): string[] => ['sh', '-c', text, 'rabbitctl', node];
  return {
    probe: async () => {
      const { stdout, stderr, code } = await runAsOwner(host, argvOf(probeScript), { deadline: 60_000 });
      if (code === 0) return parseProbe(stdout, host.name);
      // The missing output would read as a machine on which the broker does not run.
      throw new Unavailable(`${host.name} cannot report whether ${node} runs: the check exited with code ${code}`, {
        node,
        hint: `${stderr.trim()}\nCheck the machine's free memory and process limit, then try again.`.trim(),
      });
    },
    stopArgv: argvOf(stopScript),
    startArgv: argvOf(startScript),
  };
}

function parseProbe(text: string, machine: string): BrokerProbe {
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
    ...(facts.BootLoop === 'yes' && { bootLoop: true }),
    boot: parseBootTime(facts),
    // Code 2 is CLD_KILLED; the status is then the signal.
    ...(facts.ExecMainCode === '2' && facts.ExecMainStatus === '9' && { killed: true }),
    ...(facts.Archive && { archiveVersion: facts.Archive }),
    ...(facts.WithoutRoot === 'yes' && { withoutRoot: true }),
    ...(facts.MetadataFiles && { metadataFiles: facts.MetadataFiles === 'deleted' ? 'deleted' : 'present' }),
    others: (facts.Others ?? '').split(' ').filter((name) => name !== ''),
    instance: facts.Instance || undefined,
    startedAt: facts.StartedAt ? Number(facts.StartedAt) : undefined,
    processes: Number(facts.Processes ?? 0),
    registered: facts.Registered === 'yes',
    ...(facts.SystemctlError !== undefined && {
      systemctlFailure: `systemctl does not answer on ${machine}: ${facts.SystemctlError || 'no error message'}`,
    }),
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
  return registered ? 'it is still registered with epmd, or epmd hangs' : true;
}

/** Returns a warning if a stopped service did not shut down by itself. `systemctl stop` succeeds even then. */
export function uncleanStop({ result, killed, boot, unit = brokerUnit }: BrokerProbe): string | undefined {
  const effect = 'Its next start may take longer, and messages that were not yet on disk may be lost';
  if (result === 'timeout') {
    if (boot !== undefined && boot.seconds === undefined)
      return `systemd ended the broker during its boot, because ${unit} reached its time limit. To give a boot more time, raise TimeoutStartSec in that unit`;
    const end = killed ? 'killed the broker' : 'ended the broker with a signal';
    return `systemd ${end}, because ${unit} reached its time limit. ${effect}. To give a stop more time, raise TimeoutStopSec in that unit`;
  }
  const isAbrupt = killed || ['signal', 'core-dump', 'oom-kill', 'watchdog'].includes(result ?? '');
  return isAbrupt
    ? `the broker did not shut down cleanly: ${unit} ended with ${killed ? 'SIGKILL' : `the result ${result}`}. ${effect}`
    : undefined;
}

export const unverifiedMessage =
  'cannot check whether its broker runs: no process or service of it was found on its machine, and neither HTTP nor the node tool answers';

export const stopScript = script('machines/broker/scripts/stop-broker.sh');

export const startScript = script('machines/broker/scripts/start-broker.sh');
