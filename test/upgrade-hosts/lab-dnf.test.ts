import { afterAll, beforeAll, expect, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { installVersionlock, scriptletLog, switchToDnf } from '../lab/rpm-host.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { startsOn } from './cluster-of-lab.ts';
import { expectDone, pausedIn } from './run-with-fault.ts';
import { hurryTrials, shellOn } from './trial-node.ts';
import { UpgradeOperator } from './upgrade-operator.ts';

withOwnLab({ suite: 'trixie', hosts: 1, prefix: 'dnf' }, 'an upgrade with dnf', (lab) => {
  let host: LabHost;
  let operator: UpgradeOperator;
  const release = (number: number) => `${lab().version}-${number}.el9`;
  const upgradeTo = (number: number) => operator.run('rolling-upgrade', '--to', release(number), '--yes');
  const installed = () => shellOn(host, `rpm -q --queryformat '%{VERSION}-%{RELEASE}' rabbitmq-server`);

  beforeAll(async () => {
    [host] = lab().hosts as [LabHost];
    operator = new UpgradeOperator(lab());
    operator.withTrial = true;
    await switchToDnf(lab());
    await hurryTrials([host]);
    await shellOn(host, 'rabbitmq-plugins enable rabbitmq_shovel; systemctl restart rabbitmq-server');
  });
  afterAll(() => operator?.leave());

  test('a plan advises to accept the key of a new signed repository', async ({ onTestFinished }) => {
    onTestFinished(async () => void (await shellOn(host, 'rm /etc/yum.repos.d/signed.repo')));
    await shellOn(
      host,
      `set -e; cp -r /srv/rpms /srv/signed; cd /srv/signed
gpg --batch --passphrase '' --quick-generate-key lab rsa2048; gpg --armor --export >key; gpg --armor --detach-sign repodata/repomd.xml
cat >/etc/yum.repos.d/signed.repo`,
      '[signed]\nbaseurl=file:///srv/signed\ngpgcheck=0\nrepo_gpgcheck=1\ngpgkey=file:///srv/signed/key\nskip_if_unavailable=0\n',
    );
    const plan = async () => (await operator.run('rolling-upgrade', 'plan', '--to', release(2))).stdout;
    expect(await plan()).toMatch(/does not trust the signature.*accept its key.*dnf makecache/);
    await shellOn(host, 'dnf makecache', 'y\n');
    expect(await plan()).not.toMatch(/signature|does not answer/);
  });

  test('a run pauses before the node stops if no repository has the installed RPM', async ({ onTestFinished }) => {
    const index = (option: string) => shellOn(host, `createrepo_c ${option} /srv/rpms && dnf --refresh makecache`);
    await index(`--excludes '*-1.el9.*'`);
    onTestFinished(async () => {
      await operator.run('rolling-upgrade', 'abort', '--yes');
      await index('');
    });
    expect((await upgradeTo(3)).events.at(-1)).toMatchObject({
      reason: 'stage',
      message: expect.stringContaining(`${release(1)} of rabbitmq-server`),
      hint: expect.stringContaining('resume --accept'),
    });
    pausedIn(await operator.run('rolling-upgrade', 'resume', '--accept'), 'trial');
  });

  test('the trial finds a plugin that the new RPM lacks, and leaves the machine unchanged', async () => {
    const starts = await startsOn(host);
    const ran = await upgradeTo(3);
    pausedIn(ran, 'trial');
    expect(ran.events).toContainEqual(
      expect.objectContaining({
        check: 'trial',
        level: 'blocker',
        message: expect.stringContaining('rabbitmq_shovel'),
      }),
    );
    await operator.run('rolling-upgrade', 'abort', '--yes');
    expect([await installed(), await startsOn(host)]).toEqual([release(1), starts]);
    expect(await shellOn(host, `cat ${scriptletLog}`)).toBe('1');
    expect(await shellOn(host, 'ls /usr/lib/rabbitmq/lib/*/plugins')).toContain('rabbitmq_shovel');
  });

  test('a good RPM passes the trial, and is installed once the versionlock plugin is there', async () => {
    const starts = await startsOn(host);
    const ran = await upgradeTo(2);
    expect(ran.events).toContainEqual(expect.objectContaining({ check: 'trial', level: 'ok' }));
    expect(ran.events.at(-1)).toMatchObject({ outcome: 'paused', hint: expect.stringContaining('versionlock') });
    expect(await startsOn(host)).toBe(starts);

    await installVersionlock(host);
    expectDone(await operator.run('rolling-upgrade', 'resume', '--yes'));
    expect(await shellOn(host, 'dnf --quiet versionlock list')).toBe('');
    expect([await installed(), await startsOn(host)]).toEqual([release(2), starts + 1]);
    expect(await shellOn(host, `cat ${scriptletLog}`)).toBe('1\n2');
  });
});
