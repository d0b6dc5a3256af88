import type { BrokerService } from '../../machines/broker/broker-service.ts';
import type { PackageManager } from '../../machines/packages/package-manager.ts';
import type { Launcher } from '../../ssh/launcher.ts';
import type { Node } from '../cluster.ts';

/** A cluster member, with the engine's interfaces to its machine. */
export interface Member {
  readonly name: string;
  readonly node: Node;
  readonly service: BrokerService;
  readonly packages: PackageManager;
  readonly launcher: Launcher;
}

/** The part of a member needed for queries over HTTP or the node tool. */
export type QueryableMember = Pick<Member, 'name' | 'node'>;

/** All nodes involved in a run. */
export interface RunNodes {
  /** Cluster members: they store the lock and answer queries about the cluster. */
  readonly members: readonly Member[];
  /** Joining and leaving nodes, whose membership the run changes. */
  readonly outsiders: readonly Member[];
  /** No node could list the members, so `members` holds only the configured nodes. */
  readonly membersUnknown?: boolean;
}

/** Finds a member or outsider by name. */
export const memberNamed = ({ members, outsiders }: RunNodes, name: string): Member | undefined =>
  [...members, ...outsiders].find((member) => member.name === name);
