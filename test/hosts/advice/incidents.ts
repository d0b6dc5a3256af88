// Each incident begins with a healthy cluster of three and ends with one. The node that breaks is mostly the first of the
// config file, which every command asks first.
import { expect } from 'vitest';
import { rejectBetween } from '../../lab/firewall.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { until } from '../../lab/until.ts';
import { toolSays } from '../states.ts';
import { type IncidentScene, offeredOptions } from './incident-scene.ts';

const data = '/var/lib/rabbitmq/mnesia';
const classic = { durable: true, arguments: { 'x-queue-type': 'classic' } };
const flat = (text: string) => text.replace(/\s+/g, ' ');

/** The names of the classic queues in the data that repairs have set aside. Removes that data. */
const takeKeptQueues = ({ sh }: IncidentScene, host: LabHost) =>
  sh(host, `find ${data}/rabbitctl-repair-* -name .queue_name -exec cat {} +; rm -r ${data}/rabbitctl-repair-*`);

const awaitPartition = ({ nodesAt }: IncidentScene, via: LabHost) =>
  until('Mnesia to report a partition', async () => (await nodesAt(via)).some(({ partitions }) => partitions?.length), {
    ...{ seconds: 300, every: 1000 },
  });

const awaitLogged = ({ sh }: IncidentScene, host: LabHost, text: string) =>
  until(
    `${host.name} to log "${text}"`,
    () => sh(host, `tail -n 80 /var/log/rabbitmq/${host.node}.log | grep -c '${text}'`),
    {
      ...{ seconds: 300, every: 2000 },
    },
  );

export async function lastingPartition(scene: IncidentScene, isThorough: boolean): Promise<void> {
  const { follow, healthSays } = scene;
  const [lone, peer] = scene.hosts();
  await scene.fill(peer, 'before');
  await scene.cutOff(lone);
  await Promise.all([scene.awaitSeen(peer, lone, false), scene.awaitSeen(lone, peer, false)]);
  await scene.api(lone, 'PUT', 'queues/%2F/lone-side', classic);
  await scene.publish(lone, 'lone-side');
  for (const side of [lone, peer]) await scene.api(side, 'PUT', 'queues/%2F/both-sides', classic);
  await scene.publish(lone, 'both-sides');
  if (isThorough) {
    expect(await healthSays(`${lone.node}: runs, but is cut off`)).not.toContain('repair-node');
    await scene.record('cut-off');
  }
  await scene.mend();
  await awaitPartition(scene, peer);
  const report = await healthSays(`${lone.node}: is on the smaller side`);
  await scene.record('partitioned');
  const blocked = await follow('repair-node', report, 69, '--yes');
  expect(flat(blocked)).toContain('Only in its partition, and will be lost: queue lone-side in /');
  const lost = /for these queues are lost: (.*) Also lost/.exec(flat(blocked))?.[1];
  expect(lost?.split(', ').toSorted()).toEqual(['both-sides (classic)', 'lone-side (classic)']);
  expect(offeredOptions(blocked)).toEqual(['--allow-lost-changes']);
  if (isThorough) {
    await lone.stopBroker();
    const stopped = await follow(
      'repair-node',
      await healthSays(`${lone.node}: is stopped, and was partitioned`),
      69,
      '--yes',
    );
    expect(flat(stopped)).toMatch(/cannot be compared.*lone-side \(classic\).*--allow-lost-changes/);
  }
  await follow('repair-node', report, 0, '--yes', ...offeredOptions(blocked));
  expect(await takeKeptQueues(scene, lone)).toContain('QUEUE: lone-side');
  await scene.api(peer, 'DELETE', 'queues/%2F/both-sides');
  await scene.expectHealthy(lone);
}

export async function plainStop(scene: IncidentScene): Promise<void> {
  const [peer, stopped] = scene.hosts();
  await scene.fill(peer, 'before');
  await stopped.stopBroker();
  await scene.healthSays(stopped.node);
  await scene.run(0, 'repair-node', stopped.name, '--yes');
  await scene.expectHealthy(stopped);
}

