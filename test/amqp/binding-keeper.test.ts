import { expect, it } from 'vitest';
import { BindingKeeper } from '../../src/amqp/binding-keeper.ts';
import { type Answers, fakeApi } from '../commands/fakes.ts';

function check(changes: Answers) {
  const api = fakeApi({
    'GET exchanges/v/x': { type: 'direct', arguments: { 'alternate-exchange': 'rest' } },
    'GET exchanges/v/x/bindings/source': [{ destination: 'q', destination_type: 'queue', routing_key: 'a' }],
    'GET queues/v': [{ name: 'q' }],
    'GET policies/v': [],
    'GET operator-policies/v': [],
    ...changes,
  });
  return new BindingKeeper(api, { vhost: 'v', exchange: 'x', routingKey: '#' }).check();
}

const expiring = (pattern: string) => [{ name: 'p', pattern, definition: { expires: 1000 } }];

it('copies the binding of a lasting queue, and reports the risk for the alternate exchange', async () => {
  await expect(check({ 'GET policies/v': expiring('^other$') })).resolves.toMatchObject([
    { object: expect.stringContaining('"rest"') },
  ]);
  await expect(check({ 'GET exchanges/v/x': { type: 'direct' } })).resolves.toEqual([]);
});

it.each([
  { 'GET queues/v': [{ name: 'q', arguments: { 'x-expires': 1000 } }] },
  { 'GET policies/v': expiring('^q$') },
  { 'GET operator-policies/v': expiring('^q$') },
])('does not copy the binding of a queue that may expire (%#)', async (changes) => {
  await expect(check(changes)).rejects.toMatchObject({ hint: expect.stringContaining('may expire') });
});
