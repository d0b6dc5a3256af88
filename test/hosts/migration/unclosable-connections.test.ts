import { afterEach, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import { bodies, enablePlugins, numbers, Scene } from './scene.ts';

// 3.13 closes a connection through its statistics, and 4.0.5 through its list.
for (const suite of ['3.13', 'trixie'])
  withLab(suite, 'a listed connection that does not close', (lab) => {
    let scene: Scene;
    beforeAll(() => enablePlugins(lab()));
    beforeEach(async () => {
      scene = await new Scene(lab()).open();
      await scene.fill('orders', 20);
    });
    afterEach(() => scene.close());

    const evaluate = async (expression: string) => (await scene.host.ctl('eval', expression)).stdout.trim();
    const pids = () => `[element(6, C) || C <- rabbit_connection_tracking:list_of_user(<<"${scene.app}">>)]`;

    test.for(['HTTP', 'SSH'])('has ended, and does not stop a run over %s', async (way) => {
      // A broker whose events have piled up handles the start and the end of a connection at the same time.
      await until('a stale connection', async () => {
        await evaluate('sys:suspend(rabbit_event).');
        for (const _ of numbers(100)) await (await scene.connect()).close();
        return (await evaluate(`sys:resume(rabbit_event), timer:sleep(1000), ${pids()} =/= [].`)) === 'true';
      });
      if (way === 'SSH') scene.reach('tool');
      const { code, output } = await scene.migrate(['run', '-p', scene.vhost]);
      expect(code, output).toBe(0);
      console.log(`${suite}, ${way}: ${output.match(/The downtime was .*/)}`);
      expect([await scene.types(), bodies(await scene.drain('orders'))]).toEqual([{ orders: 'quorum' }, numbers(20)]);
    });

    test('is open, so the run pauses and lets the clients in', async () => {
      await scene.connect();
      // The suspension lasts as long as the process that asked for it.
      await evaluate(
        `register(holder, spawn(fun() -> [erlang:suspend_process(P) || P <- ${pids()}], receive stop -> ok end end)).`,
      );
      onTestFinished(() => evaluate('holder ! stop.').then(() => {}));
      const { code, output } = await scene.migrate(['run', '-p', scene.vhost]);
      expect(code, output).toBe(75);
      expect(output).toMatch(new RegExp(`has not closed the connection of\\s+${scene.app}`));
      expect(bodies(await scene.drain('orders'))).toEqual(numbers(20));
      expect((await scene.migrate(['abort'])).code).toBe(76);
    });
  });
