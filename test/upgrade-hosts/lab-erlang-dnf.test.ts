import { afterAll, beforeAll, expect, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { installVersionlock, scriptletLog, switchErlangToDnf, switchToDnf } from '../lab/rpm-host.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { abortUpgrade, expectRunning, planOf, startingOnlyOn, trialOn } from './erlang-hosts.ts';
import { expectDone, pausedIn } from './run-with-fault.ts';
import { hurryTrials, shellOn } from './trial-node.ts';
import { UpgradeOperator } from './upgrade-operator.ts';

// The tests build on each other. RabbitMQ 4.1 starts on Erlang 26.0, but supports only 26.2 and 27.
withOwnLab({ suite: '4.1', hosts: 1, prefix: 'erd' }, 'Erlang with dnf', (lab) => {
  let host: LabHost;
  let operator: UpgradeOperator;
  const upgrade = (...options: string[]) => operator.run('rolling-upgrade', ...options, '--yes');
  const installed = () => shellOn(host, `rpm -q --queryformat '%{VERSION}-%{RELEASE} ' rabbitmq-server erlang`);
  const locks = () => shellOn(host, 'dnf --quiet versionlock list');

  beforeAll(async () => {
    [host] = lab().hosts as [LabHost];
    operator = new UpgradeOperator(lab());
    operator.withTrial = true;
    await switchToDnf(lab());
    await installVersionlock(host);
    await switchErlangToDnf(lab(), ['26.0.2', '26.2.5', '27.3.4']);
    await shellOn(host, 'dnf versionlock add erlang');
    await hurryTrials([host]);
  });
  afterAll(() => operator?.leave());

  test('abort restores RabbitMQ, Erlang and its version lock', async () => {
    await startingOnlyOn([host], '26.0.2', async () => {
      // With its only node down, a cluster has a readable lock only in this kind of run.
      pausedIn(await upgrade('--to', '4.1.3-2.el9', '--erlang', '27', '--all-at-once', '--skip-trial'), 'start');
      expect(await installed()).toBe('4.1.3-2.el9 27.3.4-1.el9');
      await abortUpgrade(operator);
    });
    expect([await installed(), await locks()]).toEqual(['4.1.3-1.el9 26.0.2-1.el9', 'erlang-0:26.0.2-1.el9.*']);
  });

  test('an upgrade replaces an unsupported Erlang with the nearest supported one, in one transaction', async () => {
    expectDone(await upgrade('--to', '4.1.3-2.el9', '--skip-trial'));
    await expectRunning([host], '4.1.3', '26.2.5');
    expect(await shellOn(host, 'dnf history info last')).toMatch(/Upgrade +erlang-26.2.5.*Upgrade +rabbitmq-server/s);
    expect(await locks()).toBe('erlang-0:26.2.5-1.el9.*');
  });

  test('a missing version is blocked with the available ones', async () => {
    const { said } = await planOf(operator, 'rolling-upgrade', '--erlang', '28');
    expect(said('blocker')).toContain('27.3.4-1.el9, 26.2.5-1.el9, 26.0.2-1.el9');
  });

  test('--erlang alone is tried first, and works if no repository has the installed RabbitMQ', async () => {
    await shellOn(
      host,
      'rm /srv/rpms/noarch/rabbitmq-server-*-2.el9*; createrepo_c /srv/rpms; dnf makecache --refresh',
    );
    const scriptlets = await shellOn(host, `cat ${scriptletLog}`);
    const ran = await upgrade('--erlang', '27');
    expectDone(ran);
    expect(ran.events).toContainEqual(trialOn('27'));
    await expectRunning([host], '4.1.3', '27.3.4');
    expect(await shellOn(host, `cat ${scriptletLog}`)).toBe(scriptlets);
    expect((await upgrade('--erlang', '27')).events.at(-1)).toMatchObject({ outcome: 'nothing-to-do' });
  });
});
