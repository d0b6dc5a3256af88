import { afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { Lab } from '../../lab/lab.ts';
import { reportToStderr } from '../../lab/report.ts';
import { withOwnLab } from '../../lab/with-own-lab.ts';
import { describeProofs } from './empty-proofs.ts';
import { bodies, enablePlugins, numbers, Scene } from './scene.ts';

const waitsForStatistics = /management statistics have no current counts|could not be counted directly/;

for (const [suite, prefix] of [
  ['3.13', 'ea'],
  ['4.2', 'eb'],
  ['forky', 'ec'],
] as const)
  withOwnLab({ suite, prefix, hosts: 3 }, 'a short downtime', (lab) => {
    beforeAll(async () => {
      await lab().formCluster(3);
      await enablePlugins(lab());
    });
    describe('proofs that a queue is empty', () => describeProofs(lab));
    describe('runs', () => describeRuns(lab, suite));
  });

function describeRuns(lab: () => Lab, suite: string): void {
  let scene: Scene;
  beforeEach(async () => {
    scene = await new Scene(lab()).open();
  });
  afterEach(() => scene.close());

  async function change(way: 'tool' | 'amqp', args = {}) {
    scene.command = 'change-queue';
    scene.reach(way);
    await scene.fill('orders', 1000, { args: { 'x-queue-type': 'quorum', ...args } });
    return ['orders', '-p', scene.vhost, '--set', 'x-max-length=90000'];
  }

  test.for([
    ['tool', {}],
    ['tool', { 'x-delivery-limit': 3, 'x-single-active-consumer': true }],
    ...(suite === 'forky' ? [] : [['amqp', {}] as const]),
  ] as const)('changes a quorum queue without the statistics: %s, %j', async ([way, args]) => {
    const { code, output } = await scene.migrate(await change(way, args));
    expect(code, output).toBe(0);
    reportToStderr(`  ${way}: ${output.match(/.*plan predicted.*/)}`);
    expect(output).not.toMatch(waitsForStatistics);
    expect(bodies(await scene.drain('orders'))).toEqual(numbers(1000));
  });

  test.for([
    ['replace', 'resume'],
    ['move-in', 'abort'],
  ] as const)('is killed in %s ahead of the statistics, and only HTTP is open for the %s', async ([state, ending]) => {
    const killed = await scene.migrate(await change('tool'), {
      afterWrite: (write) => write.includes(`"state":"${state}"`),
    });
    expect(killed.code, killed.output).toBe(137);
    const { code, output } = await scene.migrate([ending, '--take-over'], { elsewhere: true });
    expect(code, output).toBe(ending === 'resume' ? 0 : 76);
    expect(bodies(await scene.drain('orders'))).toEqual(numbers(1000));
  });

  const phases = {
    deletions: /^DELETE \/api\/queues\/.*\/q\d/,
    declarations: /^PUT \/api\/queues\/.*\/q\d/,
    bindings: /^POST \/api\/bindings\/.*amq.direct\/q\/q\d/,
  };
  test.for([
    ['deletions', 'resume'],
    ['deletions', 'abort'],
    ['declarations', 'resume'],
    ['declarations', 'abort'],
    ['bindings', 'resume'],
    ['bindings', 'abort'],
  ] as const)('replaces queues in phases, is killed among the %s, and ends with %s', async ([phase, ending]) => {
    const names = numbers(12).map((number) => `q${number}`);
    await scene.client(async (channel) => {
      await channel.assertExchange('fleeting', 'fanout', { autoDelete: true });
      for (const name of [...names, 'relayed']) {
        await channel.assertQueue(name);
        await channel.bindQueue(name, name === 'relayed' ? 'fleeting' : 'amq.direct', name);
      }
    });
    await scene.fill('q0', 50);
    const before = await scene.surroundings();
    const writes: string[] = [];
    const afterWrite = (write: string) => writes.push(write) > 0 && phases[phase].test(write);
    const killed = await scene.migrate(['run', '-p', scene.vhost], { afterWrite });
    expect(killed.code, killed.output).toBe(137);
    expect(writes.filter((write) => /^POST \S* \S*\/e\/[^/]+\/e\/.*relay/.test(write))).toEqual([
      expect.stringContaining('fleeting'),
    ]);

    const { code, output } = await scene.migrate([ending, '--take-over'], { elsewhere: true });
    expect(code, output).toBe(ending === 'resume' ? 0 : 76);
    expect([await scene.surroundings(), bodies(await scene.drain('q0'))]).toEqual([before, numbers(50)]);
    const types = await scene.types();
    expect(Object.keys(types).toSorted()).toEqual([...names, 'relayed'].toSorted());
    if (ending === 'resume') expect(new Set(Object.values(types))).toEqual(new Set(['quorum']));
  });
}
