import { expect, it } from 'vitest';
import { clientRate, clientsWithMostConnections, listClients, topClientsText } from '../../src/status/clients.ts';
import { fakeApi } from '../commands/fakes.ts';

const open = (from: string, user: string, node = 'rabbit@mq1') => ({ name: `${from} -> 10.0.0.1:5672`, user, node });
const tracked = [
  open('10.0.0.8:1', 'audit'),
  open('[fd00::7]:1', 'shop'),
  open('[fd00::7]:2', 'shop'),
  open('10.0.0.9:1', 'other', 'rabbit@mq2'),
];

it('names the clients with most connections on a node, without statistics', async () => {
  const clients = await clientsWithMostConnections(fakeApi({ 'GET connections': tracked }), 'rabbit@mq1');
  expect(topClientsText(clients)).toBe('user shop from fd00::7 (2), user audit from 10.0.0.8 (1)');
});

it.each([
  ['basic', 7.5],
  ['none', undefined],
])(
  'with rates_mode %s, adds up the channels of a client and keeps connections without statistics',
  async (mode, rate) => {
    const sampled = tracked.slice(1, 3).map((one) => ({ ...one, client_properties: { connection_name: 'billing' } }));
    const api = fakeApi({
      'GET overview': { rates_mode: mode },
      'GET connections': ({ query }: { query: { disable_stats?: true } }) => (query.disable_stats ? tracked : sampled),
      'GET channels': sampled.map(({ name }, at) => ({
        connection_details: { name },
        consumer_count: 0,
        message_stats: mode === 'none' ? undefined : { publish_details: { rate: 2.5 * (at + 1) } },
      })),
    });
    expect((await listClients(api)).map((one) => [one.user, one.name, clientRate(one, 'publish')])).toEqual([
      ['shop', 'billing', rate],
      ['audit', '', undefined],
      ['other', '', undefined],
    ]);
  },
);
