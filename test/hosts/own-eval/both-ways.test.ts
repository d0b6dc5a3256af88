import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { callTool } from '../../../src/cluster/tool-call.ts';
import { TimedOut } from '../../../src/errors.ts';
import { runTool } from '../../../src/machines/broker/rabbitmqctl.ts';
import type { Host, Output } from '../../../src/ssh/host.ts';
import { openHost } from '../../../src/ssh/ssh-host.ts';
import type { Lab } from '../../lab/lab.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { withLab } from '../../lab/with-lab.ts';

const values = [
  '{[], <<>>, "", ok, \'Quoted atom\', {error, reason}, {badrpc, nodedown}, #{1 => a, <<"k">> => #{}}, [a | b], <<1:3>>}.',
  '{0.1, -0.0, 1.0e300, 2.5e-10, -1, 1 bsl 200}.',
  '{"é日本😀", <<"é日本😀"/utf8>>, <<0, 255>>, "a\\"b\\\\c\\n", \'é\', "$HOME `id` %"}.',
  'lists:seq(1, 70000).',
  'lists:duplicate(70000, $a).',
  'io:format("~ts ~s ~p~n", [<<"é日本😀"/utf8>>, <<"é"/utf8>>, "é"]), io:put_chars([<<"ü"/utf8>>, 26085]), io:nl().',
  '[io:format("line ~s~n", [base64:encode(erlang:md5(<<N:32>>))]) || N <- lists:seq(1, 8000)], done.',
  'Me = self(), spawn(fun() -> io:format("child~n"), Me ! done end), receive done -> ok end.',
  '% a comment\nrabbit_vhost:list_names().',
];
const failures = ['io:format("before~n"), error(why).', 'throw(why).', 'exit(why).', 'why:undefined().', '1 = why.'];

const textOf = ({ code, stdout, stderr }: Output) => ({ code, stdout, stderr });

/** The first node of a lab, with a new connection and so a new choice between erl_call and the tool. */
function reach(lab: Lab, { user = 'ops', name = '' } = {}) {
  const machine = lab.hosts[0] as LabHost;
  const ssh = openHost({ host: machine.address, user, configFile: lab.sshConfigFile });
  onTestFinished(() => ssh.close());
  const programs: string[] = [];
  const run: Host['run'] = (argv, options) => {
    programs.push(argv[5] ?? '');
    return ssh.run(argv, options);
  };
  const node = { name: name || machine.node, host: { name: ssh.name, run } as Host, sudo: undefined };
  return {
    programs,
    ours: (expression: string, deadline = 200_000) => callTool(node, 'rabbitmqctl', ['eval', expression], { deadline }),
    tool: (expression: string) => runTool(ssh, 'rabbitmqctl', ['--node', node.name, 'eval', expression]),
  };
}

async function sh(lab: Lab, script: string): Promise<string> {
  const { code, stdout, stderr } = await (lab.hosts[0] as LabHost).run(['sh', '-ec', script]);
  if (code !== 0) throw new Error(`${script}: ${stderr}`);
  return stdout;
}

const signalBroker = (name: string) => `kill -${name} $(pgrep -u rabbitmq -f '[b]eam.* -s rabbit boot')`;
const complaints = "cat /var/log/rabbitmq/*.log | grep -ciE 'connection attempt|challenge|TLS server|handshake' || :";

for (const suite of ['bullseye', '3.13', '4.2', 'forky']) {
  withLab(suite, 'erl_call and the node tool', (lab) => {
    test('print the same, and the node logs no complaint', async () => {
      const { ours, tool, programs } = reach(lab());
      const before = await sh(lab(), complaints);
      for (const expression of values)
        expect(textOf(await ours(expression)), expression).toEqual(textOf(await tool(expression)));
      expect(new Set(programs)).toEqual(new Set(['erl_call']));
      expect(await sh(lab(), complaints)).toBe(before);
    });

    test('fail alike', async () => {
      const { ours, tool } = reach(lab());
      for (const expression of failures) {
        const [our, their] = [await ours(expression), await tool(expression)];
        expect([our.code, our.stdout, our.stderr], expression).toEqual([
          69,
          their.stdout,
          expect.stringMatching(/why/),
        ]);
        expect([69, 70], expression).toContain(their.code);
      }
      expect(textOf(await ours('1 +.'))).toEqual(textOf(await tool('1 +.')));
      await expect(ours('timer:sleep(20000).', 2000)).rejects.toThrow(TimedOut);
    });

    test('leave no atom behind for each call', async () => {
      const { ours } = reach(lab());
      const atoms = async () => Number((await ours('erlang:system_info(atom_count).')).stdout);
      const before = await atoms();
      for (let call = 0; call < 30; call++) await atoms();
      expect((await atoms()) - before).toBeLessThan(10);
    });

    test('do not repeat an expression whose connection was lost', async () => {
      const { ours } = reach(lab());
      const count = 'application:get_env(lost, calls, 0)';
      const before = Number((await ours(`${count}.`)).stdout);
      const lost = await ours(
        `application:set_env(lost, calls, ${count} + 1), [erlang:disconnect_node(N) || N <- nodes(hidden)].`,
      );
      expect([lost.code, Number((await ours(`${count}.`)).stdout)]).toEqual([69, before + 1]);
    });
  });
}

