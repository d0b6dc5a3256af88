import { expect, test } from 'vitest';
import { chooseErlang, type ErlangRequest } from '../../../src/checks/survey/erlang-choice.ts';
import { CheckFailed, Unavailable } from '../../../src/errors.ts';
import { erlangIn } from '../../../src/machines/packages/erlang-packages.ts';

const parts = (erlang: string) => ['erlang-base', 'erlang-ssl'].map((name) => ({ name, version: `1:${erlang}-1` }));
const added = (erlang: string) => parts(erlang).map(({ name, version }) => ({ name, from: undefined, to: version }));
const offered = ['25.3.2', '26.0.2', '26.2.5', '26.2.5.10', '26.2.5.9', '27.3.4', '27.4~rc1', '28.1', '29.1'];

/** `own` is what the package manager does unasked: it `keeps` Erlang, `refuses`, or installs a version. */
function request(rabbitmq: string, has: string, own: string, more: Partial<ErlangRequest> = {}): ErlangRequest {
  const server = { name: 'rabbitmq-server', from: '3.12.0-1', to: `${rabbitmq}-1` };
  return {
    host: 'mq1',
    candidate: server.to,
    wanted: undefined,
    installed: has === 'none' ? [] : parts(has),
    isBare: has === 'none',
    offers: async () => offered.flatMap(parts),
    simulate: async (named) => {
      if (named.length > 0) return [server, ...added(erlangIn(named) ?? '')];
      if (own === 'refuses') throw new CheckFailed('unmet dependencies');
      return [server, ...(own === 'keeps' ? [] : added(own))];
    },
    ...more,
  };
}

test.each([
  ['3.13.7', '25.3.2', 'refuses', '26.2.5.10'],
  ['3.13.7', 'none', 'refuses', '26.2.5.10'],
  ['4.1.3', '26.0.2', 'keeps', '26.2.5.10'],
  ['4.2.5', 'none', '28.1', '27.3.4'],
  ['4.2.9', '26.2.5', 'keeps', '27.3.4'],
  ['4.3.6', '26.2.5', '28.1', '27.3.4'],
  ['5.0.0', '26.2.5', 'keeps', '27.3.4'],
  ['4.2.5', '26.2.5', 'keeps', undefined],
  ['4.2.5', '28.1', 'keeps', undefined],
  ['4.3.6', '28.1', 'keeps', undefined],
  ['4.3.6', '27.3.4', '29.1', '27.3.4'],
  ['4.3.7', '26.2.5', '29.1', '27.3.4'],
  ['4.3.7', '26.2.5', '27.3.4', undefined],
  ['4.3.7', 'none', '29.1', undefined],
])('%s on Erlang %s (package manager: %s) gets %s', async (rabbitmq, has, own, expected) => {
  expect((await chooseErlang(request(rabbitmq, has, own))).erlang).toEqual(expected && parts(expected));
});

test.each([
  ['4.1.3', '26', '26.2.5.10'],
  ['4.1.3', '26.2.5.9', '26.2.5.9'],
  ['4.1.3', '1:26.2.5-1', '26.2.5'],
  ['4.1.3', '26.2.5-1', '26.2.5'],
  ['4.1.3', '27', '27.3.4'],
  ['3.12.4', '26', '26.0.2'],
])('%s with --erlang %s gets %s', async (rabbitmq, wanted, expected) => {
  expect((await chooseErlang(request(rabbitmq, '25.3.2', 'keeps', { wanted }))).erlang).toEqual(parts(expected));
});

test.each([
  [{ wanted: '2' }, 'not available'],
  [{ wanted: '25' }, 'older than'],
  [{ wanted: '27', installed: [] }, 'no Erlang package'],
  [{ wanted: '27', simulate: async () => [{ name: 'rabbitmq-server', from: '4.1.3-1', to: '4.2.5-1' }] }, 'displace'],
  [{ offers: async () => [], installed: parts('25.3.2') }, 'unmet dependencies'],
  [{ offers: () => Promise.reject(new Unavailable('no repository')) }, 'no repository'],
])('%j is refused: %s', async (more, message) => {
  await expect(chooseErlang(request('4.1.3', '26.2.5', 'refuses', more))).rejects.toThrow(message);
});

test("names Erlang 29 for Debian's 4.3.6 if Erlang is on hold", async () => {
  const held = request('4.3.6', '26.2.5', 'refuses');
  const simulate: ErlangRequest['simulate'] = (named) => held.simulate(erlangIn(named) === '29.1' ? named : []);
  expect((await chooseErlang({ ...held, simulate })).erlang).toEqual(parts('29.1'));
});

test('tries the next release if the package refuses a supported one', async () => {
  const plain = request('4.2.5', '26.2.5', 'refuses');
  const simulate: ErlangRequest['simulate'] = (named) => plain.simulate(erlangIn(named) === '27.3.4' ? named : []);
  expect((await chooseErlang({ ...plain, simulate })).erlang).toEqual(parts('27.3.4'));
});

test('a finished upgrade keeps an unsupported Erlang', async () => {
  expect(await chooseErlang(request('4.1.3', '26.0.2', 'keeps', { simulate: async () => [] }))).toEqual({
    changes: [],
  });
});

test("the package manager's release stands if the package accepts no nearer one", async () => {
  const plain = request('4.3.7', '26.2.5', '29.1');
  const simulate: ErlangRequest['simulate'] = (named) =>
    named.length > 0 ? Promise.reject(new CheckFailed('unmet dependencies')) : plain.simulate([]);
  expect(await chooseErlang({ ...plain, simulate })).toEqual({ changes: await plain.simulate([]) });
});
