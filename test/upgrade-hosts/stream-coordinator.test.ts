import { expect, test } from 'vitest';
import { toolSays } from '../hosts/states.js';
import type { LabHost } from '../lab/lab-host.js';
import { until } from '../lab/until.js';
import { withOwnLab } from '../lab/with-own-lab.js';
import { runsTier } from '../tiers.js';
import { declareAndPublish } from '../traffic/declare-again.js';
import { countMessages } from '../traffic/messages-kept.js';
import { expectDone } from './run-with-fault.js';
import { UpgradeOperator } from './upgrade-operator.js';

const question = '{ok, Members, _} = ra:members({local, {rabbit_stream_coordinator, node()}}), Members.';

for (const [suite, prefix] of Object.entries({ '4.2': 'cokhepri', '3.12': 'comnesia' })) {
  withOwnLab({ suite, hosts: 3, prefix }, 'the stream coordinator', (lab) => {
    test('has forgotten each node when remove-node ends, down to the last one', async ({ onTestFinished }) => {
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

for (const [suite, prefix] of Object.entries({ trixie: 'cotwo', bookworm: 'cotwoold' })) {
  if (!runsTier('all')) break;
  withOwnLab({ suite, hosts: 2, prefix }, 'the stream coordinator of two nodes', (lab) => {
    test('survives the removal of its stopped leader', async ({ onTestFinished }) => {
      await lab().formCluster();
      const [leaving, staying] = lab().hosts as [LabHost, LabHost];
      const operator = new UpgradeOperator(lab());
      onTestFinished(() => operator.leave());
      const broker = { address: staying.address, username: lab().username, password: lab().password };
      const removal = (...words: string[]) => ['-n', staying.node, 'remove-node', ...words];
      await declareAndPublish(broker, 'before', 'stream', 10);
      await until('the stream to leave', async () => {
        const words = ['delete_replica', 'before', leaving.node];
        return (await staying.tool('rabbitmq-streams', words)).code === 0;
      });
      await operator.awaitUnblocked(...removal('plan', leaving.node));
      const lead = 'Own = {rabbit_stream_coordinator, node()}, already_leader = ra:transfer_leadership(Own, Own).';
      await until('the leaving node to lead', () => toolSays(leaving, 'eval', lead));
      await (suite === 'trixie' ? toolSays(leaving, 'stop_app') : leaving.stopBroker());

      const paused = await operator.run(...removal(leaving.node, '--yes'));
      expect([paused.code, paused.stdout]).toEqual([75, expect.stringContaining('cannot elect one without')]);
      await (suite === 'trixie' ? toolSays(leaving, 'start_app') : leaving.startBroker());
      expectDone(await operator.run(...removal('resume', '--yes')));

      expect(await staying.run(['systemctl', 'restart', 'rabbitmq-server'])).toMatchObject({ code: 0 });
      expect(await countMessages(broker, 'before', { expected: 10, isStream: true })).toBe(10);
      for (const stream of ['before', 'after']) await declareAndPublish(broker, stream, 'stream');
    });
  });
}
