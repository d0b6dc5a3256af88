import { expect, it } from 'vitest';
import { checkUpgradePath, legalChain, pathWarnings } from '../../src/versions/upgrade-path.ts';

const mnesia = { khepri: false };

it.each([
  ['3.7.18', '3.8.9'],
  ['3.8.9', '3.9.0'],
  ['3.8.9', '3.8.35'],
  ['3.9.29', '3.10.25'],
  ['3.10.8', '3.11.0'],
  ['3.11.18', '3.12.0'],
  ['3.12.14', '3.13.7'],
  ['3.13.7', '4.0.1'],
  ['3.13.7', '4.1.0'],
  ['3.13.7', '4.2.0'],
  ['4.0.5', '4.0.5'],
  ['4.0.5', '4.1.0'],
  ['4.0.5', '4.2.10'],
  ['4.1.8', '4.2.3'],
  ['4.2.10', '4.3.5'],
  ['4.3.0-rc.1', '4.3.5'],
  ['4.3.0-rc.1', '4.3.0-rc.2'],
  ['4.3.0-beta.4', '4.3.0-rc.1'],
  ['4.3.0-rc.2', '4.3.0'],
  ['4.3.0~rc2', '4.3.0'],
  ['4.2.10', '4.3.0-rc.1'],
  ['4.0.5-1', '4.0.5-2'],
  ['4.2.5', '4.4.1'],
  ['4.3.5', '4.4.0'],
  ['4.4.0', '4.4.1'],
])('%s → %s allows a rolling upgrade', (from, to) => {
  expect(checkUpgradePath(from, to, mnesia)).toEqual({ kind: 'legal' });
});

it.each([
  ['3.8.9', '3.10.8', ['3.8', '3.9', '3.10']],
  ['3.8.9', '4.3.6', ['3.8', '3.9', '3.10', '3.11', '3.12', '3.13', '4.2', '4.3']],
  ['3.12.14', '4.0.1', ['3.12', '3.13', '4.0']],
  ['3.13.7', '4.3.0', ['3.13', '4.2', '4.3']],
  ['4.0.5', '4.3.6', ['4.0', '4.2', '4.3']],
  ['4.1.0', '4.3.0', ['4.1', '4.2', '4.3']],
  ['3.9.13', '3.11.0', ['3.9', '3.10', '3.11']],
  ['3.10.8', '4.0.5', ['3.10', '3.11', '3.12', '3.13', '4.0']],
])('%s → %s skips series: %j', (from, to, chain) => {
  expect(checkUpgradePath(from, to, mnesia)).toMatchObject({ kind: 'illegal', chain });
  expect(legalChain(from, to)).toEqual(chain);
});

it.each([
  ['4.0.5', '3.13.7'],
  ['4.0.5', '4.0.4'],
  ['3.11.0', '3.10.25'],
  ['3.8.5', '3.8.3'],
  ['4.3.0', '4.3.0-rc.2'],
  ['4.3.0-rc.2', '4.3.0-rc.1'],
  ['4.4.0', '4.3.6'],
])('%s → %s is a downgrade', (from, to) => {
  expect(checkUpgradePath(from, to, mnesia)).toEqual({ kind: 'downgrade' });
});

it('with Khepri, refuses 3.13 → 4.x but allows upgrades within 4.x', () => {
  for (const to of ['4.0.1', '4.1.8', '4.2.10', '4.3.5', '4.99.0']) {
    expect(checkUpgradePath('3.13.7', to, { khepri: true })).toMatchObject({
      ...{ kind: 'illegal', chain: [], reason: expect.stringContaining('khepri_db') },
    });
  }
  expect(checkUpgradePath('4.0.9', '4.2.10', { khepri: true })).toEqual({ kind: 'legal' });
  expect(checkUpgradePath('3.13.6', '3.13.7', { khepri: true })).toEqual({ kind: 'legal' });
});

