import { expect, test } from 'vitest';
import { withLab } from '../../lab/with-lab.ts';
import { adviceFollower, health } from './follow.ts';

withLab('trixie', 'the advice about policies of equal priority', (lab) => {
  const { run, follow, expectGone } = adviceFollower(lab, { members: 1 });
  const report = health('--api-only');
  const set = (command: string, name: string, pattern = '^orders') => run(command, name, pattern, '{"max-length":9}');

  test('a new priority ends each tie', async () => {
    await run('declare_queue', 'orders');
    for (const name of ['a', 'b']) await set('set_policy', name);
    for (const name of ['c', 'd']) await set('set_operator_policy', name);
    await follow(['update_policy --priority', 'update_policy --operator --priority'], report);
    await expectGone('have priority 0', report);
  });

  test('the broker matches a pattern that rabbitctl cannot', async () => {
    await set('set_policy', 'any-case', '(?i)^ORDERS');
    const fill = { QUEUE: 'orders', VHOST: '/' };
    expect(await follow('list_policies_that_match QUEUE', report, { fill })).toContain('any-case');
  });
});
