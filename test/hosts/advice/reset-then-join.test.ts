import { beforeAll, expect, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { withLab } from '../../lab/with-lab.ts';
import { declareAndPublish } from '../../traffic/declare-again.ts';
import { countMessages } from '../../traffic/messages-kept.ts';
import { Operator } from '../operator.ts';
import { Watched } from '../processes.ts';
import { outputOf, runningMembers, toolSays } from '../states.ts';
import { adviceFollower } from './follow.ts';

withLab('4.2', 'a node that joins after a reset', (lab) => {
  const { run, start, follow, expectGone } = adviceFollower(lab, { members: 1, configured: 2 });
  const first = () => lab().hosts[0] as LabHost;
  const last = () => lab().hosts[1] as LabHost;
  const broker = () => ({ address: last().address, username: lab().username, password: lab().password });
  const sequence = () => [['stop_app'], ['reset'], ['join_cluster', first().node], ['start_app']];
  const fault = 'writes its metadata to deleted files';

  beforeAll(async () => {
    if (/^(3\.13|4\.[01])\./.test(lab().version))
      for (const host of [first(), last()])
        await toolSays(host, 'eval', 'ok = rabbit_feature_flags:enable(khepri_db).');
  });

  async function expectToSurviveRestart(queues: Readonly<Record<string, string>>) {
    await run('stop-node', last().node, '--yes', '--allow-unavailable-queues');
    await run('start-node', last().node, '--wait', '90');
    expect(await runningMembers(last())).toEqual([first().node, last().node]);
    for (const [name, type] of Object.entries(queues)) {
      expect(await countMessages(broker(), name, { expected: 300, isStream: type === 'stream' }), name).toBe(300);
      await declareAndPublish(broker(), name, type);
    }
    await declareAndPublish(broker(), 'later', 'quorum');
    await run('delete_queue', 'later', '--yes');
  }

  /** Joins with a login that may run only the four commands, so the node gets what rabbitmqctl does. Returns stderr. */
  async function joinWithoutEval(): Promise<string> {
    const commands = sequence().map(([name]) => `/usr/lib/rabbitmq/bin/rabbitmqctl *--node ${last().node} ${name}*`);
    const addUser =
      'useradd -m joiner; cp -r /home/ops/.ssh /home/joiner/; chown -R joiner: /home/joiner; umask 337; cat > /etc/sudoers.d/joiner';
    const input = `joiner ALL=(rabbitmq) NOPASSWD: ${commands.join(', ')}\n`;
    outputOf('adding the user', await last().run(['sh', '-ec', addUser], { input }));
    const joiner = new Operator(lab(), { hosts: [last()], ssh: { user: 'joiner' } });
    try {
      let stderr = '';
      for (const step of sequence()) {
        const ended = await joiner.run('-n', last().node, ...step, '--yes');
        expect(ended.code, ended.stderr).toBe(0);
        stderr += ended.stderr;
      }
      return stderr;
    } finally {
      joiner.leave();
      await last().run(['sh', '-c', 'rm /etc/sudoers.d/joiner; userdel -rf joiner']);
    }
  }

  test('is sound if rabbitctl joins it', async () => {
    for (const step of sequence()) await run('-n', last().node, ...step, '--yes');
    await declareAndPublish(broker(), 'own', 'classic', 300);
    await expectToSurviveRestart({ own: 'classic' });
    await run('delete_queue', 'own', '--yes');
  });

  test('is not stopped if it joined unprepared, and the advice saves it', async ({ skip }) => {
    skip(!/^(3\.13|4\.[012])\./.test(lab().version), 'this version does not have the fault');
    const { node } = last();
    expect(await joinWithoutEval()).toContain('could not be prepared for the join');
    const queues = { jobs: 'classic', orders: 'quorum', events: 'stream' };
    for (const [name, type] of Object.entries(queues)) await declareAndPublish(broker(), name, type, 300);
    const ownCommands = [
      '--stop-command',
      'false',
      '--start-command',
      'false',
      '--version-command',
      `echo ${lab().version}`,
    ];
    for (const argv of [
      ['doctor', node],
      ['stop-node', node, '--yes'],
      ['restart-node', 'plan', node],
      ['restart-node', 'plan', node, ...ownCommands],
      ['stop-cluster', 'plan'],
    ]) {
      const { code, stdout, stderr } = await new Watched(start(...argv)).ended;
      expect.soft(stdout + stderr, argv.join(' ')).toContain(fault);
      expect.soft(code, argv.join(' ')).not.toBe(0);
    }
    // A cluster of two can spare no node.
    await follow('check_if_node_is_quorum_critical', ['doctor', node], { code: 69 });
    await follow('eval', ['doctor', node]);
    await expectGone(fault, ['doctor', node]);
    await expectToSurviveRestart(queues);
  });
});