it('requires a newer patch release first', () => {
  expect(checkUpgradePath('3.11.17', '3.12.0', mnesia)).toMatchObject({
    kind: 'illegal',
    chain: ['3.11.18 or a later 3.11', '3.12'],
  });
  expect(checkUpgradePath('3.11.17', '4.0.5', mnesia)).toMatchObject({
    chain: ['3.11.18 or a later 3.11', '3.12', '3.13', '4.0'],
    reason: '3.12 requires upgrading from 3.11.18 or later',
  });
  expect(checkUpgradePath('3.7.17', '3.8.0', mnesia)).toMatchObject({ kind: 'illegal' });
  expect(checkUpgradePath('3.11.5', '3.11.28', mnesia)).toEqual({ kind: 'legal' });
});

it.each([
  ['4.4.0', '5.0.0-rc.1'],
  ['4.4.0', '4.99.0'],
])('%s → %s is unknown', (from, to) => {
  expect(checkUpgradePath(from, to, mnesia)).toEqual({ kind: 'unknown' });
});

it.each([
  ['3.13.7', '3.14.0', '3.14'],
  ['3.6.16', '4.99.0', '3.6'],
  ['3.6.16', '3.8.9', '3.6'],
])('%s → %s: this rabbitctl does not know %s', (from, to, series) => {
  expect(checkUpgradePath(from, to, mnesia)).toEqual({
    ...{ kind: 'illegal', chain: [], reason: `this version of rabbitctl does not know RabbitMQ ${series}` },
  });
});

it('finds no chain for a downgrade or an unknown series', () => {
  expect([legalChain('4.2.0', '3.13.7'), legalChain('4.98.0', '4.99.0'), legalChain('3.6.0', '3.8.0')]).toEqual([
    [],
    [],
    [],
  ]);
  expect(legalChain('4.0.5', '4.0.9')).toEqual(['4.0']);
});

it.each([
  ['3.12.14', '3.13.3', /3\.13\.4 or later/],
  ['4.1.7', '4.2.2', /federation/],
  ['4.2.10', '4.3.4', /4\.3\.5 or later/],
  ['4.2.9', '4.4.1', /stuck consumer/],
  ['4.2.9', '4.4.1', /AMQP 1\.0 sections/],
  ['4.2.9', '4.4.1', /keep Erlang 27/],
  ['4.3.5', '4.4.1', /channel_tx_message_max/],
  ['4.3.6', '4.3.8', /1,000 messages in one fetch/],
  ['4.4.0', '4.4.1', /channel_max falls/],
  ['4.2.9', '4.4.2', /consumer_timeout_response = close_channel/],
  ['4.4.0', '4.4.1', /1,000 messages in one fetch/],
  ['3.8.9', '3.9.29', /rather than 3\.8\.9 \(3\.8\.35 has been released\)$/],
  ['3.8.35', '3.9.0', /rather than 3\.9\.0 \(3\.9\.29 has been released\)$/],
  ['3.8.9', '3.9.0', /rather than 3\.8\.9 .* and 3\.9\.0 /],
])('%s → %s has a caveat: %s', (from, to, message) => {
  expect(pathWarnings(from, to)).toContainEqual(expect.stringMatching(message));
});

it.each([
  ['3.12.13', '3.13.3', /server#11380/],
  ['3.12.14', '3.13.4', /server#11380/],
  ['4.1.8', '4.2.2', /federation/],
  ['4.1.7', '4.2.3', /federation/],
  ['4.2.10', '4.3.5', /or later/],
  ['4.2.11', '4.3.6', /consumer_timeout_response/],
  ['4.4.1', '4.4.2', /channel_max/],
  ['4.2.11', '4.3.9', /newest|4\.3\.5/],
  ['4.3.8', '4.4.1', /stuck consumer|transaction|one fetch/],
  ['4.3.1', '4.3.5', /./],
  ['4.0.5', '4.0.6', /./],
  ['4.3.7', '4.4.0', /Erlang/],
])('%s → %s has none of %s', (from, to, message) => {
  expect(pathWarnings(from, to).filter((warning) => message.test(warning))).toEqual([]);
});
