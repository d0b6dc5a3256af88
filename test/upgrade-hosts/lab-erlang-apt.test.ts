import { afterAll, beforeAll, expect, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { erlangPackages, repackedPackages } from '../lab/repacked.ts';
import { bringRepositoryBack, publish, takeRepositoryDown } from '../lab/repository.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { fillBacklog } from './backlog.ts';
import { abortUpgrade, expectRunning, planOf, startingOnlyOn, trialOn } from './erlang-hosts.ts';
import { expectDone, pausedIn, runAndAct } from './run-with-fault.ts';
import { hurryTrials, shellOn } from './trial-node.ts';
import { UpgradeOperator } from './upgrade-operator.ts';

// The tests build on each other. Like Team RabbitMQ's, the repository offers several releases of Erlang at once.
withOwnLab({ suite: '3.12', hosts: 2, prefix: 'era', bare: true }, 'Erlang with apt', (lab) => {
  let operator: UpgradeOperator;
  let host: LabHost;
  const names = () => lab().hosts.map(({ name }) => name);
  const plan = (...options: string[]) => planOf(operator, 'rolling-upgrade', ...options);
  const upgrade = (...options: string[]) => operator.run('rolling-upgrade', ...options, '--skip-trial', '--yes');

  beforeAll(async () => {
    [host] = lab().hosts as [LabHost];
    operator = new UpgradeOperator(lab());
    operator.withTrial = true;
    const files = await Promise.all([
      ...['3.12', '3.13', '4.2'].map((suite) => repackedPackages(suite)),
      ...['25.3.2.21', '27.2.4'].map((version) => erlangPackages(version)),
    ]);
    await publish(lab(), files.flat());
    await hurryTrials(lab().hosts);
  });
  afterAll(() => operator?.leave());

  test('--install picks an Erlang that the package accepts, although apt prefers a newer one', async () => {
    const { nodes, said } = await planOf(
      operator,
      'create-cluster',
      ...names(),
      '--install',
      '--install-version',
      '3.13.7',
    );
    expect(said('blocker')).toBe('');
    expect(nodes[1]?.packages.map(({ version }) => version)).toEqual(['3.13.7-1', ...Array(14).fill('1:26.2.5-1')]);
  });

  test('--install installs the Erlang of --erlang', async () => {
    const options = ['--install', '--install-version', '3.12.13', '--erlang', '25', '--yes'];
    expectDone(await operator.run('create-cluster', ...names(), ...options));
    await expectRunning(lab().hosts, '3.12.13', '25.3.2.21');
  });

  test('an upgrade picks Erlang, tries it, keeps the marks of its packages, and resumes after a kill', async () => {
    await shellOn(host, 'apt-mark hold erlang-base; apt-mark auto erlang-ssl');
    const argv = ['rolling-upgrade', '--to', '3.13.7', '--yes'];
    const expectBacklog = await fillBacklog(lab(), host, ['classic']);
    const killed = await runAndAct(operator, argv, { event: 'packages' }, async (child) => child.kill('SIGKILL'));
    expect(killed.events).toContainEqual(trialOn('26'));
    expectDone(await operator.run('rolling-upgrade', 'resume', '--yes'));
    await expectRunning(lab().hosts, '3.13.7', '26.2.5');
    await expectBacklog();
    expect(await shellOn(host, 'apt-mark showhold erlang-base; apt-mark showauto erlang-ssl')).toBe(
      'erlang-base\nerlang-ssl',
    );
  });

  test.each([
    ['27', 'cannot install rabbitmq-server 3.13.7-1 with Erlang 27.3.4'],
    ['25', 'cannot downgrade Erlang'],
    ['26.1', 'Erlang 26.1 is not available'],
  ])('--erlang %s is blocked on 3.13.7', async (erlang, message) => {
    expect((await plan('--erlang', erlang)).said('blocker')).toContain(message);
  });

  test('a supported Erlang stays', async () => {
    const { nodes } = await plan('--to', '4.2.5');
    expect(nodes[0]?.changes.map(({ name }) => name)).toEqual(['rabbitmq-server']);
  });

  test('--all-at-once installs both despite pins, and the plan warns of those that apt would follow', async () => {
    const options = ['--to', '4.2.5', '--erlang', '27.2', '--all-at-once'];
    const pin = (priority: number) =>
      shellOn(
        host,
        'cat >/etc/apt/preferences.d/rabbitmq',
        `Package: erlang*\nPin: version 1:26.*\nPin-Priority: ${priority}\n\nPackage: rabbitmq-server\nPin: version 3.13.7-1\nPin-Priority: ${priority}\n`,
      );
    const systemUpgrade = () => shellOn(host, 'apt-get --simulate --ignore-hold upgrade');
    await pin(999);
    expect((await plan(...options)).said('warning')).not.toContain('apt pin');
    await pin(1000);
    expect((await plan(...options)).said('warning')).toMatch(
      /apt pin .* rabbitmq-server 3.13.7-1.* erlang-base 1:26.2.5-1/,
    );
    expectDone(await upgrade(...options));
    await expectRunning(lab().hosts, '4.2.5', '27.2.4');
    expect(await systemUpgrade()).toContain('DOWNGRADED');
    await pin(999);
    expect(await systemUpgrade()).not.toContain('DOWNGRADED');
  });

  test.each([[[]], [['--all-at-once']]])('abort restores an Erlang without a repository: %j', async (options) => {
    await startingOnlyOn(lab().hosts, '27.2.4', async () => {
      pausedIn(await upgrade('--erlang', '27', ...options), 'start');
      takeRepositoryDown(lab());
      await abortUpgrade(operator).finally(() => bringRepositoryBack(lab()));
    });
    await expectRunning(lab().hosts, '4.2.5', '27.2.4');
  });

  test('--erlang alone upgrades only Erlang, and only once', async () => {
    const ran = await upgrade('--erlang', '27');
    expectDone(ran);
    expect(ran.events).toContainEqual(expect.objectContaining({ event: 'started', erlang: '27' }));
    await expectRunning(lab().hosts, '4.2.5', '27.3.4');
    expect((await upgrade('--erlang', '27')).events.at(-1)).toMatchObject({ outcome: 'nothing-to-do' });
  });

  test('a broker that is older than its Erlang package still needs its turn', async () => {
    await shellOn(host, 'apt-get --yes --allow-change-held-packages reinstall erlang-base=1:27.3.4-1');
    const { nodes } = await plan('--erlang', '27');
    expect(nodes).toMatchObject([{ standing: 'done' }, { name: host.node, standing: 'half-way' }]);
  });
});
