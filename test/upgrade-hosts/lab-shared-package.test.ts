import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Lab } from '../lab/lab.ts';
import { packagesOf, presentPackages, versionIn } from '../lab/packages.ts';
import { publish } from '../lab/repository.ts';
import { removeSecondBroker, second, secondPorts, startSecondBroker } from '../lab/second-broker.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { expectCleanlyOn, firstHost, killInEach, resume, upgradeTo, withKeptMessages } from './all-at-once.ts';
import { freshCluster, installsOn } from './cluster-of-lab.ts';
import { expectDone } from './run-with-fault.ts';
import { toldBy, UpgradeOperator } from './upgrade-operator.ts';

withOwnLab({ suite: 'forky', hosts: 1, prefix: 'ff' }, 'two services with Khepri', (lab) => sharedPackage(lab, true));
withOwnLab(
  { suite: 'bullseye', hosts: 1, prefix: 'fl' },
  'a broker started by hand, to another series and Erlang',
  (lab) => sharedPackage(lab, false, 'bookworm'),
);

/** Two members on one machine run from the same package. */
function sharedPackage(lab: () => Lab, asService: boolean, laterSuite?: string): void {
  let operator: UpgradeOperator;
  let [present, target] = ['', ''];
  const argv = () => [...upgradeTo(target), '--allow-unsupported-path'];

  beforeAll(async () => {
    const host = firstHost(lab());
    ({ present, patch1: target } = await freshCluster(lab()));
    if (laterSuite !== undefined) {
      const files = await packagesOf(lab().suite, laterSuite);
      await publish(lab(), [...(await presentPackages(lab().suite)), ...files]);
      target = await versionIn(files.find((file) => /\/rabbitmq-server_/.test(file)) ?? '');
    }
    const node = await startSecondBroker(host, { asService });
    operator = new UpgradeOperator(lab());
    const api = `api = { url = "http://${host.address}:${secondPorts.management}" }`;
    appendFileSync(
      join(operator.home, 'config.toml'),
      `\n[clusters.lab.node."${node}"]\n${api}\nssh = { host = "${host.address}" }\n`,
    );
    for (const step of [['stop_app'], ['join_cluster', host.node], ['start_app']]) {
      expect(await second(host, ...step)).toMatchObject({ code: 0 });
    }
    for (const flag of ['drop_unroutable_metric', 'empty_basic_get_metric'])
      await host.ctl('enable_feature_flag', flag);
  });
  afterAll(async () => {
    operator?.leave();
    await removeSecondBroker(firstHost(lab()));
  });

  test('a rolling upgrade is refused, and advises --all-at-once', async () => {
    const { code, stdout } = await operator.run('rolling-upgrade', 'plan', '--to', target);
    expect(code).toBe(69);
    expect(JSON.parse(stdout).verdicts).toContainEqual(
      expect.objectContaining({ check: 'packages', message: expect.stringContaining('--all-at-once') }),
    );
  });

  test('abort after the installation returns both nodes to the old package', async () => {
    await withKeptMessages(lab(), ['classic', 'quorum'], async () => {
      await operator.awaitUnblocked(...argv(), 'plan');
      await killInEach(operator, argv(), ['export', 'install']);
      const ran = await operator.run('rolling-upgrade', 'abort', '--yes');
      expect(ran.events.at(-1), toldBy(ran)).toMatchObject({
        outcome: 'aborted',
        message: expect.stringContaining('every node is in service'),
      });
    });
    await expectCleanlyOn(lab(), present);
  });

  test('the package is installed once, and both nodes run it', async () => {
    const before = await installsOn(firstHost(lab()));
    await withKeptMessages(lab(), ['classic', 'quorum'], async () => {
      await operator.awaitUnblocked(...argv(), 'plan');
      await killInEach(operator, argv(), ['prove-down', ...(asService ? (['start-all'] as const) : []), 'start']);
      const ran = await operator.run(...resume);
      expectDone(ran);
      // With Mnesia, the second node waits until the first has booted.
      if (!asService) expect(ran.events).not.toContainEqual(expect.objectContaining({ state: 'start-all' }));
    });
    expect(await installsOn(firstHost(lab()))).toBe(before + 1);
    await expectCleanlyOn(lab(), target);
    expect((await operator.run(...argv())).events.at(-1)).toMatchObject({ outcome: 'nothing-to-do' });
  });
}
