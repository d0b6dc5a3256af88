import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeAll, beforeEach, expect, test } from 'vitest';
import { runningMembers } from '../hosts/states.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { freshCluster, installedOn, putBack, startsOn, type Versions } from './cluster-of-lab.ts';
import { expectDone, pausedIn, runAndAct, runWithFault, touchesOf } from './run-with-fault.ts';
import { UpgradeOperator } from './upgrade-operator.ts';
import { expectServing, expectWhole, makeWhole, usualLimit } from './whole-cluster.ts';

/** Faults during a run. In most tests only the relevant nodes have the old package. */
withLab('trixie', 'faults in the middle of a run', (lab) => {
  let operator: UpgradeOperator;
  let versions: Versions;
  let hosts: { readonly one: LabHost; readonly two: LabHost; readonly three: LabHost };

  beforeAll(async () => {
    versions = await freshCluster(lab());
    const [one, two, three] = lab().hosts;
    if (!one || !two || !three) throw new Error('three hosts are needed');
    hosts = { one, two, three };
  });
  beforeEach(() => {
    operator = new UpgradeOperator(lab());
  });
  afterEach(async ({ task }) => {
    operator.leave();
    if (task.result?.state === 'fail') await makeWhole(lab());
  });

  /** Installs the present package on these hosts, and the higher revision on all others. */
  const behind = (...which: readonly LabHost[]) => {
    const names = new Set(which.map(({ name }) => name));
    return Promise.all(
      lab().hosts.map((host) => putBack(host, names.has(host.name) ? versions.present : versions.patch1)),
    );
  };
  const upgrade = (...more: readonly string[]) => ['rolling-upgrade', '--to', versions.patch1, '--yes', ...more];
  const restartOfTwo = () => ['rolling-restart', '--nodes', `${hosts.one.node},${hosts.two.node}`, '--yes'];

  test('a failed post-install pauses with the output of apt; other nodes serve, and abort rolls back', async () => {
    await behind(...lab().hosts);
    const ran = await operator.run('rolling-upgrade', '--to', versions.broken, '--yes');
    const ended = pausedIn(ran, 'install');
    expect(ended.hint).toContain('broken on purpose');
    expect(Object.values(ended.nodes).toSorted()).toEqual(['half-way', 'to-do', 'to-do']);
    for (const host of lab().hosts.filter(({ node }) => node !== ended.node)) await expectServing(lab(), host);

    const status = JSON.parse((await operator.run('rolling-upgrade', 'status')).stdout);
    expect(status).toMatchObject({ standing: 'paused', state: 'install', node: ended.node });
    const standings = status.nodes.map(({ name, standing }: { name: string; standing: string }) => [name, standing]);
    expect(Object.fromEntries(standings)).toEqual(ended.nodes);

    const aborted = await operator.run('rolling-upgrade', 'abort', '--yes');
    expect(aborted.code, aborted.stderr).toBe(76);
    const wanted = `install ok installed ${versions.present}`;
    expect(await Promise.all(lab().hosts.map(installedOn))).toEqual([wanted, wanted, wanted]);
    await expectWhole(lab());
  });

  test.runIf(runsTier('all'))('--canary 1 pauses after one node despite --yes, and resume continues', async () => {
    await behind(hosts.one, hosts.two);
    const two = `${hosts.one.node},${hosts.two.node}`;
    const ended = pausedIn(await operator.run(...upgrade('--nodes', two, '--canary', '1')), 'canary');
    expect(Object.values(ended.nodes).toSorted()).toEqual(['done', 'to-do']);
    expectDone(await operator.run('rolling-upgrade', 'resume', '--yes'));
    await expectWhole(lab());
  });

  test.runIf(runsTier('all'))('a failing hook leaves the node unchanged, and the run can be aborted', async () => {
    await behind(hosts.three);
    const before = await touchesOf(hosts.three);
    pausedIn(await operator.run(...upgrade('--hook-before', 'false')), 'hook-before', hosts.three);
    await expectServing(lab(), hosts.three);
    expect(await operator.run('rolling-upgrade', 'abort', '--yes')).toMatchObject({ code: 76 });
    expect(await touchesOf(hosts.three)).toEqual(before);
    await expectWhole(lab());
  });

  test.runIf(runsTier('all'))('installs and starts only once if SSH is cut during install', async () => {
    await behind(hosts.three);
    const before = await touchesOf(hosts.three);
    const moment = { event: 'state', state: 'install', host: hosts.three } as const;
    const ran = await runAndAct(operator, upgrade(), moment, async () => {
      await hosts.three.stopSsh();
      await sleep(3000);
      await hosts.three.startSsh();
    });
    if (ran.code === 75) expectDone(await operator.run('rolling-upgrade', 'resume', '--yes'));
    else expectDone(ran);
    expect(await touchesOf(hosts.three)).toEqual({
      starts: before.starts + 1,
      installs: before.installs + 1,
      installed: `install ok installed ${versions.patch1}`,
    });
    await expectWhole(lab());
  });

  test.runIf(runsTier('all'))('revives the drained node instead of stopping it if a second node dies', async () => {
    await behind(hosts.three);
    const before = await touchesOf(hosts.three);
    const moment = { event: 'state-done', state: 'drain', host: hosts.three } as const;
    const ran = await runWithFault(operator, upgrade(), moment, async () => {
      await hosts.two.killBroker();
      const gone = async () => !(await runningMembers(hosts.three)).includes(hosts.two.node);
      await until(`${hosts.three.name} to see that ${hosts.two.name} is down`, gone);
    });
    const ended = ran.events.at(-1);
    // The run may have asked for the members just before the kill. The guard of the stop then sees it.
    expect(ended).toMatchObject({
      outcome: 'paused',
      reason: expect.stringMatching(/^(verify-drain|stop)$/),
      message: expect.stringContaining(hosts.two.node),
      hint: expect.stringContaining('back in service'),
    });
    // A paused run keeps the package on hold, so the package status is not compared.
    const { starts, installs } = before;
    expect(await touchesOf(hosts.three)).toMatchObject({ starts, installs });
    await expectServing(lab(), hosts.three);

    await hosts.two.startBroker();
    expectDone(await operator.run('rolling-upgrade', 'resume', '--yes'));
    expect(await touchesOf(hosts.three)).toMatchObject({ starts: before.starts + 1, installs: before.installs + 1 });
    await expectWhole(lab());
  });

  test.runIf(runsTier('all'))('Ctrl-C during a stop exits with 130, and resume starts the node once', async () => {
    await behind(hosts.three);
    const before = await touchesOf(hosts.three);
    const moment = { event: 'state', state: 'stop', host: hosts.three } as const;
    const ran = await runAndAct(operator, upgrade(), moment, async (child) => child.kill('SIGINT'));
    expect(ran.code).toBe(130);
    expect(ran.events.at(-1)).toMatchObject({ event: 'ended', outcome: 'paused', reason: 'interrupted' });
    expectDone(await operator.run('rolling-upgrade', 'resume', '--yes'));
    expect(await touchesOf(hosts.three)).toMatchObject({ starts: before.starts + 1, installs: before.installs + 1 });
    await expectWhole(lab());
  });

  test.runIf(runsTier('all'))('waits for a disk alarm to clear before the next node', async () => {
    const limit = (value: string) => hosts.three.ctl('set_disk_free_limit', value);
    const argv = [...restartOfTwo(), '--state-timeout', 'gate=5'];
    const ran = await runWithFault(operator, argv, { event: 'node-done' }, () => limit('100000GB'));
    const ended = pausedIn(ran, 'gate');
    expect(ended.message).toContain(`disk alarm on ${hosts.three.node}`);
    expect(ran.events.some((event) => event.event === 'waiting' && event.reason.includes('disk alarm'))).toBe(true);
    expect(Object.values(ended.nodes).toSorted()).toEqual(['done', 'to-do']);

    await limit(usualLimit);
    expectDone(await operator.run('rolling-restart', 'resume', '--yes'));
    await expectWhole(lab());
  });

  test.runIf(runsTier('all'))('leaves the next node unchanged if its sshd is down', async () => {
    let next: LabHost | undefined;
    let starts = 0;
    const ran = await runWithFault(operator, restartOfTwo(), { event: 'node-done' }, async (node) => {
      next = node === hosts.one.node ? hosts.two : hosts.one;
      starts = await startsOn(next);
      await next.stopSsh();
    });
    const last = ran.events.at(-1);
    // The node's turn may have begun before its sshd stopped.
    const reason = last?.event === 'ended' && last.reason === 'drain' ? 'drain' : 'gate';
    const ended = pausedIn(ran, reason, next);
    expect(Object.values(ended.nodes).toSorted()).toEqual(['done', 'to-do']);
    if (next === undefined) throw new Error('no node was done');
    await expectServing(lab(), next);
    expect(await startsOn(next)).toBe(starts);

    await next.startSsh();
    expectDone(await operator.run('rolling-restart', 'resume', '--yes'));
    expect(await startsOn(next)).toBe(starts + 1);
    await expectWhole(lab());
  });
});
