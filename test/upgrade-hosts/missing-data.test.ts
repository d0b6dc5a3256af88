// The tests build on each other: two members and a spare node, which joins for the destructive steps.

import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { StoredVerdict } from '../../src/checks/preflight/verdict.ts';
import { shardName } from '../../src/queues/shards.ts';
import { asAdministrator } from '../hosts/as-administrator.ts';
import { Operator } from '../hosts/operator.ts';
import { declareOnlyOn, disableStatistics, fill, messagesOf, verdictsIn } from '../hosts/plan-data.ts';
import { ensureAlone, ensureCluster, members, toolSays } from '../hosts/states.ts';
import { lastHosts } from '../hosts/two-hosts.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { firstHost, killInEach, resume, upgradeTo } from './all-at-once.ts';
import { publishVersions } from './cluster-of-lab.ts';
import { expectDone } from './run-with-fault.ts';
import { toldBy, UpgradeOperator } from './upgrade-operator.ts';

withLab('trixie', 'operations with missing or old data', (lab) => {
  let spare: LabHost;
  let first: LabHost;
  let second: LabHost;
  let operator: Operator;
  let runner: UpgradeOperator;
  let target: string;
  const ask: ReturnType<typeof asAdministrator> = (...request) => asAdministrator(lab(), first)(...request);
  const succeed = async (...argv: readonly string[]) => {
    const { code, stdout, stderr } = await operator.run(...argv);
    expect(code, stdout + stderr).toBe(0);
  };

  beforeAll(async () => {
    [spare, first, second] = [firstHost(lab()), ...lastHosts(lab())];
    target = (await publishVersions(lab())).patch1;
    await ensureAlone(spare);
    await ensureCluster(first, second);
    operator = new Operator(lab(), { hosts: [first, second, spare] });
    runner = new UpgradeOperator({ ...lab(), hosts: [first, second, spare] });
    await Promise.all(
      lab().hosts.map(({ node }) => succeed('-n', node, 'plugins', 'enable', 'rabbitmq_consistent_hash_exchange')),
    );
    await declareOnlyOn(lab(), second, 'full', 'classic');
    await succeed('declare-sharded-queue', 'jobs', '--shards', '2', '--yes');
    for (const queue of ['full', shard]) await fill(lab(), first, queue, 7);
    await succeed('backup', join(operator.home, 'backup'));
  });
  afterAll(async () => {
    operator?.leave();
    runner?.leave();
    await lab().reset();
  });

  const shard = shardName('jobs', 1);
  const upgrade = () => ['rolling-upgrade', 'plan', '--to', target, '--skip-trial'];
  const plans = {
    'rolling-upgrade': upgrade,
    'all-at-once': () => [...upgrade(), '--all-at-once', '--drain-queues'],
    'rolling-restart': () => ['rolling-restart', 'plan'],
    'restart-node': () => ['restart-node', 'plan', second.node],
    'drain-node': () => ['drain-node', 'plan', first.node],
    'add-node': () => ['add-node', 'plan', spare.node],
    'remove-node': () => ['remove-node', 'plan', second.node],
    'replace-node': () => ['replace-node', 'plan', second.node, spare.node],
    'create-cluster': () => ['create-cluster', 'plan', first.node, second.node, spare.node],
    'stop-cluster': () => ['stop-cluster', 'plan'],
    'start-cluster': () => ['start-cluster', 'plan'],
    backup: () => ['backup', 'plan', join(operator.home, 'new')],
    'cold backup': () => ['backup', 'plan', join(operator.home, 'new'), '--cold'],
    restore: () => ['restore', 'plan', join(operator.home, 'backup'), '--definitions'],
    'rebalance-leaders': () => ['rebalance-leaders', 'plan'],
    'declare-sharded-queue': () => ['declare-sharded-queue', 'plan', 'other', '--shards', '2'],
    'delete-sharded-queue': () => ['delete-sharded-queue', 'plan', 'jobs'],
  };
  type Name = keyof typeof plans;

  /** Expects that no plan passes one of the `unknowable` checks, and that each says what `texts` gives for it. */
  function testEveryPlan(
    unknowable: readonly string[],
    texts: Record<Name, string>,
    env: NodeJS.ProcessEnv = {},
  ): void {
    test.each(Object.keys(plans) as Name[])('%s', async (name) => {
      const { stdout, stderr } = await operator.runAs({ env }, ...plans[name](), '--json');
      const { verdicts = [] } = JSON.parse(stdout || '{}') as { verdicts?: StoredVerdict[] };
      expect(verdicts.filter(({ check, level }) => level === 'ok' && unknowable.includes(check))).toEqual([]);
      expect(stdout).not.toMatch(/classic, 0 messages|undefined|NaN/);
      expect(stdout + stderr).toContain(texts[name]);
    });
  }
  const rolling = (text: string) => ({
    'rolling-upgrade': text,
    'rolling-restart': text,
    'restart-node': text,
    'drain-node': text,
    'cold backup': text,
  });
  const leaving = (text: string) => ({ 'remove-node': text, 'replace-node': text });
  const joining = (text: string) => ({ 'add-node': text, 'create-cluster': text });
  const unblocked = '"blocked": false';

  describe('plans with the statistics off', () => {
    beforeAll(() => disableStatistics(first, true));
    afterAll(() => disableStatistics(first, false));
    testEveryPlan(['capacity'], {
      ...rolling('not checked: there are no statistics on the file descriptors'),
      ...leaving('full (classic, 7 messages)'),
      ...joining('none partitioned'),
      'all-at-once': 'will not become empty: full (7)',
      'stop-cluster': 'none partitioned',
      'start-cluster': unblocked,
      backup: '/etc/rabbitmq/rabbitmq.conf',
      restore: unblocked,
      'rebalance-leaders': '"moves": []',
      'declare-sharded-queue': 'every node has the plugin',
      'delete-sharded-queue': 'holds 7 messages and has no consumer',
    });
  });

  describe('plans of a user with access to one virtual host', () => {
    const hidden = 'no access to the virtual host /';
    beforeAll(async () => {
      await ask('PUT', 'vhosts/shop', {});
      // Without the tag policymaker, a plan already ends when it reads the lock.
      await ask('PUT', 'users/shop', { password: 'shop', tags: 'monitoring,policymaker' });
      await ask('PUT', 'permissions/shop/shop', { configure: '.*', write: '.*', read: '.*' });
    });
    testEveryPlan(
      ['leaders', 'lasting', 'only-copy', 'majority', 'redundancy', 'drain-queues', 'mirror-sync', 'messages'],
      {
        ...rolling(hidden),
        ...leaving(hidden),
        ...joining('administrator'),
        'all-at-once': hidden,
        'stop-cluster': hidden,
        'start-cluster': unblocked,
        // This plan only lists files. The run needs an administrator to export the definitions.
        backup: '/etc/rabbitmq/rabbitmq.conf',
        restore: 'administrator',
        'rebalance-leaders': hidden,
        'declare-sharded-queue': 'virtual host',
        'delete-sharded-queue': 'virtual host',
      },
      { RABBITCTL_USERNAME: 'shop', RABBITCTL_PASSWORD: 'shop' },
    );
  });

  describe('plans with a node down', () => {
    beforeAll(() => second.stopBroker());
    afterAll(() => second.startBroker());
    testEveryPlan(
      ['capacity', 'leaders', 'quorum', 'initial-sync', 'only-copy', 'majority', 'drain-queues', 'messages'],
      {
        ...rolling('not checked: there are no statistics on the memory'),
        ...leaving('full (classic, number of messages unknown)'),
        ...joining('is down'),
        'all-at-once': 'full (length unknown)',
        'stop-cluster': 'is down already',
        'start-cluster': 'the others can rejoin them',
        backup: 'rabbit@',
        restore: '"blocked": true',
        'rebalance-leaders': '"moves": []',
        'declare-sharded-queue': 'not checked: the node is down',
        'delete-sharded-queue': 'reports no message count',
      },
    );
  });

  describe('destructive steps with statistics that are a minute old', () => {
    const expectPaused = async (argv: readonly string[], text: string) => {
      const ran = await runner.run(...argv);
      expect(ran.events.at(-1), toldBy(ran)).toMatchObject({
        outcome: 'paused',
        message: expect.stringContaining(text),
      });
    };
    const abort = async (command: string) =>
      expect(await runner.run(command, 'abort', '--yes')).toMatchObject({ code: 76 });
    // A queue reads the interval when it starts.
    const slowStatistics = 'rpc:multicall(application, set_env, [rabbit, collect_statistics_interval, 60000]).';
    beforeAll(async () => {
      await toolSays(first, 'eval', slowStatistics);
      await ask('DELETE', 'queues/%2F/full');
      await succeed('delete-sharded-queue', 'jobs', '--allow-message-loss', '--yes');
    });

    test('add-node keeps a queue that was declared after the plan', async () => {
      await killInEach(runner, ['add-node', spare.node, '--yes'], ['export']);
      await declareOnlyOn(lab(), spare, 'late', 'classic');
      await expectPaused(['add-node', 'resume', '--yes'], `would delete the queues of ${spare.node}: late`);
      expectDone(await runner.run('add-node', 'resume', '--allow-data-loss', '--yes'));
    });

    test('--drain-queues sees messages that the statistics do not show', async () => {
      await killInEach(
        runner,
        [...upgradeTo(target), '--drain-queues', '--state-timeout', 'await-empty=1'],
        ['export'],
      );
      for (const type of ['classic', 'quorum']) await declareOnlyOn(lab(), first, type, type);
      const sampled = async () => ((await ask('GET', 'queues/%2F/classic')) as { messages?: number }).messages;
      await until('a sample of the empty queue', async () => (await sampled()) === 0);
      for (const type of ['classic', 'quorum']) await fill(lab(), first, type, 7);
      await expectPaused(resume, 'classic (7), quorum (7)');
      await abort('rolling-upgrade');
    });

    test.each(['classic', 'quorum'])('delete-sharded-queue keeps a %s shard that was just filled', async (type) => {
      await succeed('declare-sharded-queue', 'jobs', '--shards', '2', '--queue-type', type, '--yes');
      await fill(lab(), first, shard, 7);
      const ran = await operator.run(
        'delete-sharded-queue',
        'jobs',
        '--yes',
        '--state-timeout',
        'await-empty-shards=15',
      );
      expect(ran.stdout + ran.stderr).toContain(`${shard} holds 7 messages`);
      // The plan may already have seen the messages.
      await succeed('delete-sharded-queue', ran.code === 69 ? 'jobs' : 'resume', '--allow-message-loss', '--yes');
    });

    test('no node leaves or restarts while a queue needs its replica', async () => {
      await ask('PUT', 'queues/%2F/three', { durable: true, arguments: { 'x-queue-type': 'quorum' } });
      await runner.awaitUnblocked('remove-node', 'plan', spare.node);
      await killInEach(runner, ['remove-node', spare.node, '--yes', '--state-timeout', 'shrink=1,drain=1'], ['export']);
      await toolSays(second, 'eval', "ok = ra:stop_server(quorum_queues, {'%2F_three', node()}).");
      await expectPaused(['remove-node', 'resume', '--yes'], 'their other replicas are down: three');
      await abort('remove-node');
      await disableStatistics(first, true);
      for (const [command, check, text] of [
        ['remove-node', 'majority', /majority.*three/],
        ['restart-node', 'quorum', /replicas of these quorum queues do not: three/],
      ] as const) {
        const planned = await runner.run(command, 'plan', spare.node);
        expect(planned.code, toldBy(planned)).toBe(69);
        expect(messagesOf(verdictsIn(planned), check)).toMatch(text);
      }
      await toolSays(second, 'eval', "ra:restart_server(quorum_queues, {'%2F_three', node()}).");
    });

    test('without statistics, restart-node runs to its end and compares the counts', async () => {
      await runner.awaitUnblocked('restart-node', 'plan', spare.node);
      const ran = await runner.run('restart-node', spare.node, '--yes', '--soak', '6');
      expectDone(ran);
      expect(ran.stdout).toContain('with 14 messages. ');
    });

    test('remove-node keeps a node that got a queue and died after the plan', async () => {
      await killInEach(runner, ['remove-node', spare.node, '--yes'], ['export']);
      await declareOnlyOn(lab(), spare, 'late', 'classic');
      await spare.stopBroker();
      await expectPaused(['remove-node', 'resume', '--yes'], `only on ${spare.node}: late`);
      expect(await members(first)).toContain(spare.node);
      expectDone(await runner.run('remove-node', 'resume', '--allow-queue-loss', '--yes'));
    });
  });
});
