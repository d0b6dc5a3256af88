import { beforeAll, expect, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { withLab } from '../lab/with-lab.ts';
import { clusterOfTwo } from './cluster-of-two.ts';
import type { Operator } from './operator.ts';
import { declareOnlyOn, disableStatistics, fill, messagesOf, verdictsIn } from './plan-data.ts';

withLab('trixie', 'the counts in a plan', (lab) => {
  let first: LabHost;
  let second: LabHost;
  let operator: Operator;
  clusterOfTwo(lab, (taken) => ({ first, second, operator } = taken));
  const types = () => ['classic', 'quorum', ...(lab().suite === 'bullseye' ? [] : ['stream'])];
  const plan = async (command: string) => verdictsIn(await operator.run(command, 'plan', second.node, '--json'));
  const expectCounts = async (count: string) => {
    const message = messagesOf(await plan('remove-node'), 'only-copy');
    for (const type of types()) expect(message).toContain(`only.${type} (${type}, ${count})`);
    return message;
  };
  beforeAll(async () => {
    for (const type of types()) await declareOnlyOn(lab(), second, `only.${type}`, type);
    await Promise.all(types().map((type) => fill(lab(), second, `only.${type}`, 7)));
  });

  test('remove-node counts the messages of new queues', async () => {
    await expectCounts('7 messages');
  });

  test('with the statistics off, the node supplies the counts, and capacity does not pass', async () => {
    await disableStatistics(first, true);
    await expectCounts('7 messages');
    const verdicts = await plan('restart-node');
    expect(verdicts.filter(({ unchecked }) => unchecked)).toMatchObject([
      { check: 'consumers', level: 'warning' },
      { check: 'capacity', level: 'warning', message: expect.stringContaining('file descriptors') },
      { check: 'confirms', level: 'warning' },
    ]);
    expect(messagesOf(verdicts, 'unreplicated')).toMatch(/unavailable while this node restarts: .*only\.classic/);
    await disableStatistics(first, false);
  });

  test('the counts of a node that is down are unknown, and the advised commands start it', async ({ skip }) => {
    skip(/^4\.[2-9]/.test(lab().version), 'with Khepri, one of two nodes does not serve');
    await second.ctl('stop_app');
    const message = await expectCounts('number of messages unknown');
    // Only the diagnosis can tell a stopped application from a paused one, which must not be started.
    const examined = await operator.run(...(/To see how: rabbitctl (.*)/.exec(message)?.[1]?.split(' ') ?? []));
    const advised = /rabbitctl (.*start_app)/.exec(examined.stdout)?.[1]?.split(' ') ?? [];
    expect(advised, examined.stdout).toContain('start_app');
    expect(await operator.run(...advised)).toMatchObject({ code: 0 });
  });
});
