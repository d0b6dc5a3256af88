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
  ])('%s', (line) => expectNoGrowth(line, moreOfAll, ['requests']));
});

describe('a command about one virtual host fetches no more beside other virtual hosts', () => {
  it.each([
    // One line for each command.
    'list_queues -p v0',
  ])('%s', (line) => expectNoGrowth(line, moreVhosts, ['requests', 'bytes']));
});

describe('a command about one object fetches no more beside other objects', () => {
  it.each([
    // One line for each command.
    'purge_queue -p v0 q0',
  ])('%s', (line) => expectNoGrowth(line, moreOfAll, ['requests', 'bytes']));
});
