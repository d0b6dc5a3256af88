import { expect, it } from 'vitest';
import { UsageError } from '../../../src/errors.ts';
import { createClusterSpec } from '../../../src/operations/create-cluster/spec.ts';
import { drainNodeSpec } from '../../../src/operations/drain-node/spec.ts';
import { parseNodeArguments, validateNodeInput } from '../../../src/runs/options/node-arguments.ts';

const asked = (...words: readonly string[]) => parseNodeArguments(drainNodeSpec, words);

it.each([
  [['rabbit@mq2'], { action: 'run', nodes: ['rabbit@mq2'], run: undefined }],
  [['run', 'mq2'], { action: 'run', nodes: ['mq2'], run: undefined }],
  [['plan', 'mq2'], { action: 'plan', nodes: ['mq2'], run: undefined }],
  [['rabbit@plan'], { action: 'run', nodes: ['rabbit@plan'], run: undefined }],
  [['status'], { action: 'status', nodes: [], run: undefined }],
  [['history', '20261125-120000-3f2a'], { action: 'history', nodes: [], run: '20261125-120000-3f2a' }],
])('%j', (words, meant) => {
  expect(asked(...words)).toEqual(meant);
});

it.each([[[]], [['plan']], [['mq1', 'mq2']], [['status', 'mq2']], [['history', 'one', 'two']]])(
  'rejects %j',
  (words) => {
    expect(() => asked(...words)).toThrow(UsageError);
  },
);

it('rejects an unknown state before any request', () => {
  expect(() => validateNodeInput(drainNodeSpec, ['mq2'], { 'state-timeout': { drian: 5 } })).toThrow(
    'unknown state drian',
  );
  // Read-only subcommands do not need it.
  validateNodeInput(drainNodeSpec, ['status'], { 'state-timeout': { drian: 5 } });
});

it('uses the run defaults for omitted options', () => {
  expect(drainNodeSpec.options({ 'allow-unavailable-queues': true }, ['mq2'])).toMatchObject({
    kind: 'drain-node',
    nodes: ['mq2'],
    soak: 0,
    overrides: ['unavailable-queues'],
    timeouts: {},
  });
});

it('create-cluster needs at least two nodes', () => {
  expect(parseNodeArguments(createClusterSpec, ['plan', 'mq1', 'mq2', 'mq3'])).toEqual({
    ...{ action: 'plan', nodes: ['mq1', 'mq2', 'mq3'], run: undefined },
  });
  expect(() => parseNodeArguments(createClusterSpec, ['mq1'])).toThrow('missing node names');
  expect(createClusterSpec.options({ name: 'prod' }, ['mq1', 'mq2'])).toMatchObject({ clusterName: 'prod' });
});
