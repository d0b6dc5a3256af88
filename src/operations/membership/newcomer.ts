import { asRecord } from '../../api/shapes.js';
import { CheckFailed, CliError } from '../../errors.js';
import type { BrokerProbe } from '../../ssh/broker-service.js';
import { parseToolJson } from '../../ssh/tool-json.js';
import type { Member } from '../member.js';
import { inspectMachine, type MachineView } from './machine.js';
import { isApplicationRunning, type LocalClusterView, readLocalView } from './own-view.js';

/** The survey of a joining node. A field is undefined if it could not be fetched; `problem` says why. */
export interface JoiningNode {
  readonly member: Member;
  readonly runs: boolean | undefined;
  /** Its broker, and others on its machine. */
  readonly probe: BrokerProbe | undefined;
  readonly view: LocalClusterView | undefined;
  readonly data: JoiningNodeData | undefined;
  readonly machine: MachineView | undefined;
  /** The members' machines and their connectivity to this node. */
  readonly around: readonly MachineView[];
  /** The machines of the other joining nodes. */
  readonly beside: readonly MachineView[];
  readonly problem: CliError | undefined;
}

/** The data that a node would lose by joining. */
export interface JoiningNodeData {
  /** `orders in /shop`. */
  readonly queues: readonly { readonly name: string; readonly vhost: string }[];
  /** Excludes the defaults that every node starts with. */
  readonly users: readonly string[];
  readonly vhosts: readonly string[];
}

/** Surveys the joining nodes. Changes nothing and throws no CliError. */
export async function surveyJoiningNodes(
  joiningNodes: readonly Member[],
  members: readonly Member[],
): Promise<readonly JoiningNode[]> {
  return Promise.all(
    joiningNodes.map((member) =>
      surveyJoiningNode(
        member,
        members,
        joiningNodes.filter((other) => other !== member),
      ),
    ),
  );
}

async function surveyJoiningNode(
  member: Member,
  members: readonly Member[],
  others: readonly Member[],
): Promise<JoiningNode> {
  const emptySurvey = {
    ...{ runs: undefined, probe: undefined, view: undefined, data: undefined, machine: undefined },
    ...{ around: [], beside: [] },
  };
  try {
    // Inspect this machine first, to learn its node's port.
    const [initialView, runs, probe] = await Promise.all([
      inspectMachine(member, []),
      isApplicationRunning(member),
      member.service.probe(),
    ]);
    const targets = [addressOf(initialView)];
    const [around, beside] = await Promise.all([
      Promise.all(members.map((peer) => inspectMachine(peer, targets))),
      Promise.all(others.map((peer) => inspectMachine(peer, targets))),
    ]);
    const [machine, view, data] = await Promise.all([
      inspectMachine(member, around.map(addressOf)),
      runs ? readLocalView(member) : undefined,
      runs ? readNodeData(member) : undefined,
    ]);
    return { member, runs, probe, view, data, machine, around, beside, problem: undefined };
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return { member, ...emptySurvey, problem: error };
  }
}

const addressOf = ({ member, port }: MachineView) => ({ name: member.name, port });

async function readNodeData(member: Member): Promise<JoiningNodeData> {
  // Without a formatter: that would put the document into a string.
  const { stdout } = await member.node.tool('rabbitmqctl', ['export_definitions', '-'], {
    quiet: true,
    deadline: 120_000,
  });
  const json = asRecord(parseToolJson(stdout));
  // Missing output does not mean that the node is empty.
  if (!Array.isArray(json.queues)) {
    throw new CheckFailed(
      `the data of ${member.name} could not be checked: export_definitions returned no queue list`,
      {
        node: member.name,
      },
    );
  }
  const rows = (key: string) => (Array.isArray(json[key]) ? json[key].map(asRecord) : []);
  return {
    queues: rows('queues').map(({ name, vhost }) => ({ name: String(name), vhost: String(vhost) })),
    users: rows('users').flatMap(({ name }) => (name === 'guest' ? [] : [String(name)])),
    vhosts: rows('vhosts').flatMap(({ name }) => (name === '/' ? [] : [String(name)])),
  };
}
