import { commandToType } from '../../advice.js';
import type { BrokerProbe } from '../../ssh/broker-service.js';
import type { RunOptions } from '../run-options.js';
import type { Finding } from './check.js';

/** A node that a run stops or starts, with the probe of its broker. */
export interface ToBeStopped {
  readonly name: string;
  /** Display name of its machine. */
  readonly machine: string;
  readonly probe: BrokerProbe | undefined;
}

/**
 * Checks whether and how a run can stop and restart exactly this broker. Shared by all operations. `way` is the advice
 * if it cannot.
 */
export function brokerFindings(
  { name, machine, probe }: ToBeStopped,
  options: RunOptions,
  way = 'Say how it is stopped and started: --stop-command, --start-command and --version-command',
): readonly Finding[] {
  if (probe === undefined || options.packages === 'command') return [];
  const finding = (level: Finding['level'], message: string): readonly Finding[] => [{ level, node: name, message }];
  const { others = [] } = probe;
  if (probe.service === 'unknown') {
    const there = others.length === 0 ? 'No other broker runs there' : `These run there: ${others.join(', ')}`;
    return finding(
      'blocker',
      `${machine} has no broker ${name}: no process, no service, and no record of how it was started. ${there}. Is ssh.host right? Where it comes from: ${commandToType('settings')}${way === '' ? '' : `\n${way}`}`,
    );
  }
  if (probe.runner === 'container') {
    return finding('blocker', `it is the main program of a container, which must be stopped and started. ${way}`);
  }
  if (probe.runner !== 'itself') return [];
  if (options.kind === 'upgrade') {
    return finding('blocker', `it is not run by systemd: packages cannot be replaced under it. ${ownInstallation}`);
  }
  const untouched =
    others.length === 0
      ? ''
      : `; ${others.join(', ')} on the same machine ${others.length === 1 ? 'is' : 'are'} not touched`;
  return finding(
    'warning',
    `it is not run by systemd: its own rabbitmqctl stops it, and it is started again with the command and environment that it has now${untouched}`,
  );
}

const ownInstallation =
  'Say how it is done: --packages command with --install-command, --stop-command, --start-command and --version-command';
