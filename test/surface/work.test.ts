// Work grows with the job, not with the cluster: each command line runs on a small cluster and on one ten times as large.
import { describe, expect, it } from 'vitest';
import { run } from '../cli/world.ts';
import { objectsOf, type Size, sizedCluster, type Work } from './sized-cluster.ts';

const small: Size = { vhosts: 3, queues: 4 };
const moreVhosts: Size = { ...small, vhosts: 30 };
const moreOfAll: Size = { vhosts: 30, queues: 40 };

/** Runs the line, which must succeed. Its words are separated by spaces. */
async function workOf(line: string, size: Size): Promise<Work> {
  const { url, work } = await sizedCluster(objectsOf(size));
  const env = { RABBITCTL_URL: url, RABBITCTL_USERNAME: 'ops', RABBITCTL_PASSWORD: 'secret' };
  const { code, stderr } = await run(['--api-only', ...line.split(' ')], { env });
  expect(code, stderr).toBe(0);
  return work;
}

async function expectNoGrowth(line: string, large: Size, measures: readonly ('requests' | 'bytes')[]): Promise<void> {
  const [before, after] = [await workOf(line, small), await workOf(line, large)];
  const amounts = ({ requests, bytes }: Work) => ({ requests: requests.length, bytes });
  for (const measure of measures)
    expect(amounts(after)[measure], `${measure} of\n${after.requests.join('\n')}\n`).toBeLessThanOrEqual(
      amounts(before)[measure],
    );
}

describe('a read over all virtual hosts sends no more requests', () => {
  it.each([
    // One line for each command.
    'list_vhost_limits --all-vhosts',
    'list_queues --all-vhosts',
    'list_queues --all-vhosts name messages consumers members',
    'list_queues --all-vhosts --group-shards',
    'list_queues --all-vhosts --filter name=q0',
    'list_exchanges --all-vhosts',
    'list_queues --all-vhosts name --filter idle_seconds>1d',
    'list_bindings --all-vhosts',
    'list_consumers --all-vhosts queue_name connection_name',
    'list_policies --all-vhosts',
    'list_operator_policies --all-vhosts',
    'list_permissions --all-vhosts',
    'list_topic_permissions --all-vhosts',
    'list_parameters --all-vhosts',
    'list_stream_consumers --all-vhosts',
    'list_stream_publishers --all-vhosts',
    'update_policy p --all-vhosts --set max-length=7 --dry-run',
  ])('%s', (line) => expectNoGrowth(line, moreOfAll, ['requests']));
});

describe('a command about one virtual host fetches no more beside other virtual hosts', () => {
  it.each([
    // One line for each command.
    'list_queues -p v0',
    'delete_vhost v0 --dry-run',
    'clear_permissions -p v0 ops',
    'update_policy -p v0 p --set max-length=7',
    'export_definitions - -p v0',
    'diff-definitions rabbit@127.0.0.1 -p v0',
  ])('%s', (line) => expectNoGrowth(line, moreVhosts, ['requests', 'bytes']));
});

describe('a command about one object fetches no more beside other objects', () => {
  it.each([
    // One line for each command.
    'purge_queue -p v0 q0',
    'purge_queue -p v0 q0 --dry-run',
    'purge_queue -p v0 --pattern ^q0$ --dry-run',
    'delete_queue -p v0 q3',
    'delete_queue -p v0 --pattern ^q0$ --dry-run',
    'await-queue -p v0 q0 --empty',
    'list_queues -p v0 --filter name=q0',
    'list_queues -p v0 name messages consumers --filter name~^q3$',
    'describe-queue -p v0 q0',
    'describe-queue -p v0 q3',
    'set_policy -p v0 new ^q0$ {"max-length":5}',
    'set_policy -p v0 new ^q0$ {"max-length":5} --dry-run',
    'clear_policy -p v0 p',
  ])('%s', (line) => expectNoGrowth(line, moreOfAll, ['requests', 'bytes']));
});

it.each([
  'set_permissions_globally u0 a a a',
  'update_policy p --all-vhosts --set max-length=7 --yes',
  'close_all_user_connections u0 bye',
])('%s sends its writes side by side', async (line) => {
  expect((await workOf(line, moreVhosts)).writesAtOnce).toBeGreaterThan(1);
});

it.each(['list_nodes', 'describe-queue -p v0 q0'])(
  '%s does not make the server add up all statistics',
  async (line) => {
    const { requests } = await workOf(line, small);
    expect(requests.filter((one) => /^GET overview(?!.*disable_stats=true)/.test(one))).toEqual([]);
  },
);

it.each([
  'describe-exchange -p v0 ex --routing-key q0',
  'publish_message -p v0 --exchange ex --routing-key q0 --dry-run',
])('%s sends no more requests in a larger cluster', (line) => expectNoGrowth(line, moreOfAll, ['requests']));

it('delete_vhost --pattern with one match lists only its queues', async () => {
  const { requests } = await workOf('delete_vhost --pattern ^v0$ --dry-run', small);
  expect(requests.filter((one) => one.startsWith('GET queues?'))).toEqual([]);
});

it('a list of all virtual hosts does not keep a queue that was deleted between its requests', async () => {
  const { queues = [], ...others } = objectsOf(small);
  const isRecords = (request = '') => /^GET queues/.test(request) && !request.includes('enable_queue_totals=true');
  const { url, work } = await sizedCluster({
    ...others,
    get queues() {
      const isFirst = isRecords(work.requests.at(-1)) && work.requests.filter(isRecords).length === 1;
      return isFirst ? [...queues, { ...queues[0], name: 'deleted' }] : queues;
    },
  });
  const env = { RABBITCTL_URL: url, RABBITCTL_USERNAME: 'ops', RABBITCTL_PASSWORD: 'secret' };
  const { stdout } = await run(['--api-only', 'list_queues', '--all-vhosts'], { env });
  expect([stdout.includes('q0'), stdout.includes('deleted')]).toEqual([true, false]);
});
