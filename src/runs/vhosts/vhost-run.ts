import type { ManagementApi } from '../../api/management-api.ts';
import type { Permission } from '../../api/permissions.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { StateWork } from '../engine/state-work.ts';

/** A run that keeps clients out of a virtual host of one cluster. */
export interface VhostRun extends StateWork {
  readonly cluster: Cluster;
  readonly api: ManagementApi;
  /** Of RabbitMQ. */
  readonly version: string;
  /** The user that rabbitctl logs in as. */
  readonly user: string;
  /** The broker sends this reason to each client that the run disconnects. */
  readonly explanation: string;
  readonly record: AccessRecord;
  /** Stores the changes in the cluster. */
  save(changes: AccessRecord): Promise<void>;
}

/** The permissions that a run has changed, and must restore. */
export interface AccessRecord {
  /** Present while permissions are removed. */
  readonly access?: SavedAccess | undefined;
  /** Permissions that a user of rabbitctl has given itself for the run. */
  readonly borrowed?: readonly { vhost: string; user: string; before?: Permission | undefined }[];
}

export interface SavedAccess {
  readonly vhost: string;
  /** ms since 1970. */
  readonly since: number;
  readonly permissions: readonly Permission[];
  readonly maxConnections?: unknown;
}
