import { afterAll, beforeAll, expect, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { needrestartPackages } from '../lab/packages.ts';
import { publish } from '../lab/repository.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { startsOn } from './cluster-of-lab.ts';
import { expectDone } from './run-with-fault.ts';
import { shellOn } from './trial-node.ts';
import { UpgradeOperator } from './upgrade-operator.ts';

withOwnLab({ suite: 'trixie', hosts: 1, prefix: 'nr' }, "a machine with Debian's needrestart", (lab) => {
  let host: LabHost;
  let operator: UpgradeOperator;
  const reports = async () => [
    (await operator.run('doctor')).stdout,
    (await operator.run('rolling-restart', 'plan')).stdout,
  ];
  const warns = async () => (await reports()).map((text) => text.includes('needrestart restarts the broker'));
  /** Replaces a library of the broker as dpkg does, and lets apt call its hook. */
  const update = () =>
    shellOn(
      host,
      `library=$(readlink -f /usr/lib/*/libcrypto.so.3) && cp "$library" "$library.new" && mv "$library.new" "$library"
DEBIAN_FRONTEND=noninteractive apt-get install --yes --reinstall needrestart`,
    );

  beforeAll(async () => {
    [host] = lab().hosts as [LabHost];
    operator = new UpgradeOperator(lab());
    await publish(lab(), await needrestartPackages(lab().suite));
    await shellOn(host, 'DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends needrestart');
  });
  afterAll(() => operator?.leave());

  test('doctor and the plan warn only if it restarts the broker, and their advice ends that', async () => {
    expect(await warns()).toEqual([false, false]);
    await shellOn(host, 'cat >/etc/needrestart/conf.d/auto.conf', "$nrconf{restart} = 'a';\n");
    expect(await warns()).toEqual([true, true]);
    const [, path = '', line = ''] = /Put this line into (\S+): (.*?;)/.exec((await reports()).join()) ?? [];
    const starts = await startsOn(host);
    await update();
    expect(await startsOn(host)).toBe(starts + 1);

    await shellOn(host, `cat >${path}`, line);
    await operator.awaitUnblocked('rolling-restart', 'plan');
    expect(await warns()).toEqual([false, false]);
    await update();
    expect(await startsOn(host)).toBe(starts + 1);
    expectDone(await operator.run('rolling-restart', '--if-needed', '--yes'));
    expect(await startsOn(host)).toBe(starts + 2);
  });
});