export async function evenPartition(scene: IncidentScene): Promise<void> {
  const { follow } = scene;
  const [one, other, stopped] = scene.hosts();
  await scene.fill(other, 'before');
  await stopped.stopBroker();
  await rejectBetween(one, other);
  await Promise.all([scene.awaitSeen(one, other, false), scene.awaitSeen(other, one, false)]);
  await scene.mend();
  await awaitPartition(scene, other);
  const report = await scene.healthSays('neither side has a majority');
  await scene.record('even-partition');
  const [advice = ''] = report.slice(report.indexOf(`${one.node}: is partitioned`)).split('✗');
  await follow('diff-definitions', advice, 0);
  await follow('stop-node --allow-unavailable-queues', advice, 0, '--yes');
  await follow('start-node', advice, 0);
  // A plain stop needs no option.
  await scene.run(0, 'repair-node', stopped.node, '--yes');
  await scene.expectHealthy(one);
}

const setPartitionHandling = (host: LabHost, mode: string) =>
  toolSays(host, 'eval', `application:set_env(rabbit, cluster_partition_handling, ${mode}).`);

export async function pausedMinority(scene: IncidentScene): Promise<void> {
  const { follow, run } = scene;
  const [lone, peer, third] = scene.hosts();
  await scene.fill(lone, 'before');
  await setPartitionHandling(lone, 'pause_minority');
  // The packets are dropped, so the nodes notice the loss only after net_ticktime.
  await lone.partitionFrom([peer, third]);
  await awaitLogged(scene, lone, 'Cluster minority');
  await scene.awaitSeen(peer, lone, false);
  const report = await scene.healthSays(`${lone.node}: has paused itself`);
  await scene.record('paused');
  expect(report).not.toMatch(/start-node|start_app/);
  const [examined, ...refusals] = await Promise.all([
    follow('doctor', report, 69),
    run(69, 'start-node', lone.node),
    run(69, 'repair-node', lone.node, '--yes'),
  ]);
  expect(examined).toMatch(/cannot be reached at port.*Fix first: paused/s);
  for (const refusal of refusals) expect(refusal).toContain('Do not start it');
  await scene.mend();
  await scene.awaitSeen(peer, lone, true);
  await lone.awaitBroker();
  await setPartitionHandling(lone, 'ignore');
  await scene.expectHealthy(lone);
}

export async function pausedWithoutPeers(scene: IncidentScene): Promise<void> {
  const { follow } = scene;
  const [lone, ...others] = scene.hosts();
  await scene.fill(lone, 'before');
  await setPartitionHandling(lone, 'pause_minority');
  for (const host of others) await host.stopBroker();
  const report = await scene.healthSays(`${lone.node}: has paused itself`);
  await scene.record('paused-without-peers');
  const advice = report.slice(report.indexOf(`${lone.node}: has paused itself`));
  for (const { node } of others) await follow(`start-node ${node}`, advice, 0);
  await lone.awaitBroker();
  await setPartitionHandling(lone, 'ignore');
  await scene.expectHealthy(lone);
}

export async function khepriMinority(scene: IncidentScene): Promise<void> {
  const { follow } = scene;
  const [lone, peer] = scene.hosts();
  await scene.fill(lone, 'before');
  await scene.cutOff(lone);
  await scene.awaitSeen(peer, lone, false);
  const report = await scene.healthSays(`${lone.node}: runs, but is cut off`);
  await scene.record('cut-off');
  expect(flat(report)).toContain('it catches up by itself');
  expect(await follow('doctor', report, 69)).toMatch(/cannot be reached at port.*Fix first: cut-off/s);
  await scene.mend();
  await scene.awaitSeen(peer, lone, true);
  await scene.expectHealthy(lone);
}

/** `typed` is the command that health advises, or repair-node, which hands over to it. */
export async function waiting(
  scene: IncidentScene,
  store: string,
  typed: 'start-cluster' | 'repair-node',
): Promise<void> {
  const { follow } = scene;
  const [first, second, third] = scene.hosts();
  await scene.fill(first, 'before');
  for (const host of scene.hosts()) await host.stopBroker();
  await scene.sh(first, 'systemctl start --no-block rabbitmq-server');
  const report = await scene.healthSays(`is waiting for ${store}: it waits for ${second.node} and ${third.node}`);
  await scene.record('waiting');
  expect(report).not.toContain('rabbitmq_management');
  if (typed === 'start-cluster') await follow('start-cluster', report, 0, '--yes');
  else expect(await scene.run(0, 'repair-node', first.node, '--yes')).toContain('The remedy is start-cluster');
  await scene.expectHealthy(first);
}

