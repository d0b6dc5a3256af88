import { afterEach, beforeAll, beforeEach, expect, test } from 'vitest';
import { reportToStderr } from '../lab/report.ts';
import { withLab } from '../lab/with-lab.ts';
import { backlog, killEverywhere } from './migration/kills.ts';
import { bodies, enablePlugins, numbers, Scene } from './migration/scene.ts';
import { Traffic } from './migration/traffic.ts';

const states = ['prepare', 'lock-out', 'move-out', 'replace', 'move-in', 'let-in', 'clean-up', 'release'];

// Each run changes a classic queue and a quorum queue, so the two kinds of test cover all four pairs of types.
for (const suite of ['3.13', 'forky'])
  withLab(suite, 'change-queue is killed', (lab) => {
    let scene: Scene;
    let traffic: Traffic;
    let before: readonly string[];
    beforeAll(() => enablePlugins(lab()));
    beforeEach(async () => {
      scene = await new Scene(lab()).open();
      scene.command = 'change-queue';
      await scene.fill(backlog, 300, { args: { 'x-queue-type': 'quorum' } });
      await scene.client((channel) => channel.bindQueue(backlog, 'amq.direct', 'backlog'));
      traffic = await new Traffic(scene).start();
      before = await scene.surroundings();
    });
    afterEach(async () => {
      await traffic.stop();
      await scene.close();
    });

    const change = (type: string) => [
      '--pattern',
      '.',
      '-p',
      scene.vhost,
      '--queue-type',
      type,
      '--set',
      'x-max-length=90000',
    ];
    async function expectWhole(): Promise<void> {
      await traffic.finish();
      expect([bodies(await scene.drain(backlog)), await scene.surroundings()]).toEqual([numbers(300), before]);
      expect(Object.keys(await scene.types()).toSorted()).toEqual([backlog, 'live']);
    }

    test('at both ends of every state and within the replacement, and resumed from two machines', async () => {
      const points = await killEverywhere(scene, change('quorum'), 300, /^\S+ \S*queues\/[^{]*größe|^POST .*\.relay /);
      for (const state of states) expect(points).toContain(`start of ${state}`);
      reportToStderr(`  ${points.length} kills, ${traffic.confirmed.length} confirmed messages`);
      expect(await scene.types()).toEqual({ [backlog]: 'quorum', live: 'quorum' });
      await expectWhole();
    });

    test.each([...states, 'the gap'])('in %s, and aborted', async (state) => {
      const afterWrite = (write: string) =>
        state === 'the gap'
          ? write.startsWith('DELETE /api/queues/') && write.includes(backlog)
          : write.includes(`"state":"${state}"`);
      const killed = await scene.migrate(change('classic'), { afterWrite });
      expect(killed.code, killed.output).toBe(137);
      if (state === 'the gap') {
        await scene.ask('DELETE', 'global-parameters/rabbitctl_lock');
        expect((await scene.migrate(['status'], { elsewhere: true })).output).toMatch(/To abort.*change-queue .*abort/);
      }
      const aborted = await scene.migrate(['abort'], { elsewhere: state === 'the gap' });
      expect(aborted.code, aborted.output).toBe(76);
      if (state === 'the gap') expect((await scene.types())[backlog]).toBe('quorum');
      await expectWhole();
    });
  });
