import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Queue } from '../../../src/api/queues.ts';
import { planRetries } from '../../../src/operations/rolling-upgrade/keep-retries.ts';
import { deliveryLimitOf } from '../../../src/queues/rules/delivery-limit.ts';
import { policyDefinitionOf } from '../../../src/queues/rules/policy.ts';
import { fakeApi } from '../../commands/fakes.ts';
import { machineOf } from '../simulation/restart-work.ts';
import { endedOf, openScene, statesOf } from '../simulation/scene.ts';

vi.mock('node:fs/promises', () => import('../simulation/files-at-once.ts'));
vi.mock('../../../src/runs/reach/open-members.ts', async () => ({
  openMembers: (await import('../simulation/simulated-cluster.ts')).openSimulatedMembers,
}));
vi.mock('../../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('../simulation/owner.ts')).thisSimulatedOwner,
}));

describe('the policies that keep the retries', () => {
  const policy = (name: string, pattern: string, definition: object, priority = 0) =>
    ({ vhost: '/', name, pattern, priority, 'apply-to': 'queues', definition }) as never;
  const queue = (name: string, args = {}, type = 'quorum'): Queue => ({ vhost: '/', name, type, arguments: args });
  const plan = (queues: Queue[], policies: never[], operatorPolicies: never[], connections: object[] = []) => {
    const lists = { 'GET policies': policies, 'GET operator-policies': operatorPolicies };
    return planRetries(fakeApi({ ...lists, 'GET overview': {}, 'GET connections': connections }), queues, '3.13.7');
  };

  it('give the high limit to the queues without one, and change nothing else', async () => {
    const queues = [
      ...['plain', 'dead', 'capped', 'capped-hard', 'few'].map((name) => queue(name)),
      queue('many', { 'x-delivery-limit': 1e6 }),
      queue('capped-many', { 'x-delivery-limit': 1e6 }),
      queue('capped-classic', {}, 'classic'),
    ];
    const policies = [
      policy('dlx', '^dead', { 'dead-letter-exchange': 'x' }),
      policy('few', '^few', { 'delivery-limit': 3 }),
    ];
    const caps = [policy('cap', '^capped', { 'max-length': 9 }, -4), policy('hard', 'hard', { 'max-length': 2 }, -3)];
    const kept = await plan(queues, policies, caps);
    const after = queues.map((one) => {
      const keys = policyDefinitionOf(one, { policies, operatorPolicies: [...caps, ...kept.policies] }, '4.2.5');
      return [one.name, deliveryLimitOf(one, keys, '4.2.5'), keys['max-length'] ?? keys['dead-letter-exchange']];
    });
    expect(after).toEqual([
      ['plain', 100_000, undefined],
      ['dead', 100_000, 'x'],
      ['capped', 100_000, 9],
      ['capped-hard', 100_000, 2],
      ['few', 3, undefined],
      ['many', 1e6, undefined],
      ['capped-many', 1e6, 9],
      ['capped-classic', undefined, 9],
    ]);
    expect([kept.queues.map(({ name }) => name), kept.blockers]).toEqual([
      ['plain', 'dead', 'capped', 'capped-hard'],
      [],
    ]);
  });

  it('block if two operator policies tie', async () => {
    const tied = [policy('a', '.*', { 'max-length': 1 }), policy('b', '.*', { 'max-length': 2 })];
    expect((await plan([queue('q')], [], tied)).blockers[0]?.problem).toContain('unclear which operator policy');
  });

  it.each([
    ['10.1.4', 1],
    ['10.1.5', 0],
  ])('block for NServiceBus %s %i times', async (version, count) => {
    const client = { vhost: '/', client_properties: { endpoint_name: 'q', 'nservicebus.rabbitmq_version': version } };
    expect((await plan([queue('q')], [], [], [client])).blockers).toHaveLength(count);
  });
});

describe('an upgrade from 3.13 to 4.2', () => {
  function open() {
    const scene = openScene({ shape: { old: '3.13.7-1', new: '4.2.5-1', khepri: false } });
    onTestFinished(() => scene.end());
    const { world } = scene;
    const written = () => [
      [...world.operatorPolicies.keys()],
      world.nodes.flatMap((node) => machineOf(node).added ?? []),
    ];
    return { ...scene, written };
  }
  const file = { path: '/etc/rabbitmq/conf.d/90-max_message_size.conf', content: 'max_message_size = 134217728\n' };

  it('names its writes, and makes them before the first node stops, also after a kill', async () => {
    const scene = open();
    expect((await scene.use('plan')).printed).toMatch(/limit\s+to\s+100000.*keep-retries.*90-max_message_size/s);
    expect(scene.written()).toEqual([[], []]);
    await scene.use('run', { killedIn: 'keep-defaults' });
    await scene.use('resume', { killedIn: 'drain' });
    expect(scene.written()).toMatchObject([['keep-retries'], [file, file, file]]);
    expect(await scene.use('resume'), endedOf(scene)).toMatchObject({ code: 0 });
    expect(scene.written()[0]).toEqual(['keep-retries']);
    expect(statesOf(scene).lastIndexOf('keep-defaults')).toBeLessThan(statesOf(scene).indexOf('drain'));
  });

  it.each([
    ['drain', []],
    ['await-catchup', ['keep-retries']],
  ] as const)('leaves after an abort in %s: %j', async (killedIn, policies) => {
    const scene = open();
    await scene.use('run', { killedIn });
    expect((await scene.use('abort')).code).toBe(76);
    expect(scene.written()[0]).toEqual(policies);
  });

  it('writes nothing that the operator has chosen', async () => {
    const scene = open();
    for (const node of scene.world.nodes) machineOf(node).settings = 'max_message_size = 16777216\n';
    await scene.useWith('run', { conversion: { deliveryLimit: 'default' } }, { killedIn: 'drain' });
    expect([scene.written(), statesOf(scene).at(-1)]).toEqual([[[], []], 'drain']);
  });
});
