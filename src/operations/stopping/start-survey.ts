import { CliError } from '../../errors.js';
import type { BrokerProbe } from '../../ssh/broker-service.js';
import type { Member } from '../member.js';
import { isApplicationRunning } from '../membership/own-view.js';
import type { StoppedNode } from './start-order.js';
import { readStoppedMachine } from './stopped-machine.js';

/** A node of a cluster to start, surveyed over SSH only. */
export interface StartingNode extends StoppedNode {
  readonly member: Member;
  readonly probe: BrokerProbe | undefined;
  /** The installed RabbitMQ version; empty if unknown. */
  readonly version: string;
  /** Why its machine could not be asked. */
  readonly problem: CliError | undefined;
}

/** Surveys a node without changing it. Returns a CliError in `problem` instead of throwing it. */
export async function surveyStartingNode(member: Member): Promise<StartingNode> {
  const { name } = member;
  try {
    const [probe, machine, installed] = await Promise.all([
      member.service.probe(),
      readStoppedMachine(member),
      member.packages.installed().catch(ignoreCliError),
    ]);
    const isUp = probe.service === 'active';
    const runs = isUp && (await isApplicationRunning(member));
    return {
      name,
      member,
      runs,
      paused: isUp && !runs,
      probe,
      machine,
      version: installed?.rabbitmq ?? '',
      problem: undefined,
    };
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return { name, member, runs: false, probe: undefined, machine: undefined, version: '', problem: error };
  }
}

/** Ignores a CliError: with other kinds of packages the version is not needed. */
function ignoreCliError(error: unknown): undefined {
  if (!(error instanceof CliError)) throw error;
}
