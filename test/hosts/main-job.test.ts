import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { Operator } from './operator.ts';
import { dropBacklogs, ensureAlone, members, outputOf, runningMembers, toolSays } from './states.ts';

for (const suite of runsTier('all') ? ['bookworm', 'trixie'] : ['trixie']) withLab(suite, 'the main job', mainJob);

/** Each test continues from the state that the previous one left. */
function mainJob(lab: () => Lab): void {
  let operator: Operator;
  let first: LabHost;
  let second: LabHost;
  let third: LabHost;

  beforeAll(async () => {
    [first, second, third] = hostsOf(lab());
    await ensureAlone(first, second, third);
    await dropBacklogs(second, third);
    operator = new Operator(lab(), { hosts: lab().hosts });
  });
  afterAll(async () => {
    operator?.leave();
    // The second node does not know that it was removed from the cluster. The third has lost its users.
    await Promise.all([
      second.reset(),
      members(third)
        .then(() => third.addAdministrator())
        .catch(() => third.reset()),
    ]);
  });

  const done = async (...argv: readonly string[]) => {
    // The node tool of 3.10 logs to stderr while it joins, so stderr is not checked.
    expect({ argv, ...(await operator.run(...argv)) }).toMatchObject({ argv, code: 0 });
  };

  test('three separate hosts become a cluster', async () => {
    for (const { node } of [second, third]) {
      await done('-n', node, 'stop_app');
      await done('-n', node, 'reset');
      await done('-n', node, 'join_cluster', first.node);
      await done('-n', node, 'start_app');
    }
    for (const host of lab().hosts) expect(await runningMembers(host)).toEqual([first, second, third].map(nodeOf));
  });

  // HTTP reports a newly started node a few seconds late.
  const soon = { timeout: 120_000, interval: 500 };

  test('cluster_status prints the same text as the node tool', async () => {
    const theirs = sortedWithinSections(await toolSays(second, 'cluster_status'));
    const ours = async () =>
      sortedWithinSections(outputOf('ours', await operator.run('-n', second.node, 'cluster_status')));
    await expect.poll(ours, soon).toEqual(theirs);
  });

  test('cluster_status prints the same JSON as the node tool', async () => {
    const argv = ['cluster_status', '--formatter', 'json'];
    const theirs = comparable(await toolSays(second, ...argv));
    const ours = async () => comparable(outputOf('ours', await operator.run('-n', second.node, ...argv)));
    await expect.poll(ours, soon).toEqual(theirs);
  });

  test('cluster_status prints the Erlang term of the node tool, or the classic term over HTTP', async () => {
    const argv = ['cluster_status', '--formatter', 'erlang'];
    const [ours, theirs, classic] = await Promise.all([
      operator.run('-n', second.node, ...argv),
      toolSays(second, ...argv),
      operator.run('-n', second.node, '--api-only', '--quiet', ...argv),
    ]);
    expect(ours.stdout).toBe(theirs);
    expect(ours.stderr.trimEnd().split('\n')).toHaveLength(1);
    const nodes = (hosts: readonly LabHost[]) => hosts.map(nodeOf).join(',');
    const text = classic.stdout.replaceAll(/\s/g, '');
    expect(text).toContain(`[{nodes,[{disc,[${nodes([first, second, third])}]}]},{running_nodes,[`);
    // Until it is set, each 3.10 node derives the cluster name from its own name.
    const [name] = /\{cluster_name,<<.*?>>\}/.exec(theirs) ?? [];
    expect(text).toContain(`${name},{partitions,[]},{alarms,[`);
    expect(classic).toMatchObject({ code: 0, stderr: '' });
  });

  test('set_policy on one node sets the policy on the others', async () => {
    await done('-n', first.node, 'set_policy', 'short', '^short[.]', '{"max-length":10}', '--apply-to', 'queues');
    expect(await toolSays(third, 'list_policies')).toContain('/\tshort\t^short[.]\tqueues\t{"max-length":10}\t0');
    await done('-n', first.node, 'clear_policy', 'short');
  });

  test('a node leaves by reset', async () => {
    for (const command of ['stop_app', 'reset', 'start_app']) await done('-n', third.node, command);
    expect(await members(first)).toEqual([first, second].map(nodeOf));
    expect(await members(third)).toEqual([third.node]);
  });

  test('a stopped node is removed by forget_cluster_node, a running one is not', async () => {
    const refused = await operator.run('-n', first.node, 'forget_cluster_node', second.node);
    const byTheTool = await first.ctl('forget_cluster_node', second.node);
    expect({ code: refused.code, says: refused.stderr }).toEqual({ code: byTheTool.code, says: byTheTool.stderr });
    expect(refused.code).not.toBe(0);
    expect(refused.stderr).toContain(second.node);
    await second.stopBroker();
    await done('-n', first.node, 'forget_cluster_node', second.node);
    expect(await members(first)).toEqual([first.node]);
  });
}

const nodeOf = ({ node }: LabHost): string => node;

function hostsOf({ hosts }: Lab): [LabHost, LabHost, LabHost] {
  const [first, second, third] = hosts;
  if (!first || !second || !third) throw new Error('the main job needs three hosts');
  return [first, second, third];
}

/** Sorts the lines of each section, because the node lists listeners in no fixed order. */
const sortedWithinSections = (text: string): readonly string[] =>
  text.split('\n\n').map((section) => section.split('\n').toSorted().join('\n'));

/** Parses JSON, and sorts its keys and lists for comparison. */
function comparable(json: string): unknown {
  return JSON.parse(withoutMagenta(json), (_key, value: unknown) => {
    if (Array.isArray(value)) return value.map((item) => JSON.stringify(item)).toSorted();
    if (typeof value !== 'object' || value === null) return value;
    return Object.fromEntries(Object.entries(value).toSorted(([one], [other]) => (one < other ? -1 : 1)));
  });
}

/** Removes colour codes. Up to 3.12, the JSON contains them around the maintenance state. */
const withoutMagenta = (json: string): string => json.replaceAll(/\\u001b\[[0-9;]*m/gi, '');