export async function forgotten(scene: IncidentScene): Promise<void> {
  const { follow, run } = scene;
  const [away, peer] = scene.hosts();
  await scene.fill(away, 'before');
  await scene.api(peer, 'PUT', 'queues/%2F/events', { durable: true, arguments: { 'x-queue-type': 'stream' } });
  await scene.publish(peer, 'events');
  await scene.api(away, 'PUT', 'queues/%2F/only-here', classic);
  await scene.publish(away, 'only-here');
  await away.stopBroker();
  await toolSays(peer, 'forget_cluster_node', away.node);
  await scene.fill(peer, 'meanwhile');
  await scene.sh(away, 'systemctl start --no-block rabbitmq-server');
  const diagnosis = 'was removed from the cluster while it was away';
  const report = await scene.healthSays(`${away.node}: ${diagnosis}`);
  await scene.record('forgotten');
  const [blocked, ...others] = await Promise.all([
    follow('repair-node', report, 69, '--yes'),
    run(69, 'start-node', away.node),
    run(69, '-n', peer.node, 'add-node', 'plan', away.node),
  ]);
  for (const text of others) expect(flat(text)).toMatch(new RegExp(`${diagnosis}.*repair-node`));
  expect(flat(blocked)).toContain('in them: only-here (classic) --allow-data-loss');
  await follow('repair-node', report, 0, '--yes', ...offeredOptions(blocked));
  expect(await takeKeptQueues(scene, away)).toContain('QUEUE: only-here');
  // On 3.13, HTTP has a stream's replicas only as a sample.
  await until('the stream to list the node', async () => {
    const { members } = (await scene.api(peer, 'GET', 'queues/%2F/events')) as { members?: string[] };
    return members?.includes(away.node);
  });
  await scene.api(peer, 'DELETE', 'queues/%2F/events');
  await scene.expectHealthy(away);
}

async function loseData({ sh }: IncidentScene, host: LabHost): Promise<void> {
  await host.stopBroker();
  await sh(host, `find ${data} -mindepth 1 -delete`);
}

/** The machine was rebuilt, so it has a new cookie too. That also keeps Khepri from refilling the node. */
export async function rebuilt(scene: IncidentScene): Promise<void> {
  const { follow, run } = scene;
  const [blank, peer] = scene.hosts();
  await scene.fill(blank, 'before');
  await scene.api(blank, 'PUT', 'queues/%2F/was-here', classic);
  await loseData(scene, blank);
  await scene.sh(blank, 'rm /var/lib/rabbitmq/.erlang.cookie');
  await blank.startBroker();
  const diagnosis = 'has lost its data or was reset';
  const report = await scene.healthSays(`${blank.node}: ${diagnosis}`);
  await scene.record('empty');
  const [blocked, removal] = await Promise.all([
    follow('repair-node', report, 69, '--yes'),
    run(69, '-n', peer.node, 'remove-node', 'plan', blank.node),
  ]);
  expect(flat(removal)).toContain(diagnosis);
  expect(flat(blocked)).toMatch(/use --sync-cookie.*deleted with their bindings: was-here \(classic\)/);
  const repair = scene.start('repair-node', blank.node, '--yes', '--json', '--sync-cookie', ...offeredOptions(blocked));
  const isOver = () => /"state":"start"|"event":"ended"/.test(repair.stdout) || repair.child.exitCode !== null;
  await until('the repair to start the node', isOver, { seconds: 900 });
  repair.child.kill('SIGKILL');
  expect((await repair.ended).code, repair.stdout + repair.stderr).toBe(-1);
  expect(await run(undefined, 'repair-node', 'status')).toContain(blank.node);
  await run(0, 'repair-node', 'resume');
  await scene.sh(blank, `rm -r ${data}/rabbitctl-repair-*/${blank.node}`);
  await scene.expectHealthy(blank);
}

export async function renamed(scene: IncidentScene): Promise<void> {
  const { follow } = scene;
  const [peer, , moved] = scene.hosts();
  await scene.fill(peer, 'before');
  await moved.stopBroker();
  await scene.sh(moved, `hostnamectl set-hostname ${moved.name}new; echo '127.0.1.1 ${moved.name}new' >> /etc/hosts`);
  const diagnosis = `the host name of its machine has changed to ${moved.name}new`;
  expect(flat(await scene.run(69, 'start-node', moved.node))).toContain(diagnosis);
  await moved.startBroker();
  const report = await scene.healthSays(diagnosis);
  await scene.record('renamed');
  const lines = [...report.matchAll(/on the machine of \S+: (.*)/g)].map(([, line = '']) => line);
  expect(lines).toHaveLength(2);
  for (const line of lines) await scene.sh(moved, line);
  await follow('start-node', report, 0);
  await scene.expectHealthy(moved);
}
