import { afterAll, beforeAll, expect, test } from 'vitest';
import RollingRestart from '../../src/commands/rolling-restart.ts';
import { installVersionlock, switchToDnf } from '../lab/rpm-host.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { firstHost } from './all-at-once.ts';
import { publishVersions } from './cluster-of-lab.ts';
import { expectDone, pausedIn } from './run-with-fault.ts';
import { shellOn } from './trial-node.ts';
import { UpgradeOperator } from './upgrade-operator.ts';

withOwnLab({ suite: 'trixie', hosts: 1, prefix: 'map' }, 'hooks that patch a machine', (lab) => {
  let operator: UpgradeOperator;
  const shell = (text: string, input = '') => shellOn(firstHost(lab()), text, input);
  const patch = (hook: string) => operator.run('rolling-restart', '--hook-stopped', hook, '--yes');

  beforeAll(() => {
    operator = new UpgradeOperator(lab());
  });
  afterAll(() => operator?.leave());

  test('the example in the help installs a kernel that the package lists do not have yet', async () => {
    await publishVersions(lab());
    await shell(offerKernel);
    const [, hook = ''] = /--hook-stopped "(.*)"/.exec(RollingRestart.examples.join('\n')) ?? [];
    expectDone(await patch(hook));
    expect(await shell('dpkg -s lab-image-2')).toContain('install ok installed');
  });

  test('dnf holds and releases without a cache, and the advised command brings a removed package back', async () => {
    await switchToDnf(lab());
    await installVersionlock(firstHost(lab()));
    await shell(erlangAsRpm);
    const { hint = '' } = pausedIn(await patch('rpm -e erlang-lab'), 'hook-stopped');
    expect(await shell('dnf --quiet versionlock list')).toMatch(/erlang-lab/);
    const [, reinstall = 'false'] = /Reinstall .*?: (.*)/.exec(hint) ?? [];
    await shell(`${reinstall}; rpm -q erlang-lab; dnf clean all`, 'y\n');
    // The lock of a cluster with one node can be read only while that node runs.
    await shell('systemctl unmask --runtime rabbitmq-server; systemctl start rabbitmq-server');
    expect(await operator.run('rolling-restart', 'abort', '--yes')).toMatchObject({ code: 76 });
    expect(await shell('dnf --quiet versionlock list')).toBe('');
  });
});

/** Like linux-image-amd64, each version of lab-image depends on a new package. */
const offerKernel = `cd /srv/repository; mkdir -p /tmp/image/DEBIAN
offer() {
  printf 'Package: %s\\nVersion: %s\\nDepends: %s\\nArchitecture: all\\nMaintainer: lab\\nDescription: empty\\n' "$@" >/tmp/image/DEBIAN/control
  file=$1_$2.deb; dpkg-deb -b /tmp/image $file
  { echo; dpkg-deb -f $file; printf 'Filename: ./%s\\nSize: %s\\nSHA256: %.64s\\n' $file $(stat -c %s $file) "$(sha256sum $file)"; } >>Packages
}
for version in 1 2; do offer lab-image-$version $version dpkg; offer lab-image $version lab-image-$version; done
dpkg -i lab-image*_1.deb`;

/** dpkg forgets Erlang, and rpm gets an empty package in its place. Debian's dnf would skip a repository without a cache. */
const erlangAsRpm = `sed -i '/^Package: erlang/,/^$/d' /var/lib/dpkg/status
printf 'Name: erlang-lab\\nVersion: 27.3.4\\nRelease: 1\\nSummary: empty\\nLicense: MIT\\nBuildArch: noarch\\n%%description\\n%%files\\n' >/root/lab.spec
rpmbuild -bb --quiet -D '_rpmdir /srv/rpms' /root/lab.spec
createrepo_c /srv/rpms
rpm -i /srv/rpms/noarch/erlang-lab*
echo skip_if_unavailable=False >>/etc/yum.repos.d/lab.repo
dnf clean all`;
