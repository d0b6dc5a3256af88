import { expect, it } from 'vitest';
import type { ManagementApi } from '../../src/api/management-api.ts';
import { findMirroringPolicies, lackWarnings } from '../../src/definitions/mirroring-policies.ts';

it.each(['monitoring', 'policymaker'])(
  'an upgrade neither waits for the conversion of a queue with expires, nor hides that it loses its mirrors (%s)',
  async (tag) => {
    const queue = (name: string, args = {}) => ({ name, type: 'classic', durable: true, arguments: args });
    const answers: Record<string, unknown> = {
      overview: {},
      whoami: { name: 'ops', tags: [tag] },
      policies: [
        { vhost: 'shop', name: 'ha', pattern: '', 'apply-to': 'all', priority: 0, definition: { 'ha-mode': 'all' } },
      ],
      'operator-policies': [
        {
          vhost: 'shop',
          name: 'tidy',
          pattern: '^work',
          'apply-to': 'all',
          priority: 0,
          definition: { expires: 1_800_000 },
        },
      ],
      'queues/shop': [
        queue('orders'),
        queue('delay', { 'x-expires': 9000 }),
        { ...queue('work'), consumers: 1 },
        queue('work.idle'),
      ],
      'consumers/shop': tag === 'monitoring' ? [{ queue: { name: 'work' } }] : [],
    };
    const request = async (_: string, path: string) => answers[path];
    async function* items(path: string) {
      yield answers[path];
    }
    const found = await findMirroringPolicies({ request, items } as unknown as ManagementApi, '3.13.7');
    expect(found).toMatchObject([{ convertible: ['orders', 'work'], staying: ['delay', 'work.idle'] }]);
    expect(found.flatMap((one) => lackWarnings(one))).toEqual([
      expect.stringMatching(/^delay in shop will have no replica/),
      expect.stringMatching(/^work.idle in shop will have no replica/),
    ]);
  },
);
