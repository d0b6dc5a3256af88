import { toolSays } from '../../hosts/states.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { until } from '../../lab/until.ts';
import { usualLimit } from '../whole-cluster.ts';
import type { Scene } from './scene.ts';

type Act = (victim: LabHost, scene: Scene) => Promise<unknown>;

export const faults = {
  kill: {
    begin: (victim) => victim.killBroker(),
    // A boot may wait for a node that only the resumed run starts.
    heal: (victim) => victim.run(['sh', '-c', 'systemctl reset-failed; systemctl start --no-block rabbitmq-server']),
  },
  partition: {
    begin: (victim, { lab, clients, queues, isMnesia }) => {
      // Each side confirms messages for its own copy of a mirrored queue, and one side loses.
      clients.areExposed = isMnesia && [...queues.values()].includes('classic');
      return victim.partitionFrom(lab.hosts.filter((host) => host !== victim));
    },
    heal: async (victim, scene) => {
      const isNoticed = async () =>
        !(await answers(scene.witness)) ||
        !(await scene.nodes()).some(({ name, running }) => name === victim.node && running);
      await until('the nodes to notice the partition', isNoticed, { every: 1000 });
      await scene.lab.heal();
    },
  },
  restart: { begin: (victim) => victim.stopBroker().then(() => victim.startBroker()), heal: async () => {} },
  alarm: {
    begin: (victim) => toolSays(victim, 'set_disk_free_limit', '100000GB'),
    // This fails if the run has stopped the node, which ends the alarm too.
    heal: (victim) => victim.ctl('set_disk_free_limit', usualLimit),
  },
  /** The proxy cuts an HTTP request. */
  cut: { begin: async () => {}, heal: async () => {} },
  'cut-ssh': { begin: (victim) => victim.stopSsh(), heal: (victim) => victim.startSsh() },
} satisfies Record<string, { begin: Act; heal: Act }>;
export type Fault = keyof typeof faults;

/** Whether the host's management port is open. */
export const answers = ({ address }: LabHost): Promise<boolean> =>
  fetch(`http://${address}:15672`, { method: 'HEAD', headers: { connection: 'close' } }).then(
    () => true,
    () => false,
  );
