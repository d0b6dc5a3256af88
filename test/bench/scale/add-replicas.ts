import { asAdministrator } from '../../hosts/as-administrator.ts';
import { declareQueues } from '../../hosts/scale/declare-queues.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { onHost, prepareHost } from '../measure.ts';
import type { ScaleCase } from './scale-case.ts';

const vhost = 'bench-grow';

/** The state `grow` of add-node against the node tool, which is timed on its host without SSH. */
export const addReplicas: ScaleCase = async ({ lab, meter, sized }) => {
  const [first, second, third] = lab.hosts as [LabHost, LabHost, LabHost];
  const count = sized(30);
  for (const host of [first, third]) await prepareHost(host);
  for (const step of ['stop_app', 'reset', 'start_app']) await onHost(third, 'rabbitmqctl', [step])();
  await declareQueues(lab, { vhost, type: 'quorum', count, hosts: [first, second] });
  const added = await meter.run('add-node', third.node, '--with-replicas', '--yes', '-o', 'json');
  if (added.code !== 0) throw new Error(`add-node: ${added.stdout}${added.stderr.slice(-2000)}`);
  const { steps } = JSON.parse(added.stdout) as { steps: { state: string; seconds: number }[] };
  await onHost(first, 'rabbitmq-queues', ['shrink', third.node])();
  const { wall } = await onHost(first, 'rabbitmq-queues', ['grow', third.node, 'all'])();
  await asAdministrator(lab, first)('DELETE', `vhosts/${vhost}`);
  const times = steps
    .filter(({ seconds }) => seconds >= 0.1)
    .map(({ state, seconds }) => `${state} ${seconds.toFixed(1)} s`);
  return [
    {
      name: `adding ${count} replicas, against one \`rabbitmq-queues grow\``,
      ours: Number(steps.find(({ state }) => state === 'grow')?.seconds),
      against: wall / 1000,
      unit: 's',
      atMost: 1,
      profile: `the whole run: ${added.requests.length} requests, ${added.toolStarts.length} node tools; ${times.join(', ')}`,
    },
  ];
};
