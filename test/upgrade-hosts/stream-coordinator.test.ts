import { expect, onTestFinished, test } from 'vitest';
import { lineWithWords } from '../hosts/advice/advised-line.ts';
import { toolSays } from '../hosts/states.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { declareAndPublish } from '../traffic/declare-again.ts';
import { countMessages } from '../traffic/messages-kept.ts';
import { expectDone, pausedIn } from './run-with-fault.ts';
import { UpgradeOperator } from './upgrade-operator.ts';

const question = '{ok, Members, _} = ra:members({local, {rabbit_stream_coordinator, node()}}), Members.';

for (const [suite, prefix] of Object.entries({ '4.2': 'cokhepri', '3.12': 'comnesia' })) {
  withOwnLab({ suite, hosts: 3, prefix }, 'the stream coordinator', (lab) => {
    test('has forgotten each node when remove-node ends, down to the last one', async () => {
      await lab().formCluster();
      const [one, two, three] = lab().hosts as [LabHost, LabHost, LabHost];
      const operator = new UpgradeOperator(lab());
      onTestFinished(() => operator.leave());
      const broker = { address: one.address, username: lab().username, password: lab().password };
      const coordinatorNodes = async () => (await toolSays(one, 'eval', question)).match(/rabbit@\w+/g)?.toSorted();
      await declareAndPublish(broker, 'before', 'stream', 10);
      await until('three members of the coordinator', async () => (await coordinatorNodes())?.length === 3);

      for (const [leaving, ...staying] of [[three, one, two] as const, [two, one] as const]) {
        await operator.awaitUnblocked('-n', one.node, 'remove-node', 'plan', leaving.node);
        expectDone(await operator.run('-n', one.node, 'remove-node', leaving.node, '--yes'));
        expect(await coordinatorNodes()).toEqual(staying.map(({ node }) => node));
      }

      expect(await one.run(['systemctl', 'restart', 'rabbitmq-server'])).toMatchObject({ code: 0 });
      expect(await countMessages(broker, 'before', { expected: 10, isStream: true })).toBe(10);
      for (const stream of ['before', 'after']) await declareAndPublish(broker, stream, 'stream');
    });
  });
}

/** Stops the leader of a coordinator of two nodes, and lets its removal pause. The other node has a stream. */
async function pauseRemovalOfLeader(lab: Lab, stop: (leaving: LabHost) => Promise<unknown>, ...options: string[]) {
  await lab.formCluster();
  const [leaving, staying] = lab.hosts as [LabHost, LabHost];
  const operator = new UpgradeOperator(lab);
  onTestFinished(() => operator.leave());
  const broker = { address: staying.address, username: lab.username, password: lab.password };
  const removal = (...words: string[]) => ['-n', staying.node, 'remove-node', ...words];
  await declareAndPublish(broker, 'before', 'stream', 10);
  await until('the stream to leave', async () => {
    const words = ['delete_replica', 'before', leaving.node];
    return (await staying.tool('rabbitmq-streams', words)).code === 0;
  });
  await operator.awaitUnblocked(...removal('plan', leaving.node));
  const lead = 'Own = {rabbit_stream_coordinator, node()}, already_leader = ra:transfer_leadership(Own, Own).';
  await until('the leaving node to lead', () => toolSays(leaving, 'eval', lead));
  await stop(leaving);
  await operator.awaitUnblocked(...removal('plan', leaving.node, ...options));
  const paused = await operator.run(...removal(leaving.node, '--yes', ...options));
  expect([paused.code, paused.stdout]).toEqual([75, expect.stringContaining('cannot elect one without')]);

  const expectStreamsToWork = async () => {
    expect(await staying.run(['systemctl', 'restart', 'rabbitmq-server'])).toMatchObject({ code: 0 });
    expect(await countMessages(broker, 'before', { expected: 10, isStream: true })).toBe(10);
    for (const stream of ['before', 'after']) await declareAndPublish(broker, stream, 'stream');
  };
  const remove = (...words: string[]) => operator.run(...removal(...words, '--yes'));
  return { leaving, staying, operator, paused, remove, expectStreamsToWork };
}

const stopApp = (host: LabHost) => toolSays(host, 'stop_app');

if (runsTier('all')) {
  const title = 'the stream coordinator of two nodes';
  for (const [suite, prefix] of Object.entries({ trixie: 'cotwo', bookworm: 'cotwoold' }))
    withOwnLab({ suite, hosts: 2, prefix }, title, (lab) => {
      test('survives the removal of its stopped leader', async () => {
        const stop = suite === 'trixie' ? stopApp : (host: LabHost) => host.stopBroker();
        const { leaving, remove, expectStreamsToWork } = await pauseRemovalOfLeader(lab(), stop);
        await (suite === 'trixie' ? toolSays(leaving, 'start_app') : leaving.startBroker());
        expectDone(await remove('resume'));
        await expectStreamsToWork();
      });
    });

  withOwnLab({ suite: 'trixie', hosts: 2, prefix: 'cosole' }, title, (lab) => {
    test('survives the removal of the only node that has it', async () => {
      // A node that has just joined has no coordinator yet.
      const other = `{rabbit_stream_coordinator, '${lab().hosts[1]?.node}'}`;
      const shrinkAndStop = `ok = ra:leave_and_delete_server(coordination, {rabbit_stream_coordinator, node()}, ${other}), rabbit:stop().`;
      const scene = await pauseRemovalOfLeader(lab(), (host) => toolSays(host, 'eval', shrinkAndStop));
      expect(pausedIn(scene.paused, 'leave').message).toContain('noproc');
      await toolSays(scene.leaving, 'start_app');
      expectDone(await scene.remove('resume'));
      await scene.expectStreamsToWork();
    });
  });

  withOwnLab({ suite: 'trixie', hosts: 2, prefix: 'cogone' }, title, (lab) => {
    test('survives a leader that is gone for good, by the advised repair', async () => {
      const unreached = '--allow-unreached-node';
      const scene = await pauseRemovalOfLeader(lab(), (host) => host.powerOff(), unreached);
      const repair = ['repair-node', scene.staying.node, '--gone', scene.leaving.node];
      expect(lineWithWords(pausedIn(scene.paused, 'forget').hint ?? '', 'repair-node --gone')).toContain(
        repair.slice(2).join(' '),
      );
      expect(await scene.remove('abort', unreached)).toMatchObject({ code: 76 });
      expectDone(await scene.operator.run(...repair, '--allow-lost-majority', unreached, '--yes'));
      await scene.expectStreamsToWork();
    });
  });

  withOwnLab({ suite: 'trixie', hosts: 2, prefix: 'colost' }, title, (lab) => {
    test('is given up with the advised override, and the run ends with a warning', async () => {
      const { paused, remove } = await pauseRemovalOfLeader(lab(), stopApp);
      expect(paused.stdout).toContain('resume --accept');
      const resumed = await remove('resume', '--accept');
      expectDone(resumed);
      expect(resumed.stdout).toContain('streams will stop working');
    });
  });
}
