import { afterAll, beforeAll, expect, test } from 'vitest';
import { outputOf } from '../hosts/states.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { firstHost, killInEach, withKeptMessages } from './all-at-once.ts';
import { freshCluster, installedOn, type Versions } from './cluster-of-lab.ts';
import { expectDone, pausedIn } from './run-with-fault.ts';
import { toldBy, UpgradeOperator } from './upgrade-operator.ts';

const useOwnUnit = `
cp /usr/lib/systemd/system/rabbitmq-server.service /etc/systemd/system/mq.service
systemctl disable --now rabbitmq-server
systemctl enable --now mq`;

withOwnLab({ suite: 'trixie', hosts: 3, prefix: 'cu' }, 'a rolling upgrade of a node with its own unit', (lab) => {
  let operator: UpgradeOperator;
  let versions: Versions;

  beforeAll(async () => {
    versions = await freshCluster(lab());
    outputOf('changing the unit', await firstHost(lab()).run(['sh', '-ec', useOwnUnit]));
    operator = new UpgradeOperator(lab());
  });
  afterAll(() => operator?.leave());

  const unblockedUpgrade = async (version: string) => {
    const argv = ['rolling-upgrade', '--to', version, '--nodes', firstHost(lab()).node, '--yes'];
    await operator.awaitUnblocked(...argv, 'plan');
    return argv;
  };
  const upgradeTo = async (version: string) => operator.run(...(await unblockedUpgrade(version)));
  const expectOwnUnitOn = async (version: string) => {
    const host = firstHost(lab());
    const state = async (unit: string) =>
      (await host.run(['systemctl', 'show', '--value', '-p', 'LoadState,ActiveState', unit])).stdout;
    expect(await installedOn(host)).toBe(`install ok installed ${version}`);
    expect(await state('mq')).toBe('loaded\nactive\n');
    expect(await state('rabbitmq-server')).toBe('loaded\ninactive\n');
  };

  test('the rollback commands of status work when typed', async () => {
    await withKeptMessages(lab(), ['quorum'], async () => {
      const { node } = pausedIn(await upgradeTo(versions.broken), 'install');
      const { nodes } = JSON.parse((await operator.run('rolling-upgrade', 'status')).stdout);
      const { way_back } = nodes.find(({ name }: { name: string }) => name === node);
      // apt-get asks before a downgrade.
      for (const argv of way_back) outputOf(argv.join(' '), await firstHost(lab()).run(argv, { input: 'y\n' }));
      await expectOwnUnitOn(versions.present);
      const aborted = await operator.run('rolling-upgrade', 'abort', '--yes');
      expect(aborted.code, toldBy(aborted)).toBe(76);
    });
  });

  test("restarts that unit, and leaves the package's unit stopped and unmasked", async () => {
    await withKeptMessages(lab(), ['quorum'], async () => expectDone(await upgradeTo(versions.patch1)));
    await expectOwnUnitOn(versions.patch1);
  });

  test("abort unmasks the package's unit if the run was killed after the start", async () => {
    await withKeptMessages(lab(), ['quorum'], async () => {
      await killInEach(operator, await unblockedUpgrade(versions.patch2), ['start']);
      const aborted = await operator.run('rolling-upgrade', 'abort', '--yes');
      expect(aborted.code, toldBy(aborted)).toBe(76);
    });
    await expectOwnUnitOn(versions.patch2);
  });
});
