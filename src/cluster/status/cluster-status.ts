import type { FeatureFlag } from '../../api/feature-flags.js';

/** The data of `cluster_status`, gathered over HTTP and printed in three formats. */
export interface ClusterStatus {
  readonly clusterName: string;
  readonly clusterTags: Readonly<Record<string, unknown>>;
  readonly discNodes: readonly string[];
  readonly ramNodes: readonly string[];
  readonly runningNodes: readonly string[];
  readonly nodes: readonly MemberStatus[];
  readonly alarms: readonly Alarm[];
  /** A node and the peers it cannot reach. */
  readonly partitions: readonly (readonly [string, readonly string[]])[];
  readonly featureFlags: readonly FeatureFlag[];
  readonly rabbitmqVersion: string;
  /** Reasons for missing HTTP data, each phrased to end a sentence. The affected fields are undefined. */
  readonly gaps: readonly string[];
}

/** One running member. */
export interface MemberStatus {
  readonly name: string;
  readonly productName: string;
  readonly rabbitmqVersion: string | undefined;
  readonly erlangRelease: string | undefined;
  readonly cpuCores: number | undefined;
  readonly underMaintenance: boolean;
  readonly listeners: readonly Listener[];
}

export interface Listener {
  readonly node: string;
  readonly protocol: string;
  readonly address: string;
  readonly port: number;
}

export interface Alarm {
  readonly node: string;
  readonly resource: 'memory' | 'disk' | 'file_descriptors';
}
