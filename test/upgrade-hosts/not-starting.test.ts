import { afterAll, beforeAll, expect, test } from 'vitest';
import { toolSays } from '../hosts/states.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { packagesOf, presentPackages, versionIn } from '../lab/packages.ts';
import { publish } from '../lab/repository.ts';
import { type SavedCluster, saveCluster } from '../lab/saved-cluster.ts';
import { withLab } from '../lab/with-lab.ts';
import { freshCluster, installedOn, type Versions } from './cluster-of-lab.ts';
import { withTraffic } from './traffic-through.ts';
import { toldBy, UpgradeOperator } from './upgrade-operator.ts';
import { expectServing } from './whole-cluster.ts';

/** 4.0.5 → 4.3.6 is an unsupported upgrade: the new broker changes the node's data, and then does not boot. */
withLab('trixie', 'a broker that does not start after its upgrade', (lab) => {
  let operator: UpgradeOperator;
  let versions: Versions;
  let later: string;
  let first: LabHost | undefined;
  let saved: SavedCluster | undefined;

  beforeAll(async () => {
    versions = await freshCluster(lab());
    saved = await saveCluster(lab());
    // Without Khepri, the first upgraded node would migrate the metadata of all nodes. No option overrides that
    // blocker.
    for (const host of lab().hosts.slice(0, 1))
      await toolSays(host, 'enable_feature_flag', '--experimental', 'khepri_db');
    const files = await packagesOf('trixie', 'forky');
    await publish(lab(), [...(await presentPackages('trixie')), ...files]);
    later = await versionIn(files.find((file) => /\/rabbitmq-server_/.test(file)) ?? '');
    operator = new UpgradeOperator(lab());
  });
  afterAll(async () => {
    operator?.leave();
    // Otherwise the packages of the later suite would stay installed.
    await saved?.layBack();
  });

  const allowed = [
    ...['--allow-unsupported-path', '--allow-unsupported-erlang', '--allow-flags-off', '--allow-deprecated-features'],
    ...['--allow-config-blockers', '--yes'],
  ];

  test('pauses at the first node, and the others keep serving', async () => {
    const ran = await withTraffic(lab(), false, () => operator.run('rolling-upgrade', '--to', later, ...allowed));
    expect(ran.events.at(-1)).toMatchObject({ event: 'ended', outcome: 'paused', reason: 'start' });
    expect(ran.code).toBe(75);
    expect(ran.events.some((event) => event.event === 'override' && event.override === 'unsupported-path')).toBe(true);
    const ended = ran.events.at(-1);
    first = lab().hosts.find(({ node }) => ended?.event === 'ended' && ended.node === node);
    const standings = ended?.event === 'ended' ? Object.values(ended.nodes).toSorted() : [];
    expect(standings).toEqual(['half-way', 'to-do', 'to-do']);
  });

  test('status shows the half-upgraded node and how to roll it back', async () => {
    const { stdout } = await operator.run('rolling-upgrade', 'status');
    const status = JSON.parse(stdout);
    const node = status.nodes.find(({ name }: { name: string }) => name === first?.node);
    expect(status).toMatchObject({ standing: 'paused', state: 'start', node: first?.node });
    expect(node).toMatchObject({ standing: 'half-way', installed: later, service: 'inactive' });
    expect(JSON.stringify(node.way_back)).toContain(`rabbitmq-server=${versions.present}`);
    expect(node.way_back.at(-1)).toEqual(['systemctl', 'start', 'rabbitmq-server.service']);
  });

  test('abort restores packages and data, and all nodes serve', async () => {
    const ran = await withTraffic(lab(), false, () => operator.run('rolling-upgrade', 'abort', '--yes'));
    expect(ran.code, toldBy(ran)).toBe(76);
    expect(ran.events.at(-1)).toMatchObject({ event: 'ended', outcome: 'aborted' });
    const wanted = `install ok installed ${versions.present}`;
    expect(await Promise.all(lab().hosts.map(installedOn))).toEqual([wanted, wanted, wanted]);
    const { stdout } = await operator.run('cluster_status');
    expect(JSON.parse(stdout).running_nodes.toSorted()).toEqual(lab().hosts.map(({ node }) => node));
    // A node that had lost its metadata would refuse the administrator's login.
    for (const host of lab().hosts) await expectServing(lab(), host);
    const kept = await first?.run(['sh', '-c', 'ls -d /var/lib/rabbitmq/rabbitctl-*']);
    // The data that the new version changed is kept for the operator.
    expect(kept?.stdout).toMatch(/^\S+\.before-1\n$/);
  });
});
