import { expect, test } from 'vitest';
import type { Queue } from '../../src/api/queues.ts';
import { asAdministrator } from '../hosts/as-administrator.ts';
import { declareQueues } from '../hosts/scale/declare-queues.ts';
import { Meter, type Metered } from '../hosts/scale/meter.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';

const vhost = 'shop/ü "1"';
const suite = process.env.RABBITCTL_SUITE ?? 'trixie';

withOwnLab({ suite, hosts: 3, prefix: 'sccost' }, 'the cost of commands', (lab) => {
  test('grows only with the work, from one size to ten times that', async ({ onTestFinished }) => {
    await lab().formCluster();
    const meter = await Meter.open(lab());
    onTestFinished(() => meter.close());
    const [small, large] = [await measureAt(1, lab(), meter), await measureAt(10, lab(), meter)];
    for (const [command, cost] of large) {
      const before = small.get(command) as Metered;
      if (command.includes('--yes')) {
        // The number of polls depends on the machine, but that of changes does not.
        const batches = cost.toolStarts.filter((line) => line.includes('Calls ='));
        expect.soft(batches.length, command).toBeLessThan(6);
        expect
          .soft(cost.toolStarts.join(), command)
          .not.toMatch(/(add|delete)_(member|replica) |restart_stream |quorum_status/);
        continue;
      }
      // A slow answer gets probes, whose number depends on the machine.
      const asked = cost.requests.filter((request) => !/^GET (whoami|auth\/attempts)/.test(request));
      expect.soft(asked.length, command).toBeLessThanOrEqual(before.requests.length + 5);
      expect.soft(cost.toolStarts.length, command).toBeLessThanOrEqual(before.toolStarts.length + 1);
      expect.soft(cost.queueLists, command).toBeLessThanOrEqual(4);
      const lines = cost.stdout.split('\n');
      expect.soft(Math.max(...lines.map(({ length }) => length)), command).toBeLessThan(1000);
      expect.soft(lines.length, command).toBeLessThan(120);
    }
  });
});

/** Fills the cluster, and returns the cost of each command line. */
async function measureAt(size: number, lab: Lab, meter: Meter): Promise<ReadonlyMap<string, Metered>> {
  const [first, , third] = lab.hosts as [LabHost, LabHost, LabHost];
  const costs = new Map<string, Metered>();
  const measure = async (...argv: readonly string[]) => {
    const cost = await meter.run(...argv);
    const counts = `${cost.requests.length} requests, ${cost.queueLists} queue lists, ${cost.toolStarts.length} node tools`;
    process.stdout.write(`  size ${size}, ${argv.join(' ')}: ${counts}\n`);
    const output = cost.stdout + cost.stderr.replace(/^(\S+ \/api|\S+\d: ).*\n/gm, '');
    expect(argv[0] === 'health' ? [0, 1] : [0], output).toContain(cost.code);
    expect(output).not.toMatch(/when the node stops/);
    costs.set(argv.join(' '), cost);
  };
  await declareQueues(lab, { vhost, type: 'classic', count: 12 * size, messages: 1 });
  await declareQueues(lab, { vhost, type: 'quorum', count: 3 * size, messages: 1 });
  await declareQueues(lab, { vhost, type: 'stream', count: size, messages: 1, hosts: [third] });
  const awaitReplicas = () =>
    until(
      'three running replicas of each queue',
      async () => {
        const queues = (await asAdministrator(lab, first)('GET', 'queues')) as Queue[];
        return (
          queues.filter(({ online, messages }) => online?.length === 3 && messages !== undefined).length === 4 * size
        );
      },
      { every: 1000 },
    );
  await awaitReplicas();
  await measure('health');
  await measure('rolling-restart', 'plan');
  await measure('remove-node', 'plan', third.node, '--allow-queue-loss');
  await measure('rebalance-leaders', 'plan');
  await measure('delete_queue', '-p', vhost, '--pattern', '^classic', '--yes');
  // The simulated clusters compare the runs at both sizes.
  if (size === 1) return costs;
  await measure('restart-node', third.node, '--yes');
  await measure('remove-node', third.node, '--yes');
  await third.run(['systemctl', 'start', 'rabbitmq-server']);
  await measure('add-node', third.node, '--with-replicas', '--yes');
  await awaitReplicas();
  return costs;
}
