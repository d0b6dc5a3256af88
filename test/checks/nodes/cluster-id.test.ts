import { expect, it } from 'vitest';
import { compareClusterIds, isStrayId } from '../../../src/checks/nodes/cluster-id.ts';
import { NotFound, NotPermitted, TimedOut } from '../../../src/errors.ts';
import { member } from '../preflight/surveys.ts';

it.each([
  ['b', ['a', 'a', 'b'], true],
  ['a', ['a', 'a', 'b'], false],
  ['b', ['a', 'b'], false],
  ['b', ['a', undefined, 'b'], false],
  ['b', [undefined, undefined, 'b'], false],
  [undefined, ['a', 'a', undefined], false],
])('calls the id %s among %j stray only against a known majority', (own, all, expected) => {
  expect(isStrayId(own, all)).toBe(expected);
});

const [refused, absent, late] = [new NotPermitted('no'), new NotFound('no'), new TimedOut('no answer')];

it.each([
  [['a'], []],
  [['a', 'a', 'a'], []],
  [['a', 'b', 'a'], [/^mq2: has lost its data/]],
  [['a', 'b'], [/^cluster: the cluster id differs between mq1, mq2/]],
  [
    ['a', 'b', late],
    [/^cluster: the cluster id differs/, /^mq3: .* not compared: no answer$/],
  ],
  [['a', 'a', absent], [/^mq3: .* not compared: the node reports none$/]],
  [
    [refused, refused],
    [/^mq1: .* needs the tag policymaker$/, /^mq2: /],
  ],
])('compares the ids %j, or says that it has not', async (ids, expected) => {
  const nodes = ids.map((value, index) => {
    const answers = { 'global-parameters/internal_cluster_id': value instanceof Error ? value : { value } };
    return member(`mq${index + 1}`, { answers }).member;
  });
  const { found, notChecked } = await compareClusterIds(
    nodes,
    nodes.map(({ name }) => name),
  );
  expect([
    ...found.map(({ node = 'cluster', problem }) => `${node}: ${problem}`),
    ...notChecked.map(({ node, reason }) => `${node}: ${reason}`),
  ]).toEqual(expected.map((line) => expect.stringMatching(line)));
});
