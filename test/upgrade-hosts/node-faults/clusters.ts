import { outputOf } from '../../hosts/states.ts';
import type { Lab } from '../../lab/lab.ts';
import { saveCluster } from '../../lab/saved-cluster.ts';

/** Mnesia with each way to handle a partition, and Khepri. */
export const clusters = {
  ignore: { suite: '3.13', prefix: 'ji', isMnesia: true },
  autoheal: { suite: '3.13', prefix: 'ja', isMnesia: true },
  pause_minority: { suite: '3.13', prefix: 'jp', isMnesia: true },
  '4.2': { suite: '4.2', prefix: 'jk', isMnesia: false },
  '4.3': { suite: 'forky', prefix: 'jf', isMnesia: false },
} as const;
export type ClusterKind = keyof typeof clusters;

/** Seconds until the nodes notice a partition. The node tools need the same value. */
const tickTime = 10;

/**
 * Clusters the first three hosts. A fourth is a blank spare, which is switched off. Returns a function that puts all hosts
 * back into this state.
 */
export async function buildCluster(lab: Lab, kind: ClusterKind): Promise<() => Promise<void>> {
  const script = `cd /etc/rabbitmq
echo 'collect_statistics_interval = 1000' >> rabbitmq.conf
${clusters[kind].isMnesia ? `echo 'cluster_partition_handling = ${kind}' >> rabbitmq.conf` : ''}
echo '[{kernel, [{net_ticktime, ${tickTime}}, {net_setuptime, 3}]}].' > advanced.config
echo '[rabbitmq_management,rabbitmq_shovel,rabbitmq_federation,rabbitmq_consistent_hash_exchange].' > enabled_plugins
sed -i '/^RABBITMQ_CTL_ERL_ARGS/s/$/ -kernel net_ticktime ${tickTime}/' /etc/environment`;
  await lab.formCluster(3);
  for (const host of lab.hosts) outputOf(`the settings of ${host.name}`, await host.run(['sh', '-ec', script]));
  return (await saveCluster(lab, lab.hosts.slice(0, 3))).layBack;
}
