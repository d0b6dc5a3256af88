import type { Member } from '../../cluster/runs/member.js';
import { CliError } from '../../errors.js';
import type { BrokerProbe } from '../../ssh/broker-service.js';
import { isApplicationRunning } from './local-view.js';
import { listCopiesOn, type QueueCopies } from './queue-copies.js';
import type { MemberSurvey } from './survey.js';

/** The survey of a leaving node. A field is undefined if it could not be fetched. */
export interface LeavingNode {
  readonly member: Member;
  /** At least one peer lists it as a member. */
  readonly listed: boolean;
  /** At least one peer sees it running. */
  readonly runs: boolean;
  readonly probe: BrokerProbe | undefined;
  /** The node itself reports that RabbitMQ is running. */
  readonly ownApplication: boolean | undefined;
  /** Queues and streams with a copy on the node. */
  readonly copies: readonly QueueCopies[] | undefined;
  /** Why its machine could not be asked. */
  readonly problem: CliError | undefined;
}

/** Surveys a leaving node through its peers and its machine. Changes nothing and throws no CliError. */
export async function surveyLeavingNode(member: Member, peers: readonly MemberSurvey[]): Promise<LeavingNode> {
  const seen = peers.flatMap(({ view = [] }) => view.filter(({ name }) => name === member.name));
  const [machine, copies] = await Promise.all([surveyMachine(member), replicasFromPeers(member.name, peers)]);
  return { member, listed: seen.length > 0, runs: seen.some(({ running }) => running === true), copies, ...machine };
}

async function surveyMachine(member: Member): Promise<Pick<LeavingNode, 'probe' | 'ownApplication' | 'problem'>> {
  try {
    const probe = await member.service.probe();
    const ownApplication = probe.service === 'active' ? await isApplicationRunning(member) : false;
    return { probe, ownApplication, problem: undefined };
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return { probe: undefined, ownApplication: undefined, problem: error };
  }
}

async function replicasFromPeers(
  node: string,
  peers: readonly MemberSurvey[],
): Promise<readonly QueueCopies[] | undefined> {
  for (const { member, view } of peers) {
    if (view === undefined) continue;
    try {
      return await listCopiesOn(node, member);
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
    }
  }
  return undefined;
}
