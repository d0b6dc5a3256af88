import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { rabbitVersionAt } from '../../lab/management.ts';
import { packagesOf, presentPackages } from '../../lab/packages.ts';
import { publish } from '../../lab/repository.ts';
import { until } from '../../lab/until.ts';
import { withOwnLab } from '../../lab/with-own-lab.ts';
import { startTraffic } from '../../traffic/traffic.ts';
import { expectServed } from '../traffic-through.ts';
import { Judge } from './judge.ts';
import { rowNamed } from './rows.ts';
import { heal, results, wayOut } from './run-case.ts';
import { Scene } from './scene.ts';
import { Strike } from './strike.ts';
import { type OnLine, Terminal } from './terminal.ts';

/** In ms: how long each killed broker stays down, and the longest gap between two confirms. */
const [downTime, gapLimit] = [30_000, 240_000];

// The brokers and the run have their default settings and time limits.
withOwnLab({ suite: '3.13', hosts: 3, prefix: 'jm' }, 'from 3.13.7 to 4.2.5 under traffic', (lab) => {
  test('one broker is killed in the conversion, and another in the hop', { timeout: 3_600_000 }, async ({
    onTestFinished,
  }) => {
    const terminal = new Terminal(lab(), join(results, 'main-job.log'));
    terminal.deadline = 1800;
    onTestFinished(() => terminal.close());
    await lab().formCluster();
    await publish(lab(), [...(await presentPackages('3.13')), ...(await packagesOf('3.13', '4.2'))]);
    const scene = new Scene(lab(), terminal, 'ignore', 10_000);
    await scene.open();
    await scene.fillOrders('classic');
    const definition = { 'ha-mode': 'all', 'ha-sync-mode': 'automatic' };
    await scene.ask('PUT', `policies/${scene.vhost}/live`, { pattern: '^live$', definition });
    const traffic = await startTraffic({
      ...scene.clients.login,
      addresses: lab().hosts.map(({ address }) => address),
      vhost: scene.vhost,
      queues: [
        { name: 'live', arguments: {} },
        { name: 'modern', arguments: { 'x-queue-type': 'quorum' } },
      ],
    });
    const way = '--to 4.2.5 --migrate-queues --skip-trial';
    await until('the plan to pass', () => terminal.succeed(`rabbitctl rolling-upgrade plan ${way}`), { every: 2000 });

    const inConversion = new Strike(scene, rowNamed('migrate move-out/midway kill leader ignore'));
    const strikes = [inConversion];
    const healed = new Map<Strike, Promise<void>>();
    const onLine: OnLine = (line, child) => {
      const isInstalling = ({ node }: LabHost) => new RegExp(` ${node} +install: `).test(line);
      if (strikes.length === 1 && lab().hosts.some(isInstalling))
        strikes.push(
          new Strike(
            scene,
            rowNamed(`rolling-upgrade install kill ${isInstalling(scene.third) ? 'asked' : 'third'} ignore`),
          ),
        );
      for (const strike of strikes) {
        strike.onLine(line, child);
        if (strike.begun === undefined || healed.has(strike)) continue;
        scene.witness = strike === inConversion ? scene.asked : scene.leader;
        healed.set(
          strike,
          strike.begun.then(() => sleep(downTime)).then(() => heal(scene, strike.row)),
        );
      }
    };
    let said = await terminal.type(`rabbitctl rolling-upgrade ${way}`, onLine);
    for (let pauses = 0; said.code === 75 && pauses < 4; pauses++) {
      await Promise.all(healed.values());
      said = await terminal.type(wayOut(said, 'resume'), onLine);
    }
    await Promise.all(healed.values());
    const reports = await traffic.stop();
    terminal.note(JSON.stringify(reports));

    expect({ code: said.code, kills: healed.size }, said.lastWords).toEqual({ code: 0, kills: 2 });
    const judge = new Judge(scene, inConversion.row);
    await judge.atEnd(said);
    expect(judge.problems).toEqual([]);
    for (const report of reports) expectServed(report, gapLimit);
    for (const { address } of lab().hosts) expect(await rabbitVersionAt(address)).toBe('4.2.5');
  });
});
