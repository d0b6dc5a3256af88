import { once } from 'node:events';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { commandLinesIn } from '../../cli/example-words.ts';
import { asAdministrator } from '../../hosts/as-administrator.ts';
import { Operator } from '../../hosts/operator.ts';
import { members, toolSays } from '../../hosts/states.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { until } from '../../lab/until.ts';
import { withOwnLab } from '../../lab/with-own-lab.ts';
import { declareAndPublish } from '../../traffic/declare-again.ts';
import { countMessages } from '../../traffic/messages-kept.ts';
import { expectDone } from '../run-with-fault.ts';
import { UpgradeOperator } from '../upgrade-operator.ts';

const labs = [
  { suite: 'bullseye', prefix: 'ndo', hasKhepri: false },
  { suite: '3.13', prefix: 'ndm', hasKhepri: false },
  { suite: '4.2', prefix: 'ndk', hasKhepri: true },
  { suite: 'forky', prefix: 'ndf', hasKhepri: true },
];

for (const { suite, prefix, hasKhepri } of labs)
  withOwnLab({ suite, hosts: 3, prefix }, 'a forgotten node', (lab) => {
    // The config file lists the node that leaves first, so the default target is the wrong one.
    let gone: LabHost;
    let second: LabHost;
    let third: LabHost;
    let operator: UpgradeOperator;
    const brokerAt = ({ address }: LabHost) => ({ address, username: lab().username, password: lab().password });
    const raftMembers = async (name: string) => {
      const question = `{ok, Members, _} = ra:members({'${name}', node()}), Members.`;
      return (await toolSays(second, 'eval', question)).match(/rabbit@\w+/g)?.toSorted();
    };
    const all = () => lab().hosts.map(({ node }) => node);

    beforeAll(async () => {
      await lab().formCluster();
      [gone, second, third] = lab().hosts as [LabHost, LabHost, LabHost];
      operator = new UpgradeOperator(lab());
      await declareAndPublish(brokerAt(second), 'orders', 'quorum', 10);
      if (hasKhepri) await declareAndPublish(brokerAt(second), 'events', 'stream', 10);
    });
    afterAll(() => operator.leave());

    async function answerOnTerminal(answer: string, ...words: string[]) {
      const person = new Operator(lab(), { hosts: lab().hosts });
      onTestFinished(() => person.leave());
      const child = person.onTerminal(...words);
      let screen = '';
      child.stdout.on('data', (chunk) => {
        screen += chunk;
      });
      const closed = once(child, 'close');
      await until('the question', () => screen.includes('[y/N]') || child.exitCode !== null, { seconds: 120 });
      if (child.exitCode === null) child.stdin.write(`${answer}\n`);
      return { code: (await closed)[0], screen };
    }

    async function addAgain(): Promise<void> {
      expectDone(await operator.run('-n', second.node, 'add-node', gone.node, '--with-replicas', '--yes'));
      expect(await raftMembers('%2F_orders')).toEqual(all());
      if (!hasKhepri) return;
      expect(await raftMembers('rabbit_stream_coordinator')).toEqual(all());
      expect(await countMessages(brokerAt(gone), 'events', { expected: 10, isStream: true })).toBe(10);
    }

    test('the dry run and the question name the queues that need the node', async () => {
      const ask = asAdministrator(lab(), gone);
      const queues = {
        plain: {},
        lonely: { 'x-queue-type': 'quorum', 'x-quorum-initial-group-size': 1 },
        pair: { 'x-queue-type': 'quorum', 'x-quorum-initial-group-size': 2 },
      };
      for (const [name, args] of Object.entries(queues))
        await ask('PUT', `queues/%2F/${name}`, { durable: true, arguments: args });
      await toolSays(gone, 'stop_app');

      const losses = /"lonely".*only copy.*\s+queue "pair".*no majority.*\s+queue "plain".*only copy/;
      const dry = await operator.run('forget_cluster_node', gone.node, '--dry-run');
      expect(dry).toMatchObject({ code: 69, stderr: expect.stringMatching(losses) });
      expect(dry.stderr).not.toMatch(/orders|events|is running/);
      const declined = await answerOnTerminal('n', 'forget_cluster_node', gone.node);
      expect(declined).toMatchObject({ code: 64, screen: expect.stringMatching(/lonely.*pair.*plain.*y\/N/s) });
      expect(await members(second)).toEqual(all());

      await toolSays(gone, 'start_app');
      for (const name of Object.keys(queues))
        await until(`the deletion of ${name}`, () => ask('DELETE', `queues/%2F/${name}`).then(() => true));
    });

    test('a short name leads to a command that works, and the node can be added again', async () => {
      await toolSays(gone, 'stop_app');
      const refused = await operator.run('forget_cluster_node', gone.name);
      expect(refused.code).not.toBe(0);
      const [advised = []] = commandLinesIn(/is named .*: (.*)/.exec(refused.stderr)?.[1] ?? refused.stderr);
      expect(await answerOnTerminal('y', ...advised)).toMatchObject({ code: 0 });
      expect(await members(second)).toEqual([second.node, third.node]);
      // Khepri resets a node that it can reach.
      if (!hasKhepri) await toolSays(gone, 'force_reset');
      await toolSays(gone, 'start_app');
      await addAgain();
    });

    test.runIf(hasKhepri)('a removed node that has had a stream of its own can be added again', async () => {
      await operator.awaitUnblocked('-n', second.node, 'remove-node', 'plan', gone.node);
      expectDone(await operator.run('-n', second.node, 'remove-node', gone.node, '--yes'));
      await gone.startBroker();
      await toolSays(
        gone,
        'eval',
        `{ok, _, _} = rabbit_stream_coordinator:process_command({delete_stream, "none", #{}}), ok.`,
      );
      await addAgain();
    });
  });