withLab('forky', 'the choice between erl_call and the node tool', (lab) => {
  const fallback = ['erl_call', 'rabbitmqctl', 'rabbitmqctl'];

  /** Asks twice, and returns the programs that ran. */
  async function programsFor(options: Parameters<typeof reach>[1] = {}): Promise<readonly string[]> {
    const { ours, programs } = reach(lab(), options);
    const before = await sh(lab(), complaints);
    expect([(await ours('1.')).stdout, (await ours('2.')).stdout]).toEqual(['1\n', '2\n']);
    expect(await sh(lab(), complaints)).toBe(before);
    return programs;
  }

  test.for([
    ['(rabbitmq) NOPASSWD: ALL', ['erl_call', 'erl_call']],
    ['(rabbitmq) NOPASSWD: /usr/lib/rabbitmq/bin/*', fallback],
    ['(ALL) ALL, (rabbitmq) NOPASSWD: /usr/lib/rabbitmq/bin/*', fallback],
    ['(ALL) NOPASSWD: ALL, !/usr/bin/sh, !/bin/sh', fallback],
  ] as const)('sudo refuses nothing with the rule %s', async ([rule, expected]) => {
    await sh(
      lab(),
      `useradd -m asker; cp -r /home/ops/.ssh /home/asker/; chown -R asker: /home/asker
      printf '%s\\n' 'Defaults:asker logfile=/var/log/asker' 'asker ALL=${rule}' >/etc/sudoers.d/asker`,
    );
    onTestFinished(async () => void (await sh(lab(), 'rm /etc/sudoers.d/asker /var/log/asker; userdel -rf asker')));
    expect(await programsFor({ user: 'asker' })).toEqual(expected);
    const log = await sh(lab(), 'cat /var/log/asker');
    expect(log).not.toMatch(/not allowed|password is required/);
    expect(log).not.toContain((await sh(lab(), 'cat ~rabbitmq/.erlang.cookie')).trim());
  });

  test('the tool reports a cookie that Erlang refuses', async () => {
    await sh(lab(), 'chmod 644 ~rabbitmq/.erlang.cookie');
    onTestFinished(async () => void (await sh(lab(), 'chmod 400 ~rabbitmq/.erlang.cookie')));
    expect((await reach(lab()).ours('1.')).code).not.toBe(0);
  });

  test.for(['before the call', 'during the call'])('the tool reports a node that freezes %s', async (when) => {
    onTestFinished(async () => void (await sh(lab(), signalBroker('CONT'))));
    if (when === 'before the call') await sh(lab(), signalBroker('STOP'));
    const answer = await reach(lab()).ours('os:cmd("kill -STOP " ++ os:getpid()), timer:sleep(1000).');
    expect([answer.code, answer.stderr]).toEqual([69, expect.stringContaining('unable to perform an operation')]);
  });

  describe('with other settings', () => {
    const file = '/etc/rabbitmq/rabbitmq-env.conf';
    const restart = (settings: string) =>
      sh(
        lab(),
        `systemctl stop rabbitmq-server; [ -e ${file}.usual ] || { touch ${file}; cp ${file} ${file}.usual; }
        cat ${file}.usual - >${file} <<'END'\n${settings}\nEND\nsystemctl reset-failed rabbitmq-server; systemctl start rabbitmq-server`,
      );
    afterAll(async () => {
      await restart('');
      await sh(lab(), `mv ${file}.usual ${file}; rm -rf /etc/rabbitmq/dist.* /var/lib/rabbitmq/mnesia/long@*`);
      await lab().hosts[0]?.awaitBroker();
    });
    const forBoth = (words: string) =>
      `RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="${words}"\nRABBITMQ_CTL_ERL_ARGS="${words}"`;

    test('TLS between nodes goes to the tool', async () => {
      await sh(
        lab(),
        `cd /etc/rabbitmq; openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=node -keyout dist.key -out dist.pem; chown rabbitmq dist.key
        echo '[{server,[{certfile,"/etc/rabbitmq/dist.pem"},{keyfile,"/etc/rabbitmq/dist.key"}]},{client,[{verify,verify_none}]}].' >dist.config`,
      );
      await restart(
        forBoth('-proto_dist inet_tls -ssl_dist_optfile /etc/rabbitmq/dist.config -kernel net_setuptime 60'),
      );
      expect(await programsFor()).toEqual(fallback);
    });

    test.for([
      ['a cookie in the arguments', forBoth('-setcookie another')],
      ['another port of epmd', 'export ERL_EPMD_PORT=4370'],
    ] as const)('%s goes to the tool', async ([, settings]) => {
      await restart(settings);
      expect(await programsFor()).toEqual(fallback);
    });

    test('a long name goes to erl_call', async () => {
      const name = `long@${lab().hosts[0]?.address}`;
      await restart(`USE_LONGNAME=true\nNODENAME=${name}`);
      expect(await programsFor({ name })).toEqual(['erl_call', 'erl_call']);
    });
  });
});
