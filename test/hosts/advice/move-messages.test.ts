import { expect, test } from 'vitest';
import { withLab } from '../../lab/with-lab.ts';
import { adviceFollower } from './follow.ts';

withLab('trixie', 'the advice of move-messages', (lab) => {
  const { run, addVhost, follow } = adviceFollower(lab, { members: 1 });
  const inShop = ['-p', 'my shop'];
  const plan = (...words: string[]) => ['move-messages', 'plan', ...inShop, ...words];

  test('a missing queue, a missing plugin and a short target', async () => {
    await addVhost('my shop');
    await run('declare_queue', ...inShop, 'dead letters', '--queue-type', 'classic');
    await run('declare_queue', ...inShop, 'short', '--queue-type', 'classic', '--arguments', '{"x-max-length":1}');
    for (const body of ['a', 'b'])
      await run('publish_message', ...inShop, '--routing-key', 'dead letters', '--payload', body);
    expect(await follow('list_queues', plan('dead letters', '--to', 'elsewhere'))).toContain('short');
    const move = plan('dead letters', '--to', 'short');
    const steps = await follow('plugins enable --all-nodes', move);
    expect(steps).toContain('rabbitmq_shovel');
    await follow('move-messages --to --limit run', move, { confirm: true });
    expect(await run('get_messages', ...inShop, 'short')).toContain('dead letters');
  });

  test('a quorum queue with the default delivery limit, without and with a policy', async () => {
    for (const name of ['parked (1)', 'ruled']) await run('declare_queue', ...inShop, name, '--queue-type', 'quorum');
    await run('set_policy', ...inShop, 'rules', '^ruled$', '{"max-length":5}');
    await follow('set_policy --apply-to', plan('parked (1)', '--to-origin'));
    await follow('update_policy --set', plan('ruled', '--to-origin'));
    for (const name of ['parked (1)', 'ruled']) await run(...plan(name, '--to-origin'));
  });
});
