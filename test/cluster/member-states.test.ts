import { expect, it } from 'vitest';
import { ApiRefused } from '../../src/api/errors.ts';
import { describeMemberFaults, readMemberStates } from '../../src/cluster/member-states.ts';
import { TimedOut } from '../../src/errors.ts';
import { fakeApi } from '../commands/fakes.ts';

const up = (name: string, partitions?: string[]) => ({ name, running: true, partitions });
const read = (nodes: unknown, alarms: unknown = { status: 'ok' }) =>
  readMemberStates(fakeApi({ 'GET nodes': nodes, 'GET health/checks/alarms': alarms }));

it('names missing members and alarms', async () => {
  const answer = { status: 'failed', alarms: [{ node: 'b', resource: 'disk' }] };
  const nodes = [up('b', []), { name: 'a', running: false }];
  expect(await read(nodes, new ApiRefused('alarms', { status: 503, answer }))).toEqual({
    members: ['a', 'b'],
    missing: ['a'],
    split: [],
    alarmed: ['b'],
  });
});

it.each([
  [[up('a', ['b', 'c']), up('b', []), up('c', [])], ['a']],
  [[up('a'), up('b', ['a']), up('c', ['a'])], ['a']],
  [
    [up('a', ['b']), up('b', [])],
    ['a', 'b'],
  ],
  [[up('a'), up('b')], undefined],
  [[up('a')], []],
  [[up('a', ['c']), up('b', []), { name: 'c', running: false }], []],
])('finds the smaller side of a partition: %j', async (nodes, split) => {
  expect(await read(nodes)).toMatchObject({ split });
});

it('takes no answer for unknown', async () => {
  expect(await read(new TimedOut('late'))).toBeUndefined();
  expect(await read([up('a')], new TimedOut('late'))).toMatchObject({ alarmed: undefined });
});

it('advises no start for a missing member that runs', () => {
  expect(describeMemberFaults({ missing: ['a'], split: [], cutOff: ['a'] })).toEqual([
    expect.stringMatching(/^a runs, but is cut off.*rabbitctl health$/),
  ]);
});

it('advises a start for a missing member, and a repair for one that is split off', () => {
  expect(describeMemberFaults({ missing: ['a'], split: ['a', 'b'] })).toEqual([
    expect.stringMatching(/rabbitctl start-node a$/),
    expect.stringMatching(/rabbitctl repair-node b$/),
  ]);
});
