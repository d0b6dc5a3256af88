// What the engine's scripts print about a simulated machine.
import { printSections } from '../../../src/runs/trial/broker-setup.ts';
import type { SimulatedNode, World } from './world.ts';

const pauseMinority = 'cluster_partition_handling = pause_minority\n';

export const machineFacts = ['', '[rabbitmq_management].\n', '1000\n', '9000000\n', '9000000\n', '', 'usual\n'].join(
  '\u0001rabbitctl\u0001\n',
);

export const settingsOnDisk = ({ pausesMinority }: World, more: Readonly<Record<string, string>> = {}) =>
  printSections({
    ...{
      main: '/etc/rabbitmq/rabbitmq',
      more: '/etc/rabbitmq/conf.d/*.conf',
      advanced: '/etc/rabbitmq/advanced.config',
    },
    ...(pausesMinority && { [`file:${btoa('/etc/rabbitmq/rabbitmq.conf')}`]: pauseMinority }),
    ...more,
  });

/** The cluster membership that is stored in a node's own data directory. */
export function dataOf(world: World, node: SimulatedNode): string {
  const all = world.members.map(({ name }) => name).join();
  const ran =
    node.broker === undefined
      ? node.ranWith
      : world.members.filter(({ broker }) => broker !== undefined).map(({ name }) => name);
  const lines = world.shape.khepri
    ? [`members {[${node.name}],[${node.name}]}.`, 'ran [].', 'flags [khepri_db].']
    : [`members {[${all}],[${all}]}.`, `ran [${ran.join()}].`, 'flags [quorum_queue].'];
  return [
    ...lines,
    ...(node.stopRecord === undefined ? [] : [`record ${node.stopRecord}`]),
    ...(node.restored ? [`restored ${Date.parse('2026-06-01') / 1000}`] : []),
    ...(node.writtenAt === undefined ? [] : [`written ${node.writtenAt}`, 'directory /data']),
    ...(node.isChanged ? ['changed since'] : []),
    ...(node.startedSince ? ['started since'] : []),
    '',
  ].join('\n');
}

/** The output of `systemctl show` for a transient unit that remains after its exit. */
export function shown(node: SimulatedNode, unit: string): string {
  const job = node.jobs.get(unit);
  if (job === undefined)
    return 'LoadState=not-found\nActiveState=inactive\nSubState=dead\nExecMainStatus=0\nResult=success\n';
  const [active, sub] = { running: ['active', 'running'], exited: ['active', 'exited'], failed: ['failed', 'failed'] }[
    job.state
  ];
  return `LoadState=loaded\nActiveState=${active}\nSubState=${sub}\nExecMainStatus=${job.code}\nResult=success\n`;
}

export function probed({ service, broker, registered }: SimulatedNode): string {
  const process =
    broker === undefined ? '' : `Instance=${broker.instance}\nStartedAt=${broker.startedAt}\nMetadataFiles=present\n`;
  const name = registered ? 'Registered=yes\n' : '';
  return `Runner=systemd\nService=rabbitmq-server.service\nActiveState=${service}\nResult=success\nMainPID=1\n${process}Processes=${broker === undefined ? 0 : 1}\n${name}`;
}
