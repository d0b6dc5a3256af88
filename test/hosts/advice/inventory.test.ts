import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import { asAdministrator } from '../as-administrator.ts';
import { outputOf, toolSays } from '../states.ts';
import { adviceFollower, health } from './follow.ts';

const incidents = readFileSync(new URL('../../../docs/troubleshooting.md', import.meta.url), 'utf8');
const stopOldReplica = /eval '([^']*ra:stop_server[^']*)'/.exec(incidents)?.[1] ?? 'not_in_the_manual:fail().';

withLab('4.2', 'the advice of health about what is declared and what runs', (lab) => {
  const { run, addVhost, follow, awaitText, expectGone } = adviceFollower(lab);
  const host = (index: number) => lab().hosts[index] as LabHost;
  const ask = (method: string, path: string, body?: unknown) => asAdministrator(lab(), host(0))(method, path, body);
  const evaluate = (index: number, code: string) => run('-n', host(index).node, 'eval', code);
  const declare = (name: string, type: string, more = {}) =>
    ask('PUT', `queues/shop/${name}`, { durable: true, arguments: { 'x-queue-type': type, ...more } });
  const resource = (name: string, kind = 'queue') => `rabbit_misc:r(<<"shop">>, ${kind}, <<"${name}">>)`;
  const lookUp = (name: string) => `{ok, Q} = rabbit_amqqueue:lookup(${resource(name)})`;
  const confirm = true;

  test('says nothing while queues and links come and go', async () => {
    await addVhost('shop');
    await run('plugins', 'enable', '--all-nodes', 'rabbitmq_federation_management', 'rabbitmq_shovel_management');
    await ask('PUT', 'parameters/federation-upstream/shop/far', { value: { uri: 'amqp:///%2F' } });
    await ask('PUT', 'policies/shop/far', { pattern: '^far', definition: { 'federation-upstream': 'far' } });
    await ask('PUT', 'exchanges/shop/far', { type: 'direct', durable: true });
    for (const type of ['classic', 'quorum', 'stream']) await declare(`kept-${type}`, type);
    await until('health to pass', async () => JSON.parse(await run(...health('--json'))).passed.includes('federation'));
    let isOver = false;
    const repeat = async (name: string, type: string, pause: number) => {
      while (!isOver) {
        await declare(name, type);
        await ask('DELETE', `queues/shop/${name}`);
        await sleep(pause);
      }
    };
    // HTTP cannot tell a queue from the next one of its name, so a look must find the federated ones absent.
    const churn = [
      ...['classic', 'quorum', 'stream'].map((type) => repeat(`brief-${type}`, type, 0)),
      ...['classic', 'quorum'].map((type) => repeat(`far-${type}`, type, 1500)),
    ];
    try {
      for (let round = 0; round < 3; round += 1) {
        const text = await awaitText(health(), 'nodes run');
        expect(text).not.toMatch(/[!·] inventory|no node runs|no policy asks/);
      }
    } finally {
      isOver = true;
      await Promise.all(churn);
    }
  });

  // This comes before the partition, after which two nodes would run the link.
  test('a federated exchange without its link, and a link without its exchange', async () => {
    const exchange = `{ok, X} = rabbit_exchange:lookup(${resource('far', 'exchange')})`;
    await evaluate(0, `${exchange}, rabbit_federation_exchange_link_sup_sup:stop_child(X).`);
    await evaluate(
      0,
      `rpc:multicall(rabbit_federation_status, remove_exchange_or_queue, [${resource('far', 'exchange')}]).`,
    );
    await follow('eval', health());
    await expectGone('no node runs: exchange far in shop from upstream far', health());
    await evaluate(
      0,
      `rabbit_db_exchange:update(${resource('far', 'exchange')}, fun(X) -> setelement(9, X, undefined) end), ok.`,
    );
    await follow('eval', health());
    await expectGone('no policy asks for them: exchange far in shop', health());
  });

  test('replicas whose queues were deleted during a partition, and some declared again', async () => {
    const again = ['again1', 'again2', 'again3'];
    const publish = (name: string) =>
      ask('POST', 'exchanges/shop/amq.default/publish', {
        routing_key: name,
        payload: 'x',
        payload_encoding: 'string',
        properties: {},
      });
    for (const name of ['orders', ...again]) await declare(name, 'quorum');
    for (const name of again) for (let count = 0; count < 10; count += 1) await publish(name);
    await host(2).partitionFrom([host(0), host(1)]);
    try {
      // The deletion would wait until the nodes notice the partition.
      await Promise.all([0, 1].map((index) => evaluate(index, `erlang:disconnect_node('${host(2).node}').`)));
      await evaluate(2, '[erlang:disconnect_node(Node) || Node <- nodes()].');
      await Promise.all(['orders', ...again].map((name) => ask('DELETE', `queues/shop/${name}`)));
    } finally {
      await lab().heal();
    }
    await awaitText(health(), 'still runs replicas that were deleted');
    // An election decides whether the old replica takes over, gets stuck, or makes the declaration fail.
    await Promise.allSettled(again.map((name) => declare(name, 'quorum')));
    // It can also crash the new replicas, at once or later. The manual's remedy must do no harm in the other cases.
    const records = await evaluate(0, 'rabbit_amqqueue:list_names(<<"shop">>).');
    const declared = again.filter((name) => records.includes(name));
    expect(declared).not.toEqual([]);
    for (const name of declared)
      await evaluate(2, stopOldReplica.replace('<<"/">>, queue, <<"orders">>', `<<"shop">>, queue, <<"${name}">>`));
    const replicas = `[[maps:with([state, last_applied], ra:key_metrics({G, N})) || N <- [node() | nodes()]] || {ok, Q} <- [rabbit_amqqueue:lookup(R) || R <- [${again.map((name) => resource(name))}]], {G, _} <- [amqqueue:get_pid(Q)]]`;
    try {
      await follow(`repair-node ${host(2).node}`, health(), { confirm });
      await expectGone('orders', health());
      await declare('orders', 'quorum');
      const apart = `[All || All <- ${replicas}, length(lists:usort([maps:get(last_applied, One, none) || One <- All])) > 1].`;
      await until('the replicas to agree', async () => expect(await evaluate(0, apart)).toBe('[]\n') ?? true, {
        seconds: 15,
      });
      for (const name of declared) await run('publish_message', '-p', 'shop', '--routing-key', name, '--payload', 'x');
    } finally {
      await Promise.allSettled(again.map((name) => ask('DELETE', `queues/shop/${name}`)));
    }
  });

  test('a stream that runs without its record', async () => {
    await declare('events', 'stream');
    await evaluate(0, `rabbit_db_queue:delete(${resource('events')}, normal), ok.`);
    await follow('eval', health());
    await expectGone('shop_events', health());
  });

  test('a shovel that runs without its definition', async () => {
    const value = {
      'src-uri': 'amqp:///shop',
      'src-queue': 'kept-classic',
      'dest-uri': 'amqp://',
      'dest-queue': 'copy',
    };
    await ask('PUT', 'parameters/shovel/shop/copy', { value });
    await evaluate(0, 'rabbit_db_rtparams:delete(<<"shop">>, <<"shovel">>, <<"copy">>).');
    await follow('eval', health());
    await expectGone('although they are deleted: copy in shop', health());
  });

  test('a classic queue without a process, on a node that does not vote in Khepri', async () => {
    // stop-node refuses to stop a node with which a federation link would lose messages.
    await ask('DELETE', 'policies/shop/far');
    await declare('mail', 'classic', { 'x-queue-leader-locator': 'client-local' });
    const supervisor =
      "{dictionary, Keys} = process_info(amqqueue:get_pid(Q), dictionary), [Own | _] = proplists:get_value('$ancestors', Keys)";
    const top = '{ok, Top} = rabbit_amqqueue_sup_sup:find_for_vhost(<<"shop">>)';
    await evaluate(0, `${lookUp('mail')}, ${supervisor}, ${top}, supervisor:terminate_child(Top, Own).`);
    await evaluate(0, 'ets:update_element(ra_state, rabbitmq_metadata, {3, promotable}).');
    await awaitText(health(), 'does not vote in the metadata store');
    await follow('start-node', health(), { before: () => follow('stop-node', health(), { confirm }) });
    await expectGone('mail in shop', health());
    expect(await awaitText(health(), 'nodes run')).not.toContain('does not vote');
  });

  test('a replica of a quorum queue that has only crashed', async () => {
    await evaluate(
      1,
      `${lookUp('kept-quorum')}, {G, _} = amqqueue:get_pid(Q), ra:stop_server(quorum_queues, {G, node()}).`,
    );
    await awaitText(health(), 'its replicas of these quorum queues do not: kept-quorum');
    await expect(run('stop-node', host(2).node, '--yes')).rejects.toThrow('would be unavailable');
    await follow('start-node', health(), { before: () => follow('stop-node', health(), { confirm }) });
    await expectGone('kept-quorum', health());
  });

  test('an empty replica that a quorum queue needs for its majority', async () => {
    const withServer = (index: number, code: string) =>
      evaluate(index, `${lookUp('kept-quorum')}, Server = {element(1, amqqueue:get_pid(Q)), node()}, ${code}, ok.`);
    await withServer(0, 'ra:transfer_leadership(Server, Server)');
    await withServer(2, 'ra:force_delete_server(quorum_queues, Server), rabbit_quorum_queue:recover(<<"shop">>, [Q])');
    await withServer(1, 'ra:stop_server(quorum_queues, Server)');
    await expect(run('stop-node', host(2).node, '--yes')).rejects.toThrow('would be unavailable');
    await awaitText(health(), 'its replicas of these quorum queues do not: kept-quorum');
    await withServer(1, 'ra:restart_server(quorum_queues, Server)');
    await run('publish_message', '-p', 'shop', '--routing-key', 'kept-quorum', '--payload', 'x');
    await expectGone('kept-quorum', health());
  });

  test('a replica of a stream whose files are unreadable', async () => {
    // A replica without messages would replace its files.
    await run('publish_message', '-p', 'shop', '--routing-key', 'kept-stream', '--payload', 'x');
    const stored = ['sh', '-c', 'find /var/lib/rabbitmq/mnesia/*/stream/shop_kept* -name "*.segment" -size +8c'];
    await until('the replica to store the message', async () => (await host(1).run(stored)).stdout !== '');
    outputOf('chmod', await host(1).run(['sh', '-c', 'chmod 0 /var/lib/rabbitmq/mnesia/*/stream/shop_kept*/*']));
    await evaluate(1, '[exit(Pid, kill) || {_, Pid, _, _} <- supervisor:which_children(osiris_server_sup)].');
    await follow(['delete_replica', 'add_replica'], health(), { seconds: 30 });
    await expectGone('kept-stream', health());
  });

  test('a node that has joined again with its old stream coordinator', async () => {
    const { node } = host(2);
    await toolSays(host(2), 'stop_app');
    await toolSays(host(0), 'forget_cluster_node', node);
    for (const step of [['start_app'], ['stop_app'], ['join_cluster', host(0).node], ['start_app']])
      await toolSays(host(2), ...step);
    await awaitText(['add-node', 'plan', node, '--with-replicas'], 'a stream coordinator of its own');
    await follow(`repair-node ${node}`, health(), { confirm });
    await expectGone('coordinator', health());
    expect(await evaluate(0, 'length(element(2, ra:members({rabbit_stream_coordinator, node()}))).')).toBe('3\n');
  });
});
