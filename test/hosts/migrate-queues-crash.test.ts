import { beforeAll, describe, expect, test } from 'vitest';
import type { Queue } from '../../src/api/queues.js';
import { temporaryName } from '../../src/operations/migrate-queues/plan/record.js';
import { reportToStderr } from '../lab/report.js';
import { until } from '../lab/until.js';
import { withLab } from '../lab/with-lab.js';
import { describeLosses } from './migration/losses.js';
import { describeRoutes } from './migration/routes.js';
import { bodies, enablePlugins, numbers, Scene } from './migration/scene.js';
import { Traffic } from './migration/traffic.js';
import { runningMembers } from './states.js';

const total = 20_000;

withLab('bookworm', 'migrate-queues with mirrored queues on three nodes', (lab) => {
  beforeAll(async () => {
    const seen = await Promise.all(lab().hosts.map((host) => runningMembers(host)));
    if (seen.some((members) => members.length !== 3)) {
      await lab().reset();
      await lab().formCluster();
    }
    return enablePlugins(lab());
  });

  test('a broker is killed in the middle of each move, and every confirmed message arrives', async ({
    onTestFinished,
  }) => {
    const scene = await new Scene(lab()).open();
    const traffic = new Traffic(scene);
    onTestFinished(async () => {
      await scene.host.startBroker();
      await traffic.stop();
      await scene.close();
    });
    await scene.fill('orders', total);
    await traffic.start();
    const before = await scene.surroundings();
    const held = async () => {
      const queues = await scene.in<Queue[]>('GET', 'queues/V?disable_stats=true&enable_queue_totals=true');
      return queues.find(({ name }) => name === temporaryName('orders', 'holding'))?.messages ?? 0;
    };

    // The killed node serves rabbitctl's requests, and the target queue of each move was declared on it.
    for (const [role, argv] of [
      ['out', ['run', '-p', scene.vhost]],
      ['in', ['resume']],
    ] as const) {
      let hasShovel = false;
      const afterWrite = (write: string) => {
        hasShovel ||= /^PUT .*parameters\/shovel/.test(write) && write.includes(temporaryName('orders', role));
        return false;
      };
      const running = scene.migrate([...argv, '--state-timeout', `move-${role}=20`], { afterWrite });
      const isMidway = (count: number) => count > 0.15 * total && count < 0.85 * total;
      const midway = until(`the middle of move-${role}`, async () => hasShovel && isMidway(await held()), {
        seconds: 300,
        every: 50,
      });
      expect(await Promise.race([midway, running.then(({ output }) => output)])).toBe(true);
      await scene.host.killBroker();
      const { code, output } = await running;
      expect(code, output).toBe(75);
      await scene.host.startBroker();
    }

    const { code, output } = await scene.migrate(['resume']);
    expect(code, output).toBe(0);
    await traffic.finish();
    const arrived = bodies(await scene.drain('orders'));
    const distinct = new Set(arrived);
    expect(numbers(total).filter((body) => !distinct.has(body))).toEqual([]);
    reportToStderr(`  ${total} confirmed messages, ${arrived.length - total} duplicates`);
    expect(await scene.types()).toEqual({ live: 'quorum', orders: 'quorum' });
    expect(await scene.surroundings()).toEqual(before);
  });

  describeLosses(lab);
  describe('routes', () => describeRoutes(lab));
});
