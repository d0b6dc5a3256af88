import { expect, test } from 'vitest';
import { run as runHere, tryRun } from '../../lab/child-process.ts';
import { installMissing } from '../../lab/debian-packages.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { reportToStderr } from '../../lab/report.ts';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import { declareAndPublish } from '../../traffic/declare-again.ts';
import { Sessions } from '../../traffic/sessions.ts';
import { Watched } from '../processes.ts';
import { toolSays } from '../states.ts';
import { adviceFollower } from './follow.ts';

const backlog = 10_000;
const queues = { orders: 'quorum', events: 'stream' };

withLab('trixie', 'a node that returns to a backlog', (lab) => {
  const { run, start } = adviceFollower(lab);
  const broker = ({ address }: LabHost) => ({ address, username: lab().username, password: lab().password });

  const fill = (host: LabHost, queue: string) =>
    new Sessions({ ...broker(host), addresses: [host.address] }).once(async (connection) => {
      const channel = await connection.createConfirmChannel();
      for (let sent = 1; sent <= backlog; sent++) {
        channel.sendToQueue(queue, Buffer.alloc(8192));
        if (sent % 100 === 0) await channel.waitForConfirms();
      }
    });

  test('is done only when its quorum queues and streams have the backlog', async ({ onTestFinished }) => {
    await installMissing(['iproute2'], reportToStderr);
    const [first, , last] = lab().hosts as [LabHost, LabHost, LabHost];
    const link = ['dev', `rl-${last.name}`, 'root'];
    // Raft's window shrinks with the link, or it would hold up all other traffic between the nodes.
    await toolSays(
      first,
      'eval',
      'ra_system:store((ra_system:fetch(quorum_queues))#{default_max_pipeline_count => 16}).',
    );
    for (const [name, type] of Object.entries(queues)) {
      await declareAndPublish(broker(first), name, type);
      await declareAndPublish(broker(first), `idle-${name}`, type, 5);
      await declareAndPublish(broker(first), `empty-${name}`, type, 0);
    }
    await until('the checks to pass', () => run('restart-node', 'plan', last.node), { seconds: 40 });

    const hook = "sh -c 'until rm /tmp/backlog-is-ready 2>/dev/null; do sleep 1; done'";
    const restart = new Watched(
      start(
        'rolling-restart',
        '--nodes',
        last.node,
        '--yes',
        '--hook-stopped',
        hook,
        '--state-timeout',
        'await-catchup=40',
      ),
    );
    onTestFinished(async () => {
      restart.child.kill('SIGKILL');
      await tryRun(['tc', 'qdisc', 'del', ...link]);
    });
    await restart.says('prove-down: done');
    for (const name of Object.keys(queues)) await fill(first, name);
    await runHere(['tc', 'qdisc', 'add', ...link, 'tbf', 'rate', '8mbit', 'burst', '64kb', 'latency', '20ms']);
    await last.run(['touch', '/tmp/backlog-is-ready']);
    await restart.says(' behind');
    await runHere(['tc', 'qdisc', 'change', ...link, 'tbf', 'rate', '150mbit', 'burst', '256kb', 'latency', '20ms']);
    await restart.says('await-catchup: done');

    const sizes = await last.run([
      'sh',
      '-c',
      'cd /var/lib/rabbitmq/mnesia/"$1" && du -sb quorum stream',
      'sh',
      last.node,
    ]);
    const { code, stdout, stderr } = await restart.ended;
    expect(code, stdout + stderr).toBe(0);
    expect(stdout + stderr).toMatch(/2 replicas behind, \d+ entries to go: (orders|events) has \d+ of 10\d{3}/);
    expect(sizes.stdout.match(/^\d+/gm)?.map((bytes) => Number(bytes) > backlog * 8192)).toEqual([true, true]);
    for (const [name, type] of Object.entries(queues)) await declareAndPublish(broker(last), name, type);
  });
});
