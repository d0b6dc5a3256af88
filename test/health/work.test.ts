import { expect, it } from 'vitest';
import { TimedOut } from '../../src/errors.ts';
import { findingLines, healthOf } from '../checks/clusters.ts';
import { run } from '../cli/world.ts';
import { objectsOf, sizedCluster } from '../surface/sized-cluster.ts';

/** The cluster has two policies of one priority, and a queue with a deprecated argument. */
async function workOf(line: string) {
  const objects = objectsOf({ vhosts: 3, queues: 4 });
  const [first, ...others] = objects.queues ?? [];
  const queues = [...others, { ...first, arguments: { 'x-queue-master-locator': 'random' } }];
  const policies = ['p', 'twin'].map((name) => ({ ...objects.policies?.[0], name }));
  const { url, work } = await sizedCluster({ ...objects, queues, policies });
  const env = { RABBITCTL_URL: url, RABBITCTL_USERNAME: 'ops', RABBITCTL_PASSWORD: 'secret' };
  const { stdout } = await run(['--api-only', ...line.split(' ')], { env });
  const paths = work.requests.map((request) => request.replace(/^GET |\?.*/g, ''));
  return { stdout, lists: paths.filter((path) => path.startsWith('queues')), requests: work.requests };
}

it('lists the queues once for all checks and notes', async () => {
  const { stdout, lists } = await workOf('health --json');
  expect(stdout).toContain('queue_master_locator is in use');
  expect(stdout).toContain('the policies p, twin have priority 0 and match queue q1 in v0');
  expect(lists).toEqual(['queues']);
});

it('asks a node who it is before the first request, and once more before its own checks', async () => {
  const { requests } = await workOf('health --json');
  expect(requests.filter((request) => request.endsWith('rabbitmq_version,erlang_version')).length).toBeLessThan(3);
});

it('lists only the virtual host that a monitoring system asks about', async () => {
  expect((await workOf('health --nagios --vhosts v1 --skip deprecated-features')).lists).toEqual(['queues/v1']);
});

it('asks only for the queues of --queues if no other check needs a list', async () => {
  const skipped = 'leaders,mirrors,leases,queue-length,unacknowledged,deprecated-features';
  const { stdout, requests } = await workOf(`health --nagios --queues q1,none -p v1 --skip ${skipped}`);
  expect(stdout).toMatch(/; none in v1 does not exist/);
  expect(requests.filter((request) => request.startsWith('GET queues'))).toEqual([expect.stringContaining('&name=')]);
});

it('finds deprecated features outside --vhosts, and in a list of its own if that of the statistics hangs', async () => {
  expect((await workOf('health --nagios --vhosts v1')).stdout).toContain('queue_master_locator is in use');
  const list = ({ query }: { readonly query?: { readonly disable_stats?: boolean } }) => {
    if (!query?.disable_stats) throw new TimedOut('no answer');
    return [{ vhost: '/', name: 'old', arguments: { 'x-queue-master-locator': 'random' } }];
  };
  const report = await healthOf([{ answers: { 'GET queues': list } }]);
  expect(findingLines(report).join()).toContain('queue_master_locator is in use');
});
