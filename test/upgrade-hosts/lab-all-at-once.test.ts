import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { asAdministrator } from '../hosts/as-administrator.ts';
import { toolSays } from '../hosts/states.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { mirrorOnAllNodes } from '../traffic/mirror.ts';
import { expectCleanlyOn, firstHost, killInEach, resume, upgradeTo, withKeptMessages } from './all-at-once.ts';
import { freshCluster, installsOn, startsOn, type Versions } from './cluster-of-lab.ts';
import { expectDone } from './run-with-fault.ts';
import { withTraffic } from './traffic-through.ts';
import { hurryTrials } from './trial-node.ts';
import { toldBy, UpgradeOperator } from './upgrade-operator.ts';
import { expectWhole } from './whole-cluster.ts';

withOwnLab({ suite: 'bookworm', hosts: 3, prefix: 'fb' }, 'a full stop with a RAM node', (lab) => {
  let operator: UpgradeOperator;
  let versions: Versions;
  const ask = (method: string, path: string, body?: unknown) =>
    asAdministrator(lab(), firstHost(lab()))(method, path, body);
  beforeAll(async () => {
    versions = await freshCluster(lab());
    operator = new UpgradeOperator(lab());
    // This node leads the queues, so only its type makes it stop first.
    for (const step of [
      ['stop_app'],
      ['change_cluster_node_type', 'ram'],
      ['start_app'],
      ['enable_feature_flag', 'all'],
    ]) {
      await toolSays(firstHost(lab()), ...step);
    }
    await mirrorOnAllNodes(firstHost(lab()), 'kept.mirrored');
    await hurryTrials(lab().hosts);
  });
  afterAll(() => operator?.leave());

  test('--drain-queues admits publishers again after a time limit, Ctrl-C and abort', async () => {
    const argv = [...upgradeTo(versions.patch1), '--drain-queues', '--state-timeout', 'await-empty=1'];
    const isBlocked = async () =>
      (await toolSays(firstHost(lab()), 'eval', 'rabbit_alarm:get_alarms().')).includes('disk');
    await operator.awaitUnblocked(...argv, 'plan');
    await killInEach(operator, argv, ['stage']);
    await withKeptMessages(lab(), ['classic'], async () => {
      const paused = await operator.run(...resume);
      expect(paused.events.at(-1), toldBy(paused)).toMatchObject({
        reason: 'await-empty',
        message: expect.stringContaining('kept.classic (200)'),
      });
      expect(await isBlocked()).toBe(false);
      const interrupted = await operator.start(resume, (event, child) => {
        if (event.event === 'state' && event.state === 'await-empty') child.kill('SIGINT');
      }).ended;
      expect([interrupted.code, await isBlocked()], toldBy(interrupted)).toEqual([130, false]);
      await killInEach(operator, resume, ['await-empty']);
      expect(await isBlocked()).toBe(true);
      const aborted = await operator.run('rolling-upgrade', 'abort', '--yes');
      expect([aborted.code, await isBlocked()], toldBy(aborted)).toEqual([76, false]);
      expect(await operator.run(...argv, 'plan')).toMatchObject({
        code: 69,
        stdout: expect.stringContaining('no consumer'),
      });
    });
  });

  test('killed in every state, it repeats nothing and keeps all confirmed messages', async () => {
    const counts = () => Promise.all(lab().hosts.flatMap((host) => [startsOn(host), installsOn(host)]));
    const before = await counts();
    const argv = [
      ...[...upgradeTo(versions.patch1), '--drain-queues', '--allow-queued-messages'],
      ...[
        '--hook-before',
        'true',
        '--hook-after',
        'true',
        '--cold-backup',
        '--backup-dir',
        join(operator.home, 'cold'),
      ],
    ];
    const { node: ram } = firstHost(lab());
    operator.withTrial = true;
    await withKeptMessages(lab(), ['classic', 'mirrored', 'quorum', 'stream'], () =>
      withTraffic(
        lab(),
        true,
        async () => {
          await operator.awaitUnblocked(...argv, 'plan');
          const events = await killInEach(operator, argv, [
            ...([
              'stage',
              'trial',
              'export',
              'gate',
              'hook-before',
              'block-publish',
              'await-empty',
              'remember',
            ] as const),
            ...([
              'stop',
              'prove-down',
              'backup',
              'install',
              'start',
              'await-boot',
              'await-rejoin',
              'await-catchup',
            ] as const),
            ...(['hook-after', 'flags', 'rebalance', 'verify', 'release'] as const),
          ]);
          expectDone(await operator.run(...resume));
          const nodesIn = (state: string) => [
            ...new Set(
              events.flatMap((event) => (event.event === 'state' && event.state === state ? [event.node] : [])),
            ),
          ];
          expect(nodesIn('stop')[0]).toBe(ram);
          expect(nodesIn('start')).toEqual(nodesIn('stop').toReversed());
        },
        // A full stop is an outage by design.
        Number.POSITIVE_INFINITY,
      ),
    );
    expect(await counts()).toEqual(before.map((count) => count + 1));
    expect(await ask('GET', `nodes/${ram}?columns=type`)).toEqual({ type: 'ram' });
    await Promise.all([expectWhole(lab()), expectCleanlyOn(lab(), versions.patch1)]);
  });
});
