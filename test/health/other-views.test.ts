import { expect, it, onTestFinished } from 'vitest';
import type { Cluster } from '../../src/cluster/cluster.ts';
import { Unavailable } from '../../src/errors.ts';
import { takeHealth } from '../../src/health/take-health.ts';
import { commandToType, setAdviceRoute } from '../../src/text/advice.ts';
import { clusterOf, downRow, type Facts, findingLines, nodeOf, row, three, usualLimits } from '../checks/clusters.ts';

const [mq1, mq2, mq3] = three;
const options = { limits: usualLimits, skip: [], apiOnly: false };
const silent = Object.assign(new Unavailable('the URL is answered by rabbit@mq1'), { why: 'another-node' });
const stdout = `fact application running\nfact members ${three.join(' ')}\nfact running ${mq2} ${mq3}\n`;
const lostData = 'critical members rabbit@mq1: counts rabbit@mq1 as members, unlike the others';

/** The first node has lost its data. */
function cluster(others: Facts): Cluster {
  const nodes = [nodeOf(mq1, [mq1]), nodeOf(mq2, three, others), nodeOf(mq3, three, others)];
  const address = { ...nodes[0]?.api, url: 'http://127.0.0.1:15672' };
  return clusterOf(nodes.map((node) => Object.assign(node, { address })) as typeof nodes, [mq1]);
}

it('asks the node tools of the others if the one URL leads to an empty node', async () => {
  const report = await takeHealth(cluster({ silent, tools: { eval: { code: 0, stdout } } }), options);
  expect(findingLines(report)).toEqual([lostData]);
  expect(report.findings[0]?.advice).toContain(`repair-node ${mq1}`);
  expect(report.passed).toEqual(['running']);
});

it.each([false, true])('advises no join if the others cannot be asked; --api-only: %s', async (apiOnly) => {
  const { findings } = await takeHealth(cluster({ silent }), { ...options, apiOnly });
  expect(findings.map(({ node }) => node)).toEqual([mq2, mq3]);
  for (const { advice } of findings) expect(advice).toMatch(/^Either this node has not joined yet(?!.*add-node)/s);
});

it('advises commands for the cluster through a member, not through the node of -n that runs apart', async () => {
  setAdviceRoute({ cluster: [], login: [], node: ['-n', mq1], otherNode: [] });
  onTestFinished(() => setAdviceRoute());
  const nodes = [nodeOf(mq1, [mq1]), nodeOf(mq2, [mq2, mq3], { view: [row(mq2), downRow(mq3)] })];
  const cluster = {
    ...clusterOf(nodes.slice(0, 1), [mq1]),
    listedNames: [mq1, mq2],
    named: async () => nodes.slice(1),
  };
  const { findings } = await takeHealth(cluster, options);
  expect(findings.map(({ advice }) => advice).join('\n')).toContain(`rabbitctl -n ${mq2} remove-node ${mq3}`);
  expect(commandToType('health')).toBe(`rabbitctl -n ${mq1} health`);
});

it('asks the other configured nodes if -n names a node that is empty or forms a cluster of its own', async () => {
  const select = (others: Facts) => {
    const all = cluster(others);
    const named = async (names: readonly string[]) => all.nodes.filter(({ name }) => names.includes(name));
    return takeHealth({ ...all, nodes: all.nodes.slice(0, 1), listedNames: three, named }, options);
  };
  expect(findingLines(await select({ view: [downRow(mq1), row(mq2), row(mq3)] }))).toEqual([lostData]);
  expect(findingLines(await select({ view: [row(mq2), row(mq3)] }))).toEqual([lostData]);
});
