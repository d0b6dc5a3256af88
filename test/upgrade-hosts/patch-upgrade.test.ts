import { afterAll, beforeAll, expect, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { declareAndPublish } from '../traffic/declare-again.ts';
import { startTraffic } from '../traffic/traffic.ts';
import { freshCluster, installedOn, startsOn, type Versions } from './cluster-of-lab.ts';
import { printShare } from './own-share.ts';
import { withTraffic } from './traffic-through.ts';
import { hurryTrials } from './trial-node.ts';
import { UpgradeOperator } from './upgrade-operator.ts';

withLab('trixie', 'a rolling upgrade within a series', (lab) => {
  let operator: UpgradeOperator;
  let versions: Versions;

  beforeAll(async () => {
    versions = await freshCluster(lab());
    // HTTP cannot export the definitions of a cluster with such a name.
    if (runsTier('all')) await lab().hosts[0]?.ctl('set_cluster_name', 'Köln');
    operator = new UpgradeOperator(lab());
    operator.withTrial = runsTier('ci');
  });
  beforeAll(() => hurryTrials(lab().hosts));
  // `npm run bench:upgrade` runs this tier. A stream's replica returns later than those of quorum queues.
  beforeAll(async () => {
    if (!runsTier('all')) return;
    const { hosts, username, password } = lab();
    const host = hosts[0] as LabHost;
    await declareAndPublish({ address: host.address, username, password }, 'traffic.stream', 'stream');
    await operator.awaitUnblocked('rolling-restart', 'plan');
    return () => host.ctl('delete_queue', 'traffic.stream');
  });
  afterAll(() => operator?.leave());

  test('plan touches nothing and says what would be done', async () => {
    const before = await Promise.all(lab().hosts.map(installedOn));
    const { code, stdout } = await operator.run('rolling-upgrade', 'plan', '--to', versions.patch1);
    expect({ code, stdout }).toMatchObject({ code: 0 });
    const plan = JSON.parse(stdout);
    expect(plan).toMatchObject({ version: 1, blocked: false });
    expect(plan.nodes.map(({ candidate }: { candidate: string }) => candidate)).toEqual(Array(3).fill(versions.patch1));
    expect(await Promise.all(lab().hosts.map(installedOn))).toEqual(before);
  });

  test('loses no confirmed message, and starts every broker once', async () => {
    const starts = await Promise.all(lab().hosts.map(startsOn));
    const { code, stderr, events } = await withTraffic(lab(), false, () =>
      operator.run('rolling-upgrade', '--to', versions.patch1, '--yes'),
    );
    expect({ code, stderr }).toMatchObject({ code: 0 });
    expect(events.at(-1)).toMatchObject({ event: 'ended', outcome: 'done' });
    expect(events.at(-1)).not.toHaveProperty('applicationWarnings');
    const states = events.flatMap((event) => (event.event === 'state' ? [event.state] : []));
    if (operator.withTrial) expect(states.slice(0, 3)).toEqual(['stage', 'trial', 'export']);
    const tried = events.filter((event) => event.event === 'verdict' && event.check === 'trial');
    if (operator.withTrial) expect(tried).toMatchObject(Array(3).fill({ level: 'ok' }));
    printShare('4.0.5 upgrade', events);
    const wanted = `install ok installed ${versions.patch1}`;
    expect(await Promise.all(lab().hosts.map(installedOn))).toEqual([wanted, wanted, wanted]);
    const now = await Promise.all(lab().hosts.map(startsOn));
    expect(now.map((count, index) => count - (starts[index] ?? 0))).toEqual([1, 1, 1]);
    const held = await Promise.all(lab().hosts.map((host) => host.run(['apt-mark', 'showhold'])));
    expect(held.map(({ stdout }) => stdout)).toEqual(['', '', '']);
  });

  test('a second run has nothing to do', async () => {
    const { code, events } = await operator.run(
      ...['rolling-upgrade', '--to', versions.patch1, '--yes', '--detailed-exit-codes'],
    );
    expect(events.at(-1)).toMatchObject({ outcome: 'nothing-to-do' });
    expect(code).toBe(2);
  });

  test.runIf(runsTier('all'))(
    'a rolling restart loses no confirmed message, even with a non-ASCII cluster name',
    async () => {
      const starts = await Promise.all(lab().hosts.map(startsOn));
      const { code, events } = await withTraffic(lab(), false, () => operator.run('rolling-restart', '--yes'));
      printShare('4.0.5 restart', events);
      expect(events.at(-1)).toMatchObject({ event: 'ended', outcome: 'done' });
      expect(code).toBe(0);
      const now = await Promise.all(lab().hosts.map(startsOn));
      expect(now.map((count, index) => count - (starts[index] ?? 0))).toEqual([1, 1, 1]);
    },
  );

  test.runIf(runsTier('all'))('a rolling restart works with custom commands', async () => {
    const starts = await Promise.all(lab().hosts.map(startsOn));
    const { code, stderr, events } = await operator.run(
      ...[
        'rolling-restart',
        '--nodes',
        lab().hosts[0]?.node ?? '',
        '--yes',
        '--stop-command',
        'sudo systemctl stop rabbitmq-server',
      ],
      ...['--start-command', 'sudo systemctl start rabbitmq-server'],
      ...['--version-command', 'dpkg-query -W -f ${Version} rabbitmq-server'],
    );
    expect({ code, stderr, last: events.at(-1) }).toMatchObject({ code: 0, last: { outcome: 'done' } });
    const now = await Promise.all(lab().hosts.map(startsOn));
    expect(now.map((count, index) => count - (starts[index] ?? 0))).toEqual([1, 0, 0]);
  });

  test('after one more restart, clients reconnect and declare their queue again', async () => {
    const { hosts, username, password } = lab();
    const host = hosts[0] as LabHost;
    const queues = [{ name: 'traffic.quorum', arguments: { 'x-queue-type': 'quorum' } }];
    const options = { addresses: [host.address], username, password, queues };
    expect(await host.run(['systemctl', 'restart', 'rabbitmq-server'])).toMatchObject({ code: 0 });
    const [report] = await (await startTraffic(options)).stop();
    expect(report?.missing).toEqual([]);
    expect(report?.consumed).toBeGreaterThan(0);
  });

  test('history lists all runs', async () => {
    const { stdout } = await operator.run('rolling-upgrade', 'history');
    const runs = JSON.parse(stdout) as readonly { readonly kind: string; readonly outcome: string }[];
    expect(runs.map(({ kind, outcome }) => `${kind} ${outcome}`)).toEqual([
      'upgrade done',
      ...(runsTier('all') ? ['restart done', 'restart done'] : []),
    ]);
  });
});
