// The work of a plan grows with the virtual hosts and queues that it is about.
import { expect, it, vi } from 'vitest';
import { run } from '../../cli/world.ts';
import { type Objects, objectsOf, sizedCluster } from '../../surface/sized-cluster.ts';

const change = 'change-queue plan q0 -p v0 --set x-max-length=50';

/** Every virtual host has a mirroring policy and a lease, which the plan's advice looks at. */
function clusterOf(vhosts: number, queues = 4): Objects {
  const objects = objectsOf({ vhosts, queues });
  const adding = (kind: string, fields: object) => (objects[kind] ?? []).map((item) => ({ ...item, ...fields }));
  return {
    ...objects,
    vhosts: adding('vhosts', { description: '' }),
    policies: adding('policies', { definition: { 'ha-mode': 'all', expires: 9e6 } }),
  };
}

async function planned(line: string, objects: Objects) {
  const { url, work } = await sizedCluster(objects);
  const env = { RABBITCTL_URL: url, RABBITCTL_USERNAME: 'ops', RABBITCTL_PASSWORD: 'secret' };
  const { stdout, stderr } = await run(['--api-only', ...line.split(' ')], { env });
  // A plan with blockers is complete too.
  expect(stderr).not.toContain('Error');
  return { stdout, requests: work.requests };
}

it('a plan for all virtual hosts sends no more requests for ten times as many', async () => {
  const line = 'migrate-queues plan --pattern q';
  const [small, large] = [await planned(line, clusterOf(3)), await planned(line, clusterOf(30))];
  expect(large.stdout).toContain('30 virtual hosts, in place: converts 60 of 90');
  expect(large.requests.length).toBeLessThanOrEqual(small.requests.length);
});

it('each virtual host has the same plan alone and among others', async () => {
  const objects = clusterOf(3);
  objects.consumers?.shift();
  objects.policies = (objects.policies ?? []).map((policy, at) => ({ ...policy, pattern: at < 2 ? 'q2' : 'q0' }));
  const plans = async (options: string) =>
    JSON.parse((await planned(`migrate-queues plan --pattern q -o json${options}`, objects)).stdout).vhosts.map(
      ({ seconds: _, ...plan }: { seconds: number }) => plan,
    );
  expect(await plans('')).toEqual([...(await plans(' -p v0')), ...(await plans(' -p v1')), ...(await plans(' -p v2'))]);
});

it('a virtual host that the lists omit is asked itself', async () => {
  const objects = clusterOf(3);
  objects.exchanges = (objects.exchanges ?? []).filter(({ vhost }) => vhost !== 'v1');
  const { requests } = await planned('migrate-queues plan --pattern q -o json', objects);
  expect(new Set(requests.flatMap((request) => /^GET queues\/(\w+)/.exec(request)?.[1] ?? []))).toEqual(
    new Set(['v1']),
  );
});

it.each(['migrate-queues plan --pattern q -p v0', change])(
  '%s lists no queues of other virtual hosts',
  async (line) => {
    const { requests } = await planned(line, clusterOf(3));
    const lists = requests.flatMap((request) => /^GET ([\w-]+)(\?|$)/.exec(request)?.[1] ?? []);
    const ofCluster = /^(overview|whoami|nodes|feature-flags|global-parameters)$/;
    // No route for one virtual host has its newest connections, the links that enter it, or the names that are taken.
    expect(new Set(lists.filter((list) => !ofCluster.test(list)))).toEqual(
      new Set(['connections', 'parameters', 'vhosts']),
    );
  },
);

/** Counts how often the patterns of 20 policies for other queues are tried, in a virtual host with so many queues. */
async function matchesOf(queues: number, work: (objects: Objects) => Promise<unknown>): Promise<number> {
  const objects = clusterOf(1, queues);
  const other = { vhost: 'v0', pattern: '^other', 'apply-to': 'queues', definition: { 'max-length': 5 } };
  objects.policies = Array.from({ length: 20 }, (_, priority) => ({ ...other, name: `o${priority}`, priority }));
  const tried = vi.spyOn(RegExp.prototype, 'test');
  await work(objects);
  const count = tried.mock.contexts.filter((expression) => String(expression) === '/^other/').length;
  tried.mockRestore();
  return count;
}

it.each([change, 'change-queue plan q0 -p v0 --queue-type quorum', `set_policy -p v0 new ^q0$ {"max-length":5}`])(
  '%s does not match the other queues against every policy',
  async (line) => {
    const work = (objects: Objects) => planned(line, objects);
    const few = await matchesOf(4, work);
    expect(few).toBeGreaterThan(0);
    expect(await matchesOf(40, work)).toBe(few);
  },
);
