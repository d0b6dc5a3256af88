import { expect, test } from 'vitest';
import { withLab } from '../lab/with-lab.ts';
import { expectCleanlyOn, killInEach, resume, upgradeTo, withKeptMessages } from './all-at-once.ts';
import { freshCluster } from './cluster-of-lab.ts';
import { expectDone } from './run-with-fault.ts';
import { UpgradeOperator } from './upgrade-operator.ts';
import { expectWhole } from './whole-cluster.ts';

withLab('trixie', 'rolling-upgrade --all-at-once', (lab) => {
  test('another user finishes a run that was killed while all nodes were down', async ({ onTestFinished }) => {
    const { patch1 } = await freshCluster(lab());
    const [one, other] = [new UpgradeOperator(lab()), new UpgradeOperator(lab())];
    for (const operator of [one, other]) onTestFinished(() => operator.leave());
    await withKeptMessages(lab(), ['classic', 'quorum', 'stream'], async () => {
      await one.awaitUnblocked(...upgradeTo(patch1), 'plan');
      await killInEach(one, upgradeTo(patch1), ['export', 'install']);
      const { stdout } = await other.run('rolling-upgrade', 'status');
      expect(JSON.parse(stdout)).toMatchObject({ kind: 'upgrade-all-at-once', state: 'install', standing: 'silent' });
      const ran = await other.run(...resume, '--take-over');
      expectDone(ran);
      expect(ran.events).toContainEqual(expect.objectContaining({ check: 'verify', level: 'ok' }));
    });
    await Promise.all([expectWhole(lab()), expectCleanlyOn(lab(), patch1)]);
  });
});
