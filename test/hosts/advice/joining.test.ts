import { expect, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { presentPackages } from '../../lab/packages.ts';
import { publish } from '../../lab/repository.ts';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import { withOwnLab } from '../../lab/with-own-lab.ts';
import { publishAll } from '../../traffic/messages-kept.ts';
import { Watched } from '../processes.ts';
import { members, outputOf, toolSays } from '../states.ts';
import { adviceFollower, health } from './follow.ts';

const confirm = true;

withLab('trixie', 'the advice about nodes that join', (lab) => {
  const { run, start, follow, expectGone } = adviceFollower(lab, { members: 2, configured: 3 });
  const host = (index: number) => lab().hosts[index] as LabHost;
  const all = () => lab().hosts.map(({ node }) => node);
  const resume = ['add-node', 'resume', '--yes'];
  const install = (...words: string[]) => ['add-node', ...words, host(2).node, '--install'];

  const killIn = async (state: string, argv: readonly string[]) => {
    const started = new Watched(start(...argv, '--yes', '--json'));
    await started.says(`"state":"${state}"`);
    started.child.kill('SIGKILL');
    await started.ended;
  };

  test('a node that joined as a disc node during a pause, despite --ram', async () => {
    const { node } = host(2);
    await killIn('gate', ['add-node', node, '--ram']);
    for (const step of [['stop_app'], ['join_cluster', host(0).node], ['start_app']]) await toolSays(host(2), ...step);
    expect(await run(...resume, '--json')).toContain('remove it and add it again');
    for (const step of [['remove-node'], ['start-node'], ['add-node', '--ram']]) await run(...step, node, '--yes');
    expect(JSON.parse(await run('cluster_status', '--formatter', 'json')).ram_nodes).toEqual([node]);
  });

  test('--install for a member that has lost its data', async () => {
    await publish(lab(), await presentPackages(lab().suite));
    await host(2).stopBroker();
    outputOf('find', await host(2).run(['find', '/var/lib/rabbitmq/mnesia', '-mindepth', '1', '-delete']));
    await follow(`remove-node ${host(2).node}`, install('plan'), { confirm });
    await expectGone('still listed as a member', install('plan'));
  });

  test('an installed node that received a message during a pause', async () => {
    await killIn('reset', install());
    const declare = 'rabbit_amqqueue:declare(rabbit_misc:r(<<"/">>, queue, <<"early">>), true, false, [], none, <<>>)';
    await toolSays(host(2), 'eval', `${declare}, ok.`);
    await publishAll({ address: host(2).address, username: 'guest', password: 'guest' }, 'early', 1);
    await follow('add-node resume --accept', resume, { confirm, after: 'paused' });
    expect(await members(host(0))).toEqual(all());
  });

  test('a replacement that is a member already', async () => {
    await follow(`remove-node ${host(1).node}`, ['replace-node', 'plan', host(1).node, host(2).node], { confirm });
    expect(await members(host(0))).toEqual([host(0).node, host(2).node]);
  });

  test('a replacement for a node that is no member', async () => {
    await host(1).reset();
    await follow(`add-node ${host(1).node}`, ['replace-node', 'plan', `gone@${host(0).name}`, host(1).node], {
      confirm,
    });
    expect(await members(host(0))).toEqual(all());
  });
});

withOwnLab({ suite: 'bookworm', hosts: 4, prefix: 'adv' }, 'the advice about the replacement of a dead node', (lab) => {
  const { run, awaitText, follow } = adviceFollower(lab, { members: 3, configured: 4 });

  test('a stream that gets no new replica', async () => {
    const [first, , dead, added] = lab().hosts as [LabHost, LabHost, LabHost, LabHost];
    const broker = { address: first.address, username: lab().username, password: lab().password };
    await run('declare_queue', 'events', '--queue-type', 'stream');
    await publishAll(broker, 'events', 1);
    await dead.stopBroker();
    const replacement = (action: string) => ['replace-node', action, dead.node, added.node];
    // A stream refuses a new replica if the last message of another one is more than 10 s older than the leader's.
    const stoppedAt = Date.now();
    await until('the dead replica to lag', async () => {
      await publishAll(broker, 'events', 1);
      return Date.now() - stoppedAt > 11_000;
    });
    await awaitText(health(), dead.node);
    expect(await follow('stream_status', [...replacement('run'), '--yes'], { after: 'done' })).toContain(first.node);
  });
});
