import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { mapSideBySide } from '../../src/async/side-by-side.ts';
import type { Lab } from '../lab/lab.ts';
import { rabbitVersionAt } from '../lab/management.ts';
import { reportToStderr } from '../lab/report.ts';
import { withLab } from '../lab/with-lab.ts';
import { bodies, enablePlugins, numbers, Scene } from './migration/scene.ts';
import { Operator } from './operator.ts';
import { Meter } from './scale/meter.ts';
import { migrateShortQueues } from './scale/migrate-short-queues.ts';
import { outputOf, peerOf, runningMembers, toolSays } from './states.ts';

describe('migrate-queues', () => withLab('trixie', 'large and hosted brokers', describeRuns));

function describeRuns(lab: () => Lab): void {
  beforeAll(async () => {
    const seen = await Promise.all(lab().hosts.map((host) => runningMembers(host)));
    if (seen.some((members) => members.length !== 3)) {
      await lab().reset();
      await lab().formCluster();
    }
    return enablePlugins(lab());
  });

  async function openScene() {
    const scene = await new Scene(lab()).open();
    onTestFinished(() => scene.close());
    const writes: string[] = [];
    const ends = async (code: number, argv: readonly string[], killAfter?: RegExp) => {
      const afterWrite = (write: string) => writes.push(write) > 0 && killAfter?.test(write) === true;
      const ran = await scene.migrate([...argv, '-p', scene.vhost], { afterWrite });
      expect(ran.code, ran.output).toBe(code);
      return ran.output;
    };
    return { scene, writes, ends };
  }

  async function sceneWithNodeTool(messages: number) {
    const scene = await new Scene(lab()).open();
    const operator = new Operator(lab(), { hosts: lab().hosts });
    onTestFinished(() => scene.close().finally(() => operator.leave()));
    await scene.fill('orders', messages);
    return { scene, operator };
  }

  const crash =
    '[exit(P, kill) || {mirroring, P, _, _} <- supervisor:which_children(rabbit_shovel_dyn_worker_sup_sup)]';

  test("move-messages starts a crashed supervisor of shovels, and the user's shovel runs again", async () => {
    const { scene, operator } = await sceneWithNodeTool(20);
    for (const queue of ['retry', 'archive']) await scene.fill(queue, 0);
    const uri = `amqp:///${encodeURIComponent(scene.vhost)}`;
    const shovel = { 'src-uri': uri, 'src-queue': 'retry', 'dest-uri': uri, 'dest-queue': 'archive' };
    const home = await peerOf(lab(), scene.host);
    await toolSays(home, 'set_parameter', '-p', scene.vhost, 'shovel', 'own', JSON.stringify(shovel));
    await toolSays(home, 'eval', `${crash}.`);
    const paused = await operator.run('move-messages', '-p', scene.vhost, 'orders', '--to', 'retry', '--yes');
    expect(paused.stdout + paused.stderr).toContain(`${home.node} had crashed`);
    expect(paused.stdout + paused.stderr).not.toContain('clear_parameter');
    outputOf('resume', await operator.run('move-messages', 'resume', '--yes'));
    await expect
      .poll(() => scene.client((channel) => channel.checkQueue('archive')), { timeout: 60_000 })
      .toMatchObject({ messageCount: 20 });
    expect(bodies(await scene.drain('archive'))).toEqual(numbers(20));
  });

  test('a crashed supervisor of shovels is started again', async () => {
    const { scene, operator } = await sceneWithNodeTool(20);
    await toolSays(scene.host, 'eval', `${crash}.`);
    const paused = await scene.migrate(['run', '-p', scene.vhost, '--state-timeout', 'move-out=10']);
    expect(paused.output).toContain('resume with access to the node tool');
    const { code, stdout, stderr } = await operator.run(
      'migrate-queues',
      'resume',
      '--take-over',
      '--yes',
      '--state-timeout',
      'move-out=120',
    );
    expect(code, stdout + stderr).toBe(0);
    expect(stdout + stderr).toContain(`${scene.host.node} had crashed`);
    expect(bodies(await scene.drain('orders'))).toEqual(numbers(20));
  });

  test('a run goes on when the supervisors of shovels on all nodes crash during a move', async () => {
    const { scene, operator } = await sceneWithNodeTool(10_000);
    const crashLater = `spawn(fun Wait() ->
      timer:sleep(20),
      case rabbit_runtime_parameters:list(<<${Buffer.from(scene.vhost).join()}>>, <<"shovel">>) of
        [] -> Wait();
        _ -> timer:sleep(100), [spawn(Node, fun() -> ${crash} end) || Node <- [node() | nodes()]]
      end end).`;
    await toolSays(scene.host, 'eval', crashLater);
    const { code, stdout, stderr } = await operator.run('migrate-queues', 'run', '-p', scene.vhost, '--yes');
    expect(code, stdout + stderr).toBe(0);
    expect(stdout + stderr).toContain('had crashed');
    expect(await scene.in('GET', 'parameters/shovel/V')).toEqual([]);
    expect(new Set(bodies(await scene.drain('orders')))).toEqual(new Set(numbers(10_000)));
  });

  test('ten times the queues cost no more requests and rows each', async () => {
    const meter = await Meter.open(lab());
    onTestFinished(() => meter.close());
    meter.delayMs = 80;
    const [small, large] = [await migrateShortQueues(meter, 20), await migrateShortQueues(meter, 200)];
    reportToStderr(
      `  ${large.profile}; rows per queue: ${small.rowsPerQueue} → ${large.rowsPerQueue}; predicted ${large.predicted.toFixed(0)} s`,
    );
    expect(large.requests.length).toBeLessThan(10 * small.requests.length);
    // Up to 22 polls wait for the counts of quorum queues, whatever the size.
    expect(large.rowsPerQueue).toBeLessThan(small.rowsPerQueue + 22 * 4);
  });

  test.each([
    ['resume', 0],
    ['abort', 76],
  ])('%s ends a killed run of many queues', async (subcommand, code) => {
    const { scene, writes, ends } = await openScene();
    const names = numbers(12).map((number) => `q${number}`);
    for (const name of names) await scene.fill(name, 3);
    await scene.client((channel) =>
      Promise.all(names.flatMap((name) => ['a', 'b'].map((key) => channel.bindQueue(name, 'amq.direct', key)))),
    );
    const before = await scene.surroundings();
    await ends(137, ['run'], /^PUT .*exchanges.*\.out /);
    await ends(137, ['resume'], /^PUT .*parameters\/shovel/);
    await ends(137, ['resume'], /^DELETE .*\/q\d+\?/);
    const outage = writes.slice(writes.findIndex((write) => write.includes('"state":"lock-out"')));
    expect(outage.filter((write) => /^PUT .*\/exchanges\/|^DELETE .*\/exchanges\/.*\.out/.test(write))).toEqual([]);
    if (subcommand === 'resume') await ends(137, ['resume'], /^PUT .*exchanges.*\.rabbitctl /);
    await ends(code, [subcommand]);
    expect(await scene.surroundings()).toEqual(before);
    for (const name of names) expect(bodies(await scene.drain(name))).toEqual(numbers(3));
  });

  test.each([false, true])('closes many connections, and none elsewhere (shared user: %s)', async (isShared) => {
    const { scene, writes, ends } = await openScene();
    await scene.fill('orders', 0);
    await scene.in('PUT', 'vhosts/V', {}, scene.into);
    if (isShared)
      await scene.in('PUT', `permissions/V/${scene.app}`, { configure: '', write: '', read: '' }, scene.into);
    const bystander = isShared ? await scene.connect(scene.into) : undefined;
    await mapSideBySide(numbers(isShared ? 20 : 600), () => scene.connect());
    await ends(137, ['run', '--state-timeout', 'lock-out=10'], /"state":"move-out"/);
    const closes = writes.filter((write) => write.includes('/connections/'));
    expect(closes.filter((write) => write.includes('/username/'))).toHaveLength(isShared ? 0 : 1);
    if (!isShared) expect(closes.length).toBeLessThan(300);
    await bystander?.createChannel();
    await ends(76, ['abort']);
    await scene.fill('orders', 1);
  });

  test('read-only operator policies and a limit on shovels', async () => {
    const everywhere = async (code: string) => {
      const ran = await lab().hosts[0]?.run([
        'rabbitmqctl',
        'eval',
        `erpc:multicall([node()|nodes()], fun() -> ${code} end).`,
      ]);
      expect(ran?.code, ran?.stderr).toBe(0);
    };
    onTestFinished(() =>
      everywhere(
        'application:unset_env(rabbitmq_management,restrictions), [application:unset_env(rabbit,K) || K <- [default_policies,runtime_parameters]]',
      ),
    );
    const isMirrored = (await rabbitVersionAt(lab().hosts[0]?.address ?? '')).startsWith('3.');
    const mirrors = isMirrored ? ',{<<"ha_mode">>,<<"all">>},{<<"ha_sync_mode">>,<<"automatic">>}' : '';
    await everywhere(
      [
        `application:set_env(rabbit,default_policies,[{operator,[{<<"provider">>,[{<<"queue_version">>,2}${mirrors}]}]}])`,
        'application:set_env(rabbitmq_management,restrictions,[{operator_policy_changes,[{disabled,true}]}])',
        'application:set_env(rabbit,runtime_parameters,[{limits,[{<<"shovel">>,5}]}])',
      ].join(),
    );
    const { scene, ends } = await openScene();
    expect(await scene.in('GET', 'operator-policies/V')).toMatchObject([{ name: 'provider' }]);
    for (const name of ['orders', ...numbers(9)]) await scene.fill(name, 2);
    await ends(0, ['run', '--pattern', '^orders']);
    await ends(0, ['run', '--into', scene.into, '--skip-federation']);
    expect(await ends(0, ['finish'])).toContain('moved 20 messages');
    expect(new Set(Object.values(await scene.types(scene.into)))).toEqual(new Set(['quorum']));
  });
}
