import { expect, it } from 'vitest';
import { ApiUnavailable } from '../../../src/api/errors.ts';
import type { ManagementApi } from '../../../src/api/management-api.ts';
import { askNodesVia, membersOf, type NodeAnswers, type Snapshot } from '../../../src/checks/facts/snapshot.ts';
import { compareViews } from '../../../src/checks/nodes/membership.ts';
import { checkReach } from '../../../src/checks/nodes/reach.ts';
import type { Node } from '../../../src/cluster/cluster.ts';
import { administrator, fakeApi } from '../../commands/fakes.ts';

const names = ['rabbit@a', 'rabbit@b', 'rabbit@c'];
const nodeAt = (name: string, api: ManagementApi) => ({ name, api, address: api }) as Node;
const unreached = (nodes: readonly NodeAnswers[]) =>
  checkReach({ nodes } as Snapshot, membersOf(nodes), new Set()).found.map(({ node }) => node);

function throughBalancer(probed: readonly string[], view: readonly object[]) {
  let turn = 0;
  const overview = () => ({ node: probed[turn++ % probed.length], rabbitmq_version: '4.0.5' });
  const api = fakeApi({ ...administrator, 'GET overview': overview, 'GET nodes': view });
  return askNodesVia(
    names.map((name) => nodeAt(name, api)),
    api,
  );
}

it('keeps the view of a partitioned node that no probe has reached', async () => {
  const view = names.map((name) => ({ name, running: name === 'rabbit@c' }));
  const nodes = await throughBalancer(['rabbit@a', 'rabbit@b'], view);
  expect(compareViews(nodes, names)).toContainEqual({ kind: 'apart', node: 'rabbit@c', from: 'rabbit@a' });
});

it('reports every node if the balancer leads to another cluster', async () => {
  const others = ['rabbit@x', 'rabbit@y'];
  expect(
    unreached(
      await throughBalancer(
        others,
        others.map((name) => ({ name, running: true })),
      ),
    ),
  ).toEqual(names);
});

it('excuses an unknown host name only if one URL stands for the cluster', async () => {
  const view = names.map((name) => ({ name, running: true }));
  const api = fakeApi({
    ...administrator,
    'GET overview': { node: 'rabbit@a', rabbitmq_version: '4.0.5' },
    'GET nodes': view,
  });
  const unknown = {
    ...api,
    request: () => Promise.reject(new ApiUnavailable('name', 'unknown host', { reached: false })),
  };
  const nodes = [nodeAt('rabbit@a', api), nodeAt('rabbit@b', unknown)];
  expect(unreached(await askNodesVia(nodes, api))).toEqual([]);
  expect(unreached(await askNodesVia(nodes, undefined))).toEqual(['rabbit@b']);
});
