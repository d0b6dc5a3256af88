import { describe, expect, it } from 'vitest';
import { type StoppedNode, startOrder } from '../../../src/checks/survey/start-order.ts';
import { parseStopRecord, readStoppedMachine, type StopRecord } from '../../../src/checks/survey/stopped-machine.ts';
import { member } from '../preflight/surveys.ts';

const [mq1, mq2, mq3] = ['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3'] as const;
const record: StopRecord = {
  ...{ version: 1, run: 'r', cluster: 'prod', by: 'ops on bastion', begun: '2026-11-30T04:00:00Z', done: true },
  order: [mq2, mq3, mq1],
};
const node = (
  name: string,
  ranWith: readonly string[],
  more: Partial<NonNullable<StoppedNode['machine']>> = {},
): StoppedNode => ({
  ...{
    name,
    runs: false,
    machine: { restored: false, members: [mq1, mq2, mq3], ranWith, khepri: false, record: undefined, ...more },
  },
});

describe('with Mnesia', () => {
  it('starts the last stopped node first, and trusts node data over the stop record', () => {
    const nodes = [node(mq1, [mq1, mq2, mq3], { record }), node(mq2, [mq2]), node(mq3, [mq2, mq3])];
    expect(startOrder(nodes)).toMatchObject({ order: [mq2, mq3, mq1], last: [mq2], together: false, source: 'data' });
  });

  it('falls back to the stop record', () => {
    const nodes = [node(mq1, [], { record }), node(mq2, []), node(mq3, [])];
    expect(startOrder(nodes)).toMatchObject({ order: [mq1, mq3, mq2], last: [mq1], together: false, source: 'record' });
  });

  it('starts the nodes in parallel if none stopped last', () => {
    const all = [mq1, mq2, mq3];
    expect(startOrder(all.map((name) => node(name, all)))).toMatchObject({ order: all, last: [], together: true });
  });

  it('puts running nodes first, so no node needs to wait', () => {
    const nodes = [node(mq1, [mq1, mq2, mq3]), { ...node(mq2, [mq2, mq3]), runs: true }, node(mq3, [mq2, mq3])];
    expect(startOrder(nodes)).toMatchObject({ order: [mq2, mq3, mq1], together: false });
  });

  it('two partitioned nodes both count as stopped last', () => {
    const nodes = [node(mq1, [mq1]), node(mq2, [mq2, mq3]), node(mq3, [mq3])];
    expect(startOrder(nodes)).toMatchObject({ last: [mq1, mq3], order: [mq1, mq3, mq2] });
  });

  it('puts an unreachable node last, because its data is unknown', () => {
    const silent: StoppedNode = { name: mq1, runs: false, machine: undefined };
    expect(startOrder([silent, node(mq2, [mq2, mq3]), node(mq3, [mq3])])).toMatchObject({
      order: [mq3, mq2, mq1],
      last: [mq3],
    });
  });
});

it('with Khepri the nodes start in parallel, regardless of older data', () => {
  const nodes = [node(mq1, [mq1, mq2, mq3]), node(mq2, [mq2], { khepri: true }), node(mq3, [mq3, mq2])];
  expect(startOrder(nodes)).toMatchObject({ khepri: true, together: true, last: [] });
});

it('ignores an unreadable record, and refuses a later one', () => {
  expect(parseStopRecord(JSON.stringify(record))).toEqual(record);
  for (const text of [undefined, '', '{"version":1', 'null', '[]']) expect(parseStopRecord(text)).toBeUndefined();
  expect(() => parseStopRecord('{"version":2,"order":[]}')).toThrow('a newer rabbitctl');
});

it('ignores the stop record of another cluster on the same machine', async () => {
  const tools = { rabbitctl: { code: 0, stdout: `record ${JSON.stringify(record)}\n` } };
  const recordFor = async (name: string) => (await readStoppedMachine(member(name, { tools }).member)).record;
  expect(await recordFor(mq1)).toEqual(record);
  expect(await recordFor('second@mq1')).toBeUndefined();
});
