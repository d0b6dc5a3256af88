import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import type { RunEvent } from '../../src/runs/records/event.ts';
import { asAdministrator } from '../hosts/as-administrator.ts';
import { runningMembers, toolSays } from '../hosts/states.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { forkyVersion, packagesOf, patchedPackages, presentPackages } from '../lab/packages.ts';
import { bringRepositoryBack, publish, takeRepositoryDown } from '../lab/repository.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { freshCluster, putBack, type Versions } from './cluster-of-lab.ts';
import { stateOf } from './host-state.ts';
import { pausedIn, runAndAct } from './run-with-fault.ts';
import { type Ran, UpgradeOperator } from './upgrade-operator.ts';
import { expectWhole, makeWhole } from './whole-cluster.ts';

/** A refused run must leave the hosts and the cluster unchanged. */
withLab('trixie', 'a run that is refused', (lab) => {
  let versions: Versions;
  let hosts: { readonly one: LabHost; readonly two: LabHost; readonly three: LabHost };
  let undo: (() => Promise<unknown>)[] = [];

  beforeAll(async () => {
    versions = await freshCluster(lab());
    const [one, two, three] = lab().hosts;
    if (!one || !two || !three) throw new Error('three hosts are needed');
    hosts = { one, two, three };
  });
  afterEach(async ({ task }) => {
    for (const step of undo.toReversed()) await step();
    undo = [];
    if (task.result?.state === 'fail') await makeWhole(lab());
    await expectWhole(lab());
  });
  afterAll(() => publishAll());

  const publishAll = async (...more: readonly string[]) =>
    publish(lab(), [...(await presentPackages(lab().suite)), ...(await patchedPackages(lab().suite)), ...more]);
  const tryUpgrade = async (target: string, user?: string) => {
    const operator = new UpgradeOperator(lab(), user);
    undo.push(async () => operator.leave());
    return operator.run('rolling-upgrade', '--to', target, '--yes');
  };
  /** Runs an upgrade, expects it to change nothing, and returns its blockers. */
  const refused = async (target = versions.patch1, user?: string): Promise<readonly Blocker[]> => {
    const before = await stateOf(lab());
    const ran = await tryUpgrade(target, user);
    expect(await stateOf(lab())).toEqual(before);
    return blockersOf(ran);
  };

  test('4.0 → 4.3: names the supported path and the override', async () => {
    undo.push(() => publishAll());
    await publishAll(...(await packagesOf('trixie', 'forky')));
    const [blocker] = fromCheck('path', await refused(await forkyVersion()));
    expect(blocker?.message).toContain('4.0 → 4.2 → 4.3');
    expect(blocker?.override).toBe('unsupported-path');
  });

  test('a downgrade, which no option allows', async () => {
    const [lower] = fromCheck('path', await refused('4.0.4'));
    expect(lower).toMatchObject({ message: expect.stringContaining('4.0.5 → 4.0.4 is a downgrade') });
    expect(lower).not.toHaveProperty('override');
  });

  test('a lower revision of the same version is a downgrade, too', async () => {
    undo.push(() => putBack(hosts.three, versions.present));
    await putBack(hosts.three, versions.patch1);
    const found = await refused(versions.present);
    expect(found.map(({ message }) => message).join('\n')).toContain('downgrade');
    expect(found.filter(({ override }) => override !== undefined)).toEqual([]);
  });

  test('a memory alarm', async () => {
    const watermark = (value: string) => toolSays(hosts.two, 'set_vm_memory_high_watermark', value);
    undo.push(() => watermark('0.6'));
    await watermark('0.00001');
    const [blocker] = fromCheck('alarms', await refused());
    expect(blocker?.message).toContain(`${hosts.two.node} has a memory alarm`);
  });

  test('a node that is down', async () => {
    undo.push(() => hosts.three.startBroker());
    await hosts.three.stopBroker();
    expect(fromCheck('membership', await refused())).toMatchObject([
      { node: hosts.three.node, message: expect.stringContaining('is down') },
    ]);
  });

  test('a quorum queue with one replica: names the queue and the override', async () => {
    undo.push(() => deleteQueue('lonely'));
    await declareQueue('lonely', { 'x-quorum-initial-group-size': 1 });
    expect(fromCheck('quorum', await refused())).toMatchObject([
      { lasting: 'structural', message: expect.stringContaining('lonely'), override: 'unavailable-queues' },
    ]);
  });

  test('a quorum queue with a stopped replica: names the queue and its node, and has no override', async () => {
    undo.push(() => deleteQueue('wounded'));
    await declareQueue('wounded', {});
    await toolSays(hosts.three, 'eval', `ra:stop_server(quorum_queues, {'%2F_wounded', node()}).`);
    const found = fromCheck('quorum', await refused());
    expect(found).toMatchObject([{ node: hosts.three.node, message: expect.stringContaining('wounded') }]);
    expect(JSON.stringify(found)).toContain(`repair-node ${hosts.three.node}`);
    expect(found[0]).not.toHaveProperty('override');
  });

  test('a version that the repository does not have', async () => {
    const found = fromCheck('packages', await refused('4.0.9'));
    expect(found.map(({ node }) => node).toSorted()).toEqual(lab().hosts.map(({ node }) => node));
    expect(found[0]?.message).toContain('4.0.9');
  });

  test('a repository that is down after its lists were read: pauses before the first node, and nothing is left', async () => {
    // Packages cached by an earlier run would need no repository.
    await Promise.all(lab().hosts.map((host) => host.run(['apt-get', 'clean'])));
    const before = await stateOf(lab());
    const operator = new UpgradeOperator(lab());
    undo.push(async () => operator.leave());
    undo.push(async () => bringRepositoryBack(lab()));
    takeRepositoryDown(lab());
    const ended = pausedIn(await operator.run('rolling-upgrade', '--to', versions.patch1, '--yes'), 'stage');
    expect(Object.values(ended.nodes)).toEqual(['to-do', 'to-do', 'to-do']);
    expect((await stateOf(lab())).hosts).toEqual(before.hosts);
    expect(await operator.run('rolling-upgrade', 'abort', '--yes')).toMatchObject({ code: 76 });
    expect(await stateOf(lab())).toEqual(before);
  });

  test.each(['nosudo', 'pwsudo'])('a login that cannot become root: %s', async (user) => {
    const found = fromCheck('reach', await refused(versions.patch1, user));
    expect(found.map(({ node }) => node).toSorted()).toEqual(lab().hosts.map(({ node }) => node));
    expect(found[0]?.message).toContain('sudo');
  });

  test('a disk too small for the packages: names the node, and the option', async () => {
    undo.push(() => hosts.two.run(['umount', '/var/cache/apt/archives']));
    await hosts.two.run(['mount', '-t', 'tmpfs', '-o', 'size=50m', 'tmpfs', '/var/cache/apt/archives']);
    expect(fromCheck('disk', await refused())).toMatchObject([
      { node: hosts.two.node, message: expect.stringMatching(/\b5[12] MB are free/), override: 'small-disk' },
    ]);
  });

  test('a run of another user: names its owner', async () => {
    const other = new UpgradeOperator(lab());
    undo.push(async () => other.leave());
    undo.push(() => other.run('rolling-upgrade', 'abort', '--yes'));
    const argv = ['rolling-upgrade', '--to', versions.patch1, '--yes', '--hook-before', 'sleep 60'];
    await runAndAct(other, argv, { event: 'state', state: 'hook-before' }, async (child) => {
      const { hosts: before } = await stateOf(lab());
      const { code, stderr } = await tryUpgrade(versions.patch1);
      const { hosts: after } = await stateOf(lab());
      child.kill('SIGKILL');
      expect({ code, stderr }).toEqual({ code: 75, stderr: expect.stringContaining(`process ${child.pid}`) });
      expect(after).toEqual(before);
    });
  });

  test('a partition: names the separated nodes', async () => {
    const { one, two, three } = hosts;
    undo.push(() => three.startBroker());
    undo.push(() => three.stopBroker());
    undo.push(() => lab().heal());
    await three.partitionFrom([one, two]);
    // Without this, the nodes notice the partition only after net_ticktime.
    await toolSays(three, 'eval', `[erlang:disconnect_node(N) || N <- nodes()].`);
    for (const host of [one, two]) await toolSays(host, 'eval', `erlang:disconnect_node('${three.node}').`);
    await until('both sides to be alone', async () => {
      const seen = await Promise.all([one, two, three].map(runningMembers));
      return seen.map(({ length }) => length).join() === '2,2,1';
    });
    await lab().heal();
    await until('the partition to be seen', async () => {
      const { partitions } = JSON.parse(await toolSays(one, 'cluster_status', '--formatter', 'json'));
      return JSON.stringify(partitions).includes(three.node);
    });
    const found = fromCheck('membership', await refused()).map(({ node, message }) => `${node} ${message}`);
    expect(found.join('\n')).toContain(`${one.node} does not see ${three.node}: the cluster is partitioned`);
  });

  test('stable feature flags that are off: names them, and the option', async () => {
    const { one } = hosts;
    undo.push(() => toolSays(one, 'enable_feature_flag', 'all'));
    await Promise.all(lab().hosts.map((host) => host.run(['sh', '-c', withoutFlags])));
    await lab().reset();
    await lab().formCluster();
    await Promise.all(lab().hosts.map((host) => host.run(['sh', '-c', withFlags])));
    const [blocker] = fromCheck('flags', await refused());
    expect(blocker?.message).toMatch(/stable feature flags are off: .*enable_feature_flag/s);
    expect(blocker?.override).toBe('flags-off');
  });

  const declareQueue = (name: string, more: object) =>
    ask('PUT', name, { durable: true, arguments: { 'x-queue-type': 'quorum', ...more } });
  const deleteQueue = (name: string) => ask('DELETE', name);
  const ask = (method: string, name: string, body?: object) =>
    asAdministrator(lab(), hosts.one)(method, `queues/%2F/${name}`, body);
});

type Blocker = Extract<RunEvent, { event: 'verdict' }>;

/** Expects a blocked run and returns its blockers. */
function blockersOf({ code, stderr, events }: Ran): readonly Blocker[] {
  expect({ code, stderr }).toMatchObject({ code: 69 });
  expect(events.at(-1)).toMatchObject({ event: 'ended', outcome: 'blocked' });
  return events.filter((event): event is Blocker => event.event === 'verdict' && event.level === 'blocker');
}

/** Returns the blockers of one check, and expects at least one. */
function fromCheck(check: string, blockers: readonly Blocker[]): readonly Blocker[] {
  expect(blockers.map((blocker) => blocker.check)).toContain(check);
  return blockers.filter((blocker) => blocker.check === check);
}

/** Enables only the required feature flags, as on a node that was upgraded from an earlier version. */
const withoutFlags = `
mkdir -p /run/systemd/system/rabbitmq-server.service.d
echo '[Service]\nEnvironment=RABBITMQ_FEATURE_FLAGS=' > /run/systemd/system/rabbitmq-server.service.d/flags.conf
systemctl daemon-reload
`;
const withFlags = 'rm -r /run/systemd/system/rabbitmq-server.service.d && systemctl daemon-reload';
