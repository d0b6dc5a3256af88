import { expect, it } from 'vitest';
import type { Cluster } from '../../src/cluster/cluster.ts';
import { runCreateCluster } from '../../src/operations/create-cluster/entry.ts';
import { drainNodeSpec } from '../../src/operations/drain-node/spec.ts';
import { type NodeOperationInput, nodeOperation } from '../../src/runs/runner/dispatch.ts';

it.each(['drain-node', 'create-cluster'] as const)('%s reads only the permitted parts of its context', (kind) => {
  const context = {
    args: { node: ['mq1', 'mq2'].slice(0, kind === 'drain-node' ? 1 : 2) },
    flags: {},
    cluster: { name: 'prod', nodes: [] } as unknown as Cluster,
    env: {},
    get node(): never {
      throw new Error('it is not about a node');
    },
  } as unknown as NodeOperationInput;
  expect(kind === 'drain-node' ? nodeOperation(drainNodeSpec, context) : runCreateCluster(context)).toMatchObject({
    kind: 'passed',
    verbatim: true,
  });
});
