import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { withLab } from '../lab/with-lab.ts';
import { Operator } from './operator.ts';
import { ensureAlone, outputOf } from './states.ts';
import { lastHosts } from './two-hosts.ts';

withLab('bookworm', 'a command from a third-party plugin', (lab: () => Lab) => {
  let host: LabHost;
  let operator: Operator;

  const sh = async (line: string, input?: string) =>
    outputOf(line, await host.run(['sh', '-ec', line], input === undefined ? {} : { input }));

  beforeAll(async () => {
    [host] = lastHosts(lab());
    await ensureAlone(host);
    operator = new Operator(lab(), { hosts: [host] });
    await sh(`mkdir -p ${plugin}/ebin; cat > ${plugin}/ebin/greeting.app`, application);
    await sh(`cd ${plugin}/ebin; cat > ${module}.erl; erlc ${module}.erl`, source);
    await sh('rabbitmq-plugins enable greeting');
  });
  afterAll(async () => {
    await sh('rabbitmq-plugins disable greeting');
    await sh(`rm -r ${plugin}`);
    operator.leave();
  });

  test('runs on the given node with unchanged output', async () => {
    const argv = ['greet', "all of 'you' é", '--formatter', 'json'];
    // Since 4.0, Debian's rabbitmqctl does not search the plugins directory by default.
    const inPlugins = `exec rabbitmqctl --plugins-dir "${plugins}" "$@"`;
    const theirs = await host.run(['sh', '-c', inPlugins, 'sh', ...argv]);
    expect(theirs).toMatchObject({ code: 0, stdout: expect.stringContaining(`of 'you' é, says ${host.node}`) });
    // `greet` resembles `reset`, but rabbitctl must still ask the node instead of assuming a typo.
    for (const words of [
      ['-n', host.node, ...argv],
      [...argv, '-n', host.node],
      ['-q', '-n', host.node, ...argv],
      ['on-node', '-n', host.node, '--', 'rabbitmqctl', ...argv],
    ]) {
      const { code, stdout } = await operator.run(...words);
      expect({ words, code, stdout }).toEqual({ words, code: 0, stdout: theirs.stdout });
    }
    const { code, stdout } = await operator.run('greet', 'you', '--quiet', '--nodes', host.node);
    expect({ code, stdout }).toEqual({ code: 0, stdout: `${host.node}: you, says ${host.node}\n` });
  });

  test('rejects wrong arguments and unknown commands like the node tool', async () => {
    const { code, stderr } = await operator.run('-n', host.node, 'greet');
    expect({ code, stderr }).toEqual({ code: 64, stderr: expect.stringContaining('not enough arguments') });
    const unknown = await operator.run('-n', host.node, 'wxyz_of_nobody');
    expect(unknown.code).toBe(64);
    // Without -n, rabbitctl asks no node.
    expect((await operator.run('greet', 'you')).stderr).toContain("Command 'greet' not found");
  });
});

const plugins = '$(ls -d /usr/lib/rabbitmq/lib/rabbitmq_server-*/plugins)';
const plugin = `${plugins}/greeting-1.0.0`;
const module = 'Elixir.RabbitMQ.CLI.Ctl.Commands.GreetCommand';

const application = `{application, greeting, [{description, "Greets"}, {vsn, "1.0.0"}, {modules, ['${module}']},
  {registered, []}, {applications, [kernel, stdlib, rabbit]}]}.
`;

/** The command's module, in the form that Erlang plugins use. */
const source = `-module('${module}').
-behaviour('Elixir.RabbitMQ.CLI.CommandBehaviour').
-export([usage/0, validate/2, merge_defaults/2, banner/2, run/2, switches/0, aliases/0, output/2, scopes/0]).
usage() -> <<"greet NAME">>.
scopes() -> [ctl].
switches() -> [].
aliases() -> [].
validate([_], _) -> ok;
validate([], _) -> {validation_failure, not_enough_args};
validate(_, _) -> {validation_failure, too_many_args}.
merge_defaults(Args, Options) -> {Args, Options}.
banner(_, _) -> <<"Greeting ...">>.
run([Name], #{node := Node}) -> {ok, Name, rpc:call(Node, erlang, node, [])}.
output({ok, Name, Node}, _) -> {ok, <<Name/binary, ", says ", (atom_to_binary(Node))/binary>>}.
`;
