import { afterAll, beforeAll, expect, test } from 'vitest';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { Operator } from './operator.ts';
import { Watched } from './processes.ts';
import { toolSays } from './states.ts';

withLab('4.1', 'a node tool whose JSON joins lists of strings', (lab) => {
  test('--output json keeps the lists', async ({ onTestFinished }) => {
    // Nothing listens at this URL, so the node tool answers.
    const operator = new Operator(lab(), { hosts: lab().hosts.slice(0, 1), api: { url: 'http://127.0.0.1:1' } });
    onTestFinished(() => operator.leave());
    const json = async (...words: string[]) => {
      const { code, stdout, stderr } = await operator.run(...words, '-o', 'json');
      expect([code, stderr]).toEqual([0, expect.not.stringContaining('omits')]);
      return JSON.parse(stdout);
    };
    const logFile = expect.stringMatching(/^\/.*\.log$/);
    expect(await json('status')).toMatchObject({
      active_plugins: expect.arrayContaining(['rabbitmq_management', 'rabbitmq_web_dispatch']),
      log_files: expect.arrayContaining([logFile]),
    });
    expect((await json('cluster_status')).running_nodes).toEqual([lab().hosts[0]?.node]);
    expect(await json('log_location')).toEqual([logFile]);
    expect(await json('log_location', '--all')).toContainEqual(logFile);
    expect((await json('resolve_hostname', 'localhost')).addresses).toContain('127.0.0.1');
  });
});

withLab('3.13', 'a version that joins while it runs, and cannot look up connections on other nodes', (lab) => {
  let operator: Operator;
  const host = (number: number) => lab().host(`${lab().prefix}${number}`);
  beforeAll(() => {
    operator = new Operator(lab(), { hosts: [host(1), host(2)] });
  });
  afterAll(() => {
    operator.leave();
    return lab().reset();
  });

  test('join_cluster asks before it deletes the data', async () => {
    const command = new Watched(operator.onTerminal('-n', host(2).node, 'join_cluster', host(1).node));
    await command.says(/deletes all of its data.*\[y\/N\]/);
    command.child.stdin.write('y\r');
    expect(await command.ended).toMatchObject({ code: 0 });
  });

  test.each([
    ['close_all_connections', () => []],
    ['close_all_user_connections', () => ['guest']],
    ['close_connection', (name: string) => [name]],
  ])('%s closes a new connection to another member', async (command, words) => {
    const opened = await toolSays(
      host(2),
      'eval',
      `{ok, Address} = amqp_uri:parse("amqp://guest:guest@127.0.0.1"), {ok, _} = amqp_connection:start(Address),
       rabbit_networking:connection_info_all([name]).`,
    );
    const name = /"(.* -> .*)"/.exec(opened)?.[1] ?? '';
    expect(name).toContain('127.0.0.1');
    const closed = await operator.run('-n', host(1).node, command, ...words(name), 'test', '--api-only');
    expect(closed).toMatchObject({ code: 0, stderr: '' });
    await until(
      'the connection to close',
      async () => !(await toolSays(host(2), 'list_connections', 'name')).includes(name),
    );
  });
});
