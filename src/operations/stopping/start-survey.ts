import { CliError } from '../../errors.js';
import type { BrokerProbe } from '../../ssh/broker-service.js';
import type { Member } from '../member.js';
import { applicationRuns } from '../membership/own-view.js';
import type { Stopped } from './start-order.js';
import { stoppedMachine } from './stopped-machine.js';

/** A node of a cluster to start, surveyed over SSH only. */
export interface Starting extends Stopped {
  readonly member: Member;
  readonly probe: BrokerProbe | undefined;
  /** The installed RabbitMQ version; empty if unknown. */
  readonly version: string;
  /** Why its machine could not be asked. */
  readonly problem: CliError | undefined;
}

/** Surveys a node without changing it. Returns a CliError in `problem` instead of throwing it. */
export async function surveyStarting(member: Member): Promise<Starting> {
  const { name } = member;
  try {
    const [probe, machine, installed] = await Promise.all([
      member.service.probe(),
      stoppedMachine(member),
      member.packages.installed().catch(unlessOurs),
    ]);
    const isUp = probe.service === 'active';
    const runs = isUp && (await applicationRuns(member));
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
function unlessOurs(error: unknown): undefined {
  if (!(error instanceof CliError)) throw error;
}
