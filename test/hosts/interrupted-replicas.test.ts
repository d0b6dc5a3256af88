import { afterAll, beforeAll, expect, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { countMessages, publishAll } from '../traffic/messages-kept.ts';
import { expectDone, runAndAct } from '../upgrade-hosts/run-with-fault.ts';
import { UpgradeOperator } from '../upgrade-hosts/upgrade-operator.ts';
import { asAdministrator } from './as-administrator.ts';
import { ensureCluster, toolSays } from './states.ts';

const leaveGroup = '{ok, _, _} = ra:remove_member(Server, {Group, node()})';
const leaveRecord = `Without = fun(#{nodes := Nodes} = State) ->
    State#{nodes := case is_map(Nodes) of true -> maps:remove(node(), Nodes); false -> Nodes -- [node()] end} end,
  Update = fun() -> rabbit_amqqueue:update(Name, fun(Old) -> amqqueue:set_type_state(Old, Without(amqqueue:get_type_state(Old))) end) end,
  try Update() catch exit:{aborted, no_transaction} -> mnesia:sync_transaction(Update) end`;

// Unlike 3.13.7 and later, 3.12 does not correct a queue's record by itself.
const suite = process.env.RABBITCTL_SUITE ?? '3.12';

withOwnLab({ suite, hosts: 3, prefix: 'ir' }, 'replicas whose change was interrupted', (lab) => {
  let operator: UpgradeOperator;
  const hosts = () => lab().hosts as readonly [LabHost, LabHost, LabHost];
  beforeAll(async () => {
    await ensureCluster(hosts()[0], hosts()[1]);
    operator = new UpgradeOperator(lab());
  });
  afterAll(() => operator?.leave());

  const queues = ['outside-group', 'outside-record'];
  const api = (host: LabHost, method: string, path: string, body?: object) =>
    asAdministrator(lab(), host)(method, path, body);
  const declare = (host: LabHost, path: string, size: number) =>
    api(host, 'PUT', `queues/${path}`, {
      durable: true,
      arguments: { 'x-queue-type': 'quorum', 'x-quorum-initial-group-size': size },
    });
  const brokerOf = ({ address }: LabHost) => ({ address, username: lab().username, password: lab().password });
  const killedIn = (state: string, ...argv: string[]) =>
    runAndAct(operator, [...argv, '--yes'], { event: 'state', state }, async (child) => child.kill('SIGKILL'));
  const onQueue = (host: LabHost, queue: string, expression: string) =>
    toolSays(
      host,
      'eval',
      `Name = rabbit_misc:r(<<"/">>, queue, <<"${queue}">>), {ok, Q} = rabbit_amqqueue:lookup(Name),
      {Group, _} = Server = amqqueue:get_pid(Q), ${expression}.`,
    );
  async function expectWhole(host: LabHost, replicas: number) {
    const sizes = `{ok, Members, _} = ra:members({Group, node()}), #{nodes := Nodes} = amqqueue:get_type_state(Q),
      {length(Members), case is_map(Nodes) of true -> map_size(Nodes); false -> length(Nodes) end}`;
    for (const queue of queues) {
      expect(await countMessages(brokerOf(host), queue, { expected: 50, isStream: false })).toBe(50);
      expect(await onQueue(host, queue, sizes), queue).toContain(`{${replicas},${replicas}}`);
    }
  }

  test('add-node adds them, and spares another queue with the same process name', async () => {
    const [one, , three] = hosts();
    for (const queue of queues) {
      await declare(one, `%2F/${queue}`, 2);
      await publishAll(brokerOf(one), queue, 50);
    }
    await killedIn('await-sync', 'add-node', three.name, '--with-replicas');
    await onQueue(three, 'outside-group', `${leaveGroup}, ${leaveRecord}`);
    await onQueue(three, 'outside-record', leaveRecord);
    for (const vhost of ['a', 'a_b']) await api(one, 'PUT', `vhosts/${vhost}`, {});
    await declare(three, 'a_b/c', 1);
    await declare(one, 'a/b_c', 1);
    const sparedProcesses = () =>
      toolSays(three, 'eval', `[pid_to_list(whereis(Name)) || Name <- [a_b_c, '%2F_outside-record']].`);
    const before = await sparedProcesses();

    const paused = await operator.run('add-node', 'resume', '--state-timeout', 'grow=40');
    expect(paused).toMatchObject({ code: 75, stdout: expect.stringContaining('the_same_process_name') });
    expect(paused.stdout).toContain('cleaned up an unfinished change of the replica of outside-group');
    expect(await sparedProcesses()).toBe(before);

    for (const path of ['a_b/c', 'a/b_c']) await api(one, 'DELETE', `queues/${path}`);
    expectDone(await operator.run('add-node', 'resume'));
    await three.stopBroker();
    await three.startBroker();
    await expectWhole(three, 3);
  });

  test('remove-node removes them', async () => {
    const [one, , three] = hosts();
    await operator.awaitUnblocked('remove-node', 'plan', three.node);
    await killedIn('drain', 'remove-node', three.node);
    await onQueue(three, 'outside-group', leaveGroup);
    expectDone(await operator.run('remove-node', 'resume', '--state-timeout', 'shrink=120'));
    await expectWhole(one, 2);
  });
});
