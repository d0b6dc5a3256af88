import { beforeAll, expect, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { packagesOf, presentPackages } from '../../lab/packages.ts';
import { publish } from '../../lab/repository.ts';
import { withOwnLab } from '../../lab/with-own-lab.ts';
import { Watched } from '../processes.ts';
import { outputOf } from '../states.ts';
import { adviceFollower } from './follow.ts';

/** Registers the exchange type of the delayed-message plugin, which no package of the lab has. */
const delayedExchange = `cd /tmp
cat > delayed.erl <<'END'
-module(delayed).
-behaviour(rabbit_exchange_type).
-export([description/0]).
description() -> [{name, <<"x-delayed-message">>}].
END
erlc delayed.erl
rabbitmqctl eval '{module, _} = code:load_abs("/tmp/delayed"), ok = rabbit_registry:register(exchange, <<"x-delayed-message">>, delayed).'`;

withOwnLab({ suite: '3.13', hosts: 1, prefix: 'adv' }, 'the advice before an upgrade to 4.x', (lab) => {
  const { run, start, follow, awaitText, expectGone } = adviceFollower(lab);
  const plan = ['rolling-upgrade', 'plan', '--to', '4.2.5'];
  const mirroring = (keys = {}) => JSON.stringify({ 'ha-mode': 'all', ...keys });
  const policyOf = async (list: string, name: string) =>
    outputOf(list, await (lab().hosts[0] as LabHost).ctl(list, 'name', 'policy')).match(`\n${name}\t(.*)`)?.[1];
  beforeAll(async () => publish(lab(), [...(await presentPackages('3.13')), ...(await packagesOf('3.13', '4.2'))]));

  test('a refused upgrade leads to the plan of the whole way', async () => {
    await run('set_policy', 'mirrors', '^m', mirroring(), '--apply-to', 'queues');
    await run('declare_queue', 'mirrored');
    expect(await follow('rolling-upgrade plan --to --via --migrate-queues', plan)).toMatch(
      /cannot connect to \/ .*virtual host \/: 1 queue/s,
    );
    await run('delete_queue', 'mirrored');
    await run('clear_policy', 'mirrors');
    const tooFar = ['rolling-upgrade', 'plan', '--to', '4.3.6'];
    const way = await follow('rolling-upgrade plan --to --via', tooFar, { code: 69 });
    expect(way).toMatch(/upgrade 4\.2\.5 → 4\.3\.6.*4\.3\.6 is not available.*Add --khepri/s);
  });

  test('ending mirroring gives no quorum queue a limit, and takes no key from other objects', async () => {
    await run('declare_queue', 'a.quorum', '--queue-type', 'quorum');
    await run('declare_queue', 'a.temporary', '--auto-delete');
    await run('set_policy', 'limited', '^a', mirroring({ 'max-length': 5, 'alternate-exchange': 'rest' }));
    await run('set_policy', 'plain', '^b', mirroring());
    await run('set_operator_policy', 'capped', '^a', mirroring({ 'message-ttl': 1000 }), '--apply-to', 'queues');
    await run('set_operator_policy', 'bare', '^b', mirroring(), '--apply-to', 'queues');
    const text = await awaitText(plan, 'classic_queue_mirroring is in use');
    expect(text.replace(/\s+/g, ' ')).toMatch(/policy limited in \/ can apply \S+"max-length":5.*?: a\.quorum/);
    expect(text).toMatch(/policy plain in .* routing of its exchanges may change, .* lower priority: limited/);
    await follow(
      [
        'set_policy --priority --apply-to exchanges',
        'set_policy --priority --apply-to classic_queues',
        'clear_policy plain',
        'set_operator_policy --priority --apply-to',
        'clear_operator_policy bare',
      ],
      plan,
    );
    await expectGone('classic_queue_mirroring is in use', plan);
    expect(await policyOf('list_queues', 'a.quorum')).toBe('');
    expect(await policyOf('list_queues', 'a.temporary')).toBe('limited');
    expect(await policyOf('list_exchanges', 'amq.direct')).toBe('limited-exchanges');
  });

  test('the command that removes only the ha-* keys goes on if the quorum queues that gain a policy are empty', async () => {
    await run('set_policy', 'limited', '^a', mirroring({ 'max-length': 5 }), '--apply-to', 'queues');
    const { code, stderr } = await new Watched(start('remove_classic_queue_mirroring_from_policies')).ended;
    expect([code, stderr]).toEqual([0, '']);
    expect(await policyOf('list_queues', 'a.quorum')).toBe('limited');
  });

  test('--khepri is blocked on 3.13 and beside delayed messages, and works otherwise', async () => {
    await awaitText(['rolling-upgrade', 'plan', '--to', '3.13.7', '--khepri'], '✗ khepri: 3.13.7 with Khepri');
    outputOf('the exchange type', await (lab().hosts[0] as LabHost).run(['sh', '-ec', delayedExchange]));
    await awaitText([...plan, '--khepri'], '✗ khepri: rabbit@adv1 runs rabbitmq_delayed_message_exchange');
    await run('-n', 'rabbit@adv1', 'eval', 'rabbit_registry:unregister(exchange, <<"x-delayed-message">>).');
    const upgrade = start('rolling-upgrade', '--to', '4.2.5', '--all-at-once', '--khepri', '--skip-trial', '--yes');
    const { code, stdout, stderr } = await new Watched(upgrade).ended;
    expect(code, stdout + stderr).toBe(0);
    expect(await run('list_feature_flags')).toContain('khepri_db\tenabled');
  });
});
