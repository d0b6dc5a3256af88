import { describe, expect, test } from 'vitest';
import { askNodesVia } from '../../../src/checks/facts/snapshot.ts';
import { checkFederation, checkShovels } from '../../../src/checks/inventory/links.ts';
import { erlangText } from '../../../src/checks/inventory/texts.ts';
import type { Answers } from '../../commands/fakes.ts';
import { type Facts, findingLines, healthOf, nodeOf, three } from '../clusters.ts';

const says = (...lines: readonly (readonly [kind: string, queue: string, detail?: string])[]): Facts => {
  const printed = lines.map(([kind, queue, detail = '']) => `${kind} ${btoa(queue)} ${detail}\n`);
  return { tools: { eval: { code: 0, stdout: `${printed.join('')}replicas_asked\n` } } };
};

describe('the answers of the nodes', () => {
  test('name the node of a replica that is left over', async () => {
    const report = await healthOf([{}, {}, says(['left_replica', 'shop\0orders', 'SHOP_O1'])]);
    expect(findingLines(report)).toEqual([
      'warning inventory rabbit@mq3: still runs replicas that were deleted, of these quorum queues: orders in shop',
    ]);
    expect(report.findings[0]?.advice).toContain('repair-node rabbit@mq3');
  });

  test('send the reader to repair-node for a replica that does not follow its leader', async () => {
    const { findings } = await healthOf([{}, {}, says(['stuck', 'shop\0orders', 'SHOP_O1'])]);
    expect(findings).toMatchObject([{ check: 'quorum', advice: expect.stringContaining('repair-node rabbit@mq3') }]);
  });

  test('give one finding for a queue that every node misses, and correct the advice of leaders', async () => {
    const down = { 'GET queues': [{ name: 'lonely', vhost: '/', type: 'quorum', state: 'down' }] };
    const each = { ...says(['homeless', '/\0lonely', 'rabbit@old']), answers: down };
    const { findings } = await healthOf([each, each, each]);
    expect(findings).toMatchObject([
      { check: 'leaders', advice: expect.stringContaining('"inventory"') },
      { check: 'inventory', problem: expect.stringMatching(/rabbit@old.*: lonely$/) },
    ]);
  });

  test('give only a note for a node that the stream coordinator has yet to add', async () => {
    const joined = says(['not_coordinating', '\0rabbit_stream_coordinator']);
    const report = await healthOf([{}, {}, joined], { diagnoses: true });
    expect(report).toMatchObject({ level: 'ok', notes: [{ problem: expect.stringContaining('rabbit@mq3') }] });
  });

  test('name each other Raft group that lacks a majority or a replica', async () => {
    const alone = says(['group_alone', '\0rabbit_sole_conn_ra', 'rabbit@old'], ['group_alone', '\0new', 'rabbit@old']);
    const gap = says(['group_gap', '\0mqtt_node', three[0]]);
    const report = await healthOf([alone, gap, gap]);
    expect(findingLines(report).toSorted()).toEqual([
      expect.stringContaining('rabbit@mq1: has no majority of the Raft group new, which'),
      expect.stringContaining('rabbit@mq1: has no majority of the Raft group rabbit_sole_conn_ra (the sole'),
      expect.stringContaining('mqtt_node (the client ids of MQTT) has no working replica on rabbit@mq1'),
    ]);
  });

  test('advise to delete a stream only after all nodes have been asked for it', async () => {
    const { notes } = await healthOf([{}, says(['left_stream', '\0__events_17'])], { diagnoses: true });
    expect(notes?.[0]?.advice).toMatch(/rpc:multicall.*\[\] = .*still_declared.*delete_stream/);
  });

  test.each([
    ['is drained', { tools: { eval: { code: 0, stdout: 'not_in_service\n' } } }],
    ['fails', { tools: { eval: { code: 70, stderr: 'Error: undef' } } }],
    ['misses a member', says(['partial', '\0'])],
  ])('pass nothing if a node %s', async (_, facts) => {
    const report = await healthOf([{}, facts]);
    expect(report).toMatchObject({ findings: [], notChecked: [{ check: 'inventory', node: 'rabbit@mq2' }] });
    expect(report.passed).not.toContain('inventory');
  });
});

test('a name cannot end the Erlang text of an advised command', () => {
  expect(erlangText('my shop/1')).toBe('<<"my shop/1">>');
  for (const name of ['a">>, halt(), <<"', 'a\\', 'Köln', 'a\nb'])
    expect(erlangText(name)).toBe(`base64:decode("${Buffer.from(name).toString('base64')}")`);
});

describe('links', () => {
  const link = { vhost: '/', exchange: 'news', upstream: 'far', status: 'running', node: three[1] };
  const federated = {
    'GET federation-links': [],
    'GET policies': [{ vhost: '/', name: 'p', 'apply-to': 'all', definition: { 'federation-upstream': 'far' } }],
    'GET parameters': [{ vhost: '/', component: 'federation-upstream', name: 'far' }],
    'GET exchanges': [
      { vhost: '/', name: 'news', policy: 'p' },
      { vhost: '/', name: '', policy: 'p' },
      { vhost: '/', name: 'inner', policy: 'p', internal: true },
    ],
    'GET queues': [{ vhost: '/', name: 'events', type: 'stream', policy: 'p' }],
  };
  async function judge(check: typeof checkFederation, answers: Answers, own = {}) {
    const row = { enabled_plugins: ['rabbitmq_federation', 'rabbitmq_shovel'], ...own };
    const nodes = await askNodesVia([nodeOf(three[0], three, { answers, row })], undefined);
    const { found, notes = [], notChecked } = await check({ nodes, sleep: async () => {} });
    return [
      ...[...found, ...notes].map((one) => `${one.level}: ${one.problem}`),
      ...notChecked.map((one) => one.reason),
    ];
  }

  test.each([
    [{ 'GET federation-links': [link] }, []],
    [{}, ['warning: policies ask for links that no node runs: exchange news from upstream far']],
    [{ 'GET parameters': [] }, [expect.stringMatching(/^ok: .* selects no upstream that exists: exchange news$/)]],
    [{ 'GET federation-links': [link], 'GET policies': [] }, [expect.stringMatching(/^ok: links still run/)]],
  ])('are compared with the policies (%#)', async (answers, lines) => {
    expect(await judge(checkFederation, { ...federated, ...answers })).toEqual(lines);
  });

  test('are not missing if they start before the second look, or a node is drained', async () => {
    const lists = [[], [link]];
    expect(await judge(checkFederation, { ...federated, 'GET federation-links': () => lists.shift() })).toEqual([]);
    expect(await judge(checkFederation, federated, { being_drained: true })).toEqual([
      expect.stringContaining('not compared with the policies'),
    ]);
  });

  test.each([
    ['running', ['ok: shovels are reported as running, although they are deleted: copy']],
    ['terminated', []],
  ])('of a deleted shovel count only while it is %s', async (state, lines) => {
    const shovels = [{ vhost: '/', name: 'copy', type: 'dynamic', state, node: three[0] }];
    expect(await judge(checkShovels, { 'GET shovels': shovels, 'GET parameters/shovel': [] })).toEqual(lines);
  });
});
