import { afterAll, beforeAll, expect, test } from 'vitest';
import type { RunEvent } from '../../src/runs/records/event.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { parseReport } from '../output/parse-report.ts';
import { runsTier } from '../runner/tiers.ts';
import { countMessages, publishAll } from '../traffic/messages-kept.ts';
import { expectDone, runAndAct } from '../upgrade-hosts/run-with-fault.ts';
import { type Ran, UpgradeOperator } from '../upgrade-hosts/upgrade-operator.ts';
import { asAdministrator } from './as-administrator.ts';
import { ensureAlone, ensureCluster, members, runningMembers, toolSays } from './states.ts';

/** Operations on one node: a refusal changes nothing, a killed run resumes, and a second run has nothing to do. */
withLab('trixie', 'one node of a cluster', (lab) => {
  let [one, two, three] = [] as unknown as [LabHost, LabHost, LabHost];
  let operator: UpgradeOperator;

  beforeAll(async () => {
    const [first, second, third] = lab().hosts;
    if (!first || !second || !third) throw new Error('three hosts are needed');
    [one, two, three] = [first, second, third];
    await Promise.all([ensureCluster(one, two), ensureAlone(three)]);
    operator = new UpgradeOperator(lab());
  });
  afterAll(async () => {
    operator?.leave();
    await Promise.all(lab().hosts.map((host) => host.reset()));
  });

  const killedIn = (state: string, ...argv: readonly string[]) =>
    runAndAct(operator, [...argv, '--yes'], { event: 'state', state }, async (child) => child.kill('SIGKILL'));
  const queue = (host: LabHost, method: string, name: string, type?: string) =>
    asAdministrator(lab(), host)(
      method,
      `queues/%2F/${name}`,
      type === undefined ? undefined : { durable: true, arguments: { 'x-queue-type': type } },
    );
  const seenBy = async (...hosts: readonly LabHost[]) => {
    const views = await Promise.all(hosts.map(async (host) => [await members(host), await runningMembers(host)]));
    return views.map(([all = [], running = []]) => `${all.length} ${running.length}`);
  };
  const parameters = () => toolSays(one, 'list_global_parameters', '--quiet');

  test('add-node: refuses to lose a queue, and names it', async () => {
    await queue(three, 'PUT', 'of-its-own', 'classic');
    const [blocker, ...more] = blockersOf(await operator.run('add-node', three.node, '--yes'));
    expect(more).toEqual([]);
    expect(blocker).toMatchObject({ check: 'newcomer-data', override: 'data-loss' });
    expect(blocker?.message).toContain('of-its-own');
    expect(await seenBy(one, two, three)).toEqual(['2 2', '2 2', '1 1']);
    expect(await toolSays(three, 'list_queues', 'name', '--quiet')).toContain('of-its-own');
    expect(await parameters()).not.toContain('rabbitctl_');
  });

  const brokerOf = ({ address }: LabHost) => ({ address, username: lab().username, password: lab().password });
  const kept = ['kept', 'kept.stream'];
  const expectAllMessages = async (host: LabHost) => {
    for (const name of kept) {
      const count = await countMessages(brokerOf(host), name, { expected: 100, isStream: name === 'kept.stream' });
      expect([name, count]).toEqual([name, 100]);
    }
  };
  /** Returns the members of each queue in `kept`, in that order. */
  const replicas = async () => {
    const rows = (await asAdministrator(lab(), one)('GET', 'queues?columns=name,members')) as {
      readonly name: string;
      readonly members?: readonly string[];
    }[];
    return kept.map((queueName) => rows.find(({ name }) => name === queueName)?.members?.toSorted());
  };

  test('add-node: resumes after a kill during the join, and adds replicas', async () => {
    await Promise.all([queue(one, 'PUT', 'kept', 'quorum'), queue(one, 'PUT', 'kept.stream', 'stream')]);
    for (const name of kept) await publishAll(brokerOf(one), name, 100);
    await killedIn('join', 'add-node', three.name, '--allow-data-loss', '--with-replicas');
    expectDone(await operator.run('add-node', 'resume'));
    // This fails on a node that has not joined the stream coordinator.
    expect(await three.tool('rabbitmq-streams', ['stream_status', 'kept.stream'])).toMatchObject({ code: 0 });
    const all = [one.node, two.node, three.node].toSorted();
    expect(await replicas()).toEqual([all, all]);
    await expectAllMessages(three);
    expect(await seenBy(one, two, three)).toEqual(['3 3', '3 3', '3 3']);
    expect(await parameters()).not.toContain('rabbitctl_');
    expect(outcomeOf(await operator.run('add-node', three.node, '--yes'))).toBe('0 nothing-to-do');
  });

  test('replace-node: refuses a replacement that is already a member', async () => {
    const ran = await operator.run('replace-node', two.node, three.node, '--yes');
    const [blocker, ...more] = blockersOf(ran);
    expect(more).toEqual([]);
    expect(blocker?.message).toContain(
      `${three.node} is already a member: it cannot replace ${two.node}, and the cluster would have 2 nodes`,
    );
    expect(await seenBy(one, two, three)).toEqual(['3 3', '3 3', '3 3']);
  });

  test.runIf(runsTier('all'))('drain-node: resumes after a kill, and is idempotent', async () => {
    // The stream coordinator replica on a node that has just joined may still be behind.
    await operator.awaitUnblocked('drain-node', 'plan', two.node, '--allow-unavailable-queues');
    await killedIn('verify-drain', 'drain-node', two.node, '--allow-unavailable-queues');
    expectDone(await operator.run('drain-node', 'resume'));
    for (const host of [one, three]) {
      const { maintenance_status } = JSON.parse(await toolSays(host, 'cluster_status', '--formatter', 'json'));
      expect(maintenance_status[two.node]).toBe('marked for maintenance');
    }
    expect(outcomeOf(await operator.run('drain-node', two.node, '--yes'))).toBe('0 nothing-to-do');
    // Statistics lag by seconds. Without the first wait, the drain could first show during a later test.
    const isListedOnline = async () => {
      const { online } = (await queue(one, 'GET', 'kept')) as { readonly online: readonly string[] };
      return online.includes(two.node);
    };
    await until('the statistics to show the drained replica', async () => !(await isListedOnline()));
    await two.tool('rabbitmq-upgrade', ['revive']);
    await until('the statistics to show the revived replica', isListedOnline);
  });

  test('remove-node: refuses to lose queues that exist only on that node, and names them', async () => {
    await Promise.all(['plain-1', 'plain-2'].map((name) => queue(three, 'PUT', name, 'classic')));
    // The replicas of the node that was drained may still be behind.
    const hasMajority = async () =>
      !/"majority",\s*"level": "blocker"/.test((await operator.run('remove-node', 'plan', three.node)).stdout);
    await until('all replicas to be there', hasMajority);
    const blocked = blockersOf(await operator.run('remove-node', three.node, '--yes'));
    expect(blocked).toMatchObject([{ check: 'only-copy', node: three.node, override: 'queue-loss' }]);
    for (const name of ['plain-1', 'plain-2']) expect(blocked[0]?.message).toContain(name);
    expect(blocked[0]?.message).not.toContain('kept');
    expect(await seenBy(one, two, three)).toEqual(['3 3', '3 3', '3 3']);
    await Promise.all(['plain-1', 'plain-2'].map((name) => queue(three, 'DELETE', name)));
  });

  test('remove-node: resumes after a kill, and leaves no trace of the node', async () => {
    await operator.awaitUnblocked('remove-node', 'plan', three.node);
    const { afterwards } = parseReport((await operator.run('remove-node', 'plan', three.node)).stdout);
    expect(afterwards).toMatchObject({
      membersBefore: [one.node, two.node, three.node].toSorted(),
      ...{ membersAfter: [one.node, two.node].toSorted(), noMajorityToSpare: { names: kept } },
    });
    await killedIn('leave', 'remove-node', three.node);
    const ran = await operator.run('remove-node', 'resume');
    expectDone(ran);
    expect(ran.events.at(-1)).toMatchObject({
      afterwards: { membersAfter: [one.node, two.node].toSorted(), mayFail: 0, noMajorityToSpare: { names: kept } },
    });
    await expectAllMessages(two);
    expect(await seenBy(one, two)).toEqual(['2 2', '2 2']);
    expect(await toolSays(one, 'list_queues', 'name', '--quiet')).toContain('kept');
    expect(await toolSays(one, 'list_queues', 'members', '--quiet')).not.toContain(three.node);
    expect((await three.run(['systemctl', 'is-active', 'rabbitmq-server'])).stdout.trim()).toBe('inactive');
    expect(await parameters()).not.toContain('rabbitctl_');
    expect(outcomeOf(await operator.run('remove-node', three.node, '--yes'))).toBe('0 nothing-to-do');
  });
});

type Blocker = Extract<RunEvent, { event: 'verdict' }>;

function blockersOf({ code, stderr, events }: Ran): readonly Blocker[] {
  expect({ code, stderr }).toMatchObject({ code: 69 });
  return events.filter((event): event is Blocker => event.event === 'verdict' && event.level === 'blocker');
}

function outcomeOf({ code, events }: Ran): string {
  const last = events.at(-1);
  return `${code} ${last?.event === 'ended' ? last.outcome : last?.event}`;
}
