import type { Member } from '../../cluster/stored-runs/member.ts';
import { asUnknown, CliError } from '../../errors.ts';
import type { BrokerProbe } from '../../machines/broker/broker-service.ts';
import { isApplicationRunning } from '../facts/views.ts';
import { readStoppedMachine, type StoppedMachine, type StopRecord } from './stopped-machine.ts';

/** A node and the facts from its machine. `machine` is undefined if it is unreachable. */
export interface StoppedNode {
  readonly name: string;
  readonly runs: boolean;
  /** The Erlang runtime is up but RabbitMQ is stopped, possibly waiting for the other nodes (pause_minority). */
  readonly paused?: boolean;
  readonly machine: StoppedMachine | undefined;
}

export interface StartOrder {
  /** The running nodes, then the others in start order. */
  readonly order: readonly string[];
  readonly khepri: boolean;
  /** True if the nodes wait for each other and must start in parallel. */
  readonly together: boolean;
  /** The nodes that stopped last; empty if unknown. With Mnesia, no node boots before one of them is up. */
  readonly last: readonly string[];
  readonly source: 'data' | 'record' | 'unknown';
  /** The record of the last stop-cluster. */
  readonly record: StopRecord | undefined;
  /** Set if the order follows the age of restored copies. */
  readonly restored?: RestoredStart;
}

/** How a cluster starts from the copies of a cold backup. */
export interface RestoredStart {
  /** With Khepri: the nodes that start in parallel to form a majority. The others follow one at a time. */
  readonly majority: readonly string[];
  /** With Mnesia: the node that boots without waiting for the others. */
  readonly forced?: string;
}

/**
 * Last down, first up: with Mnesia, a node boots only once a node that outlived it is up, because that node may have
 * newer tables. Each node's data lists the nodes that ran when it stopped; failing that, the stop-cluster record gives
 * the order. With Khepri each node waits for a majority. Mnesia nodes also wait for each other if all stopped at once.
 */
export function startOrder(nodes: readonly StoppedNode[]): StartOrder {
  const record = latestStopRecord(nodes);
  const stopIndex = ({ name }: StoppedNode) => record?.order.indexOf(name) ?? -1;
  const running = nodes.filter(({ runs }) => runs).map(({ name }) => name);
  const down = nodes.filter(({ runs }) => !runs).toSorted((one, other) => stopIndex(other) - stopIndex(one));
  const khepri = nodes.some(({ machine }) => machine?.khepri === true);
  const hasShutdownData = !khepri && down.some((node) => outlivedBy(node) !== undefined);
  const rank = (node: StoppedNode) => outlivedBy(node) ?? Number.POSITIVE_INFINITY;
  const ordered = hasShutdownData ? down.toSorted((one, other) => compareRanks(rank(one), rank(other))) : down;
  const names = ordered.map(({ name }) => name);
  const last = hasShutdownData
    ? ordered.filter((node) => outlivedBy(node) === 0).map(({ name }) => name)
    : record
      ? names.slice(0, 1)
      : [];
  const waitForEachOther = running.length === 0 && last.length === 0;
  const isPaused = (name: string) => nodes.some((node) => node.name === name && node.paused === true);
  const paused = names.filter(isPaused);
  return {
    order: [...running, ...names.filter((name) => !isPaused(name)), ...paused],
    khepri,
    together: down.length > 1 && (khepri || waitForEachOther),
    last: khepri ? [] : last,
    source: hasShutdownData ? 'data' : record ? 'record' : 'unknown',
    record,
  };
}

/** Returns how many other nodes still ran when this one stopped, or undefined if unknown. */
function outlivedBy({ name, machine }: StoppedNode): number | undefined {
  if (machine === undefined || machine.ranWith.length === 0) return undefined;
  return machine.ranWith.filter((other) => other !== name).length;
}

function latestStopRecord(nodes: readonly StoppedNode[]): StopRecord | undefined {
  const records = nodes.flatMap(({ machine }) => machine?.record ?? []);
  return records.toSorted((one, other) => (one.begun < other.begun ? 1 : -1))[0];
}

/** Treats two unknown ranks as equal (Infinity - Infinity is NaN). */
const compareRanks = (one: number, other: number): number => (one === other ? 0 : one - other);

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
      // Other kinds of packages need no version.
      member.packages.installed().catch(asUnknown),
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
