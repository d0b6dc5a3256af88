import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, test } from 'vitest';
import { run } from '../lab/child-process.ts';
import { installWithoutStarting } from '../lab/debian-packages.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { tcshPackages } from '../lab/packages.ts';
import { reportToStderr } from '../lab/report.ts';
import { withLab } from '../lab/with-lab.ts';
import { clusterOfTwo } from './cluster-of-two.ts';
import { Operator } from './operator.ts';
import { ensureAlone, outputOf, toolSays } from './states.ts';

const sh = async (host: LabHost, script: string) => outputOf(script, await host.run(['sh', '-ec', script]));

withLab('trixie', 'in place of the node tools', (lab) => {
  /** Runs a shell line here, and a script as root on the host with that line's output. */
  const pipeTo = (host: LabHost, line: string, script: string) =>
    run(['sh', '-ec', `${line} | ssh -F "$1" "$2" "sudo sh -ec '${script}'"`, 'sh', lab().sshConfigFile, host.name]);

  test('Puppet manages a user through the links, with guest deleted and no login', async ({ onTestFinished }) => {
    await installWithoutStarting(['puppet-module-puppetlabs-rabbitmq'], 'puppet', reportToStderr);
    const host = lab().host(`${lab().prefix}1`);
    await ensureAlone(host);
    const operator = new Operator(lab(), { hosts: [host], anonymous: true });
    onTestFinished(async () => {
      operator.leave();
      await host.reset();
    });
    await toolSays(host, 'delete_user', 'guest');
    writeFileSync(
      join(operator.home, 'user.pp'),
      `rabbitmq_user { 'app': password => 'secret', tags => ['monitoring'] }`,
    );
    // Empty stored facts keep Facter from surveying this machine, which includes the addresses of cloud metadata.
    const facts = '--certname test --facts_terminus json --client_datadir "$HOME" --server_datadir "$HOME"';
    const apply = `cd; mkdir -p facts; echo '{"name":"test","values":{}}' > facts/test.json
      "$@" install-links "$HOME" >/dev/null
      PATH=$HOME:$PATH RABBITMQ_NODENAME=${host.node} puppet apply ${facts} --detailed-exitcodes user.pp`;
    const expectExit = async (wanted: number) => {
      const { code, stdout, stderr } = await operator.shell(apply, 600);
      expect(code, stdout + stderr).toBe(wanted);
    };
    // 2 means that Puppet changed something.
    await expectExit(2);
    expect(await toolSays(host, 'list_users')).toContain('app\t[monitoring]');
    await toolSays(host, 'authenticate_user', 'app', 'secret');
    await expectExit(0);
  });

  describe('on a machine of the cluster', () => {
    let first: LabHost;
    let second: LabHost;
    clusterOfTwo(lab, (taken) => {
      ({ first, second } = taken);
    });
    afterAll(() => first.run(['rm', '-rf', '/opt/drop-in', '/etc/rabbitmq/rabbitmq-env.conf']));
    const typed = (line: string) =>
      first.run(['sh', '-c', `PATH=/opt/drop-in/bin:$PATH; export LD_LIBRARY_PATH=/opt/drop-in/lib; ${line}`]);

    test('reaches another member through the cookie', async () => {
      const root = fileURLToPath(new URL('../..', import.meta.url));
      const place = '/opt/drop-in/rabbitctl';
      await pipeTo(first, `tar -C '${root}' -c bin dist package.json`, `mkdir -p ${place}; tar -x -C ${place}`);
      await pipeTo(first, `cat '${process.execPath}'`, 'install -D /dev/stdin /opt/drop-in/bin/node');
      // The hosts lack this library, which Node.js needs.
      const [atomic] = /\/\S+\/libatomic\.so\.1/.exec(await run(['ldd', process.execPath])) ?? [];
      if (atomic) await pipeTo(first, `cat '${atomic}'`, 'install -D /dev/stdin /opt/drop-in/lib/libatomic.so.1');
      await sh(first, `ln -s ${place}/bin/run.js /opt/drop-in/bin/rabbitctl`);
      outputOf('install-links', await typed('rabbitctl install-links /opt/drop-in/bin'));
      await toolSays(first, 'delete_user', 'guest');
      for (const name of ['rabbitmqctl', 'rabbitctl']) {
        const stderr = name === 'rabbitctl' ? expect.stringContaining('through the Erlang cookie') : '';
        const answer = { code: 0, stdout: `${second.node}\n`, stderr: '' };
        expect(await typed(`${name} -n ${second.node} eval 'node().'`)).toEqual({ ...answer, stderr });
        expect(await typed(`${name} -n ${second.node} -q add_user ${name} secret`)).toEqual({ ...answer, stdout: '' });
        await toolSays(second, 'authenticate_user', name, 'secret');
      }
      // This would change the files of the wrong machine.
      expect(await typed(`rabbitctl -n ${second.node} plugins enable rabbitmq_top`)).toMatchObject({ code: 77 });
    });

    test.each([
      ['NODENAME=app@localhost', 'app@localhost'],
      ['NODENAME=computed@$(hostname -s)', 'computed@HOST'],
      ['USE_LONGNAME=true\nNODENAME=long@127.0.0.1', "'long@127.0.0.1'"],
    ])('takes the node of rabbitmq-env.conf: %j', async (text, name) => {
      await first.stopBroker();
      await first.run(['tee', '/etc/rabbitmq/rabbitmq-env.conf'], { input: `${text}\n` });
      await first.startBroker();
      const stdout = `${name.replace('HOST', first.name)}\n`;
      const script = `rabbitmqctl await_startup && rabbitmqctl -q delete_user guest && rabbitmqctl -q add_user a b &&
          rabbitmqctl eval 'node().'`;
      expect(await typed(script)).toEqual({ code: 0, stdout, stderr: '' });
    });
  });

  describe('with the login that ssh uses', () => {
    const addUser = (host: LabHost, name: string, shell: string, defaults = '') =>
      sh(
        host,
        `useradd -m -p '*' -s ${shell} ${name}; cp -r ~ops/.ssh ~${name}; chown -R ${name} ~${name}/.ssh
        printf '%s\\n' '${defaults}' '${name} ALL=(ALL:ALL) NOPASSWD: ALL' > /etc/sudoers.d/${name}`,
      );
    const host = () => lab().host(`${lab().prefix}1`);
    afterAll(() => host().run(['sh', '-c', 'for u in csh notty; do userdel -rf $u; rm -f /etc/sudoers.d/$u; done']));

    test('works with tcsh', async ({ onTestFinished }) => {
      for (const file of await tcshPackages(lab().suite))
        await pipeTo(host(), `cat '${file}'`, 'cat > /tmp/one.deb; dpkg -i /tmp/one.deb');
      await addUser(host(), 'csh', '/usr/bin/tcsh');
      const operator = new Operator(lab(), { hosts: [host()], ssh: { user: 'csh' } });
      onTestFinished(() => operator.leave());
      const answer = await operator.run('-n', host().node, 'eval', 'length("!a\\\\b\n\'").');
      expect(answer).toEqual({ code: 0, stdout: '6\n', stderr: '' });
      for (const argv of [['stop-node', host().node, '--yes'], ['start-node', host().node], ['doctor']])
        expect(await operator.run(...argv)).toMatchObject({ code: 0 });
    });

    test('advises a line against requiretty that works', async ({ onTestFinished }) => {
      await addUser(host(), 'notty', '/bin/bash', 'Defaults:notty requiretty');
      const operator = new Operator(lab(), { hosts: [host()], ssh: { user: 'notty' } });
      onTestFinished(() => operator.leave());
      const ask = () => operator.run('-n', host().node, 'eval', '1.');
      const advised = /Defaults:USER \S+/.exec((await ask()).stderr)?.[0] ?? '';
      await sh(host(), `echo '${advised.replace('USER', 'notty')}' >> /etc/sudoers.d/notty`);
      expect(await ask()).toEqual({ code: 0, stdout: '1\n', stderr: '' });
    });

    test('uses an open ControlMaster, also for a tunnel, and leaves it open', async ({ onTestFinished }) => {
      const place = new Operator('');
      const file = join(place.home, 'ssh_config');
      const withoutKey = readFileSync(lab().sshConfigFile, 'utf8').replace(/IdentityFile .*/g, 'IdentityFile none');
      writeFileSync(file, `ControlPath ${place.home}/%C\nIdentityAgent none\n${withoutKey}`);
      const operator = new Operator(lab(), { hosts: [host()], ssh: { config_file: file } });
      onTestFinished(() => [place, operator].forEach((one) => void one.leave()));
      const ssh = (options: string) => `ssh -F ${file} -l ops ${options} ${host().address} </dev/null >/dev/null 2>&1`;
      expect(await operator.run('-n', host().node, 'eval', '1.')).toMatchObject({ code: 77 });
      await run(['sh', '-c', ssh(`-i ${lab().keyFile} -M -N -f`)]);
      try {
        expect(await operator.run('-n', host().node, 'eval', '1.')).toEqual({ code: 0, stdout: '1\n', stderr: '' });
        expect(await operator.run('--tunnel', '--api-only', 'list_vhosts')).toMatchObject({ code: 0, stderr: '' });
      } finally {
        // This fails if rabbitctl has closed the master.
        await run(['sh', '-c', ssh('-O exit')]);
      }
    });
  });
});
