import { expect, test } from 'vitest';
import type { Cluster } from '../../src/cluster/cluster.ts';
import { Unavailable } from '../../src/errors.ts';
import { takeHealth } from '../../src/health/take-health.ts';
import { clusterOf, downRow, type Facts, findingLines, nodeOf, row, three, usualLimits } from '../checks/clusters.ts';

const [mq1, mq2, mq3] = three;
const off = { silent: new Unavailable('no route') };
const stored = (more = {}) => ({
  'GET global-parameters': [{ name: 'rabbitctl_given_up', value: { survivor: mq3, nodes: [mq1, mq2], ...more } }],
});

/** The first two nodes were given up. Without `areListed`, the config file no longer names them. */
function healthWith(lost: Facts, survivor: Facts, areListed = true) {
  const nodes = [nodeOf(mq1, three, lost), nodeOf(mq2, three, lost), nodeOf(mq3, [mq3], survivor)];
  const named = async (names: readonly string[]) => nodes.filter(({ name }) => names.includes(name));
  const cluster = { ...clusterOf(areListed ? nodes : nodes.slice(2), three), named } as Cluster;
  return takeHealth(cluster, { limits: usualLimits, skip: [], apiOnly: true });
}

test.each([true, false])(
  'lost nodes that run again are critical, and outvote no survivor (listed: %s)',
  async (areListed) => {
    const report = await healthWith({ view: [row(mq1), row(mq2), downRow(mq3)] }, { answers: stored() }, areListed);
    expect(findingLines(report)).toEqual(
      [mq1, mq2].map((name) => `critical members ${name}: runs, although ${mq3} has given it up`),
    );
  },
);

test('silent lost nodes are a warning without a start, until the config file drops them', async () => {
  const { findings } = await healthWith(off, { answers: stored() });
  expect(findings.map(({ level, cause }) => `${level} ${cause}`)).toEqual(['warning given-up', 'warning given-up']);
  expect(JSON.stringify(findings)).not.toContain('start-node');
  expect((await healthWith(off, { answers: stored() }, false)).findings).toEqual([]);
});

test('an unfinished repair is critical, and the advice is to resume it', async () => {
  const view = [downRow(mq1), downRow(mq2), row(mq3)];
  const { findings } = await healthWith(off, { view, answers: stored({ areMembers: true }) });
  expect(findings).toContainEqual(
    expect.objectContaining({ level: 'critical', advice: expect.stringContaining('repair-node resume') }),
  );
  expect(JSON.stringify(findings)).not.toContain('start-node');
});

test.each([
  ['whose nodes are members again', {}],
  ['of another cluster', { survivor: 'rabbit@other', areMembers: true }],
])('ignores a record %s', async (_, more) => {
  const facts = { view: three.map((name) => row(name)), answers: stored(more) };
  expect((await healthWith(facts, facts)).findings).toEqual([]);
});
