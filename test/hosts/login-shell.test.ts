import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { printInLoginShells, quietLoginShells } from '../lab/printing-shell.ts';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { countMessages, publishAll } from '../traffic/messages-kept.ts';
import { asAdministrator } from './as-administrator.ts';
import { clusterOfTwo } from './cluster-of-two.ts';
import { Operator } from './operator.ts';
import { runningMembers } from './states.ts';

withLab('trixie', 'the output of a login shell', (lab) => {
  let hosts: readonly LabHost[] = [];
  let place = '';
  const operators = new Map<string, Operator>();

  clusterOfTwo(lab, ({ first, second }) => {
    hosts = [first, second];
  });
  beforeAll(async () => {
    await printInLoginShells(hosts);
    place = mkdtempSync(join(tmpdir(), 'rabbitctl-login-shell-'));
    // ssh2 does not support KnownHostsCommand, so this option makes rabbitctl use the system's ssh.
    const configFile = join(place, 'ssh_config');
    writeFileSync(configFile, `Include ${lab().sshConfigFile}\nHost *\n  KnownHostsCommand /bin/true\n`);
    for (const [way, ssh] of [['ssh2', {}] as const, ['ssh', { config_file: configFile }] as const]) {
      operators.set(way, new Operator(lab(), { hosts, ssh }));
      operators.set(`${way} alone`, new Operator(lab(), { hosts, ssh, api: { url: 'http://{host}:1' } }));
    }
  });
  afterAll(async () => {
    for (const operator of operators.values()) operator.leave();
    if (place !== '') rmSync(place, { recursive: true, force: true });
    await quietLoginShells(hosts);
  });

  describe.each(['ssh2', 'ssh'])('over %s', (way) => {
    const run = async (name: string, ...argv: readonly string[]) => {
      const finished = await (operators.get(name) as Operator).run('-n', hosts[0]?.node ?? '', ...argv);
      expect(finished).toMatchObject({ code: 0 });
      return finished.stdout;
    };

    test('is removed from the output of node tools, and shown with --debug', async () => {
      expect(JSON.parse(await run(way, 'list_queues', 'name', 'pid', '--formatter', 'json'))).toEqual([]);
      expect(await run(way, '-q', 'eval', 'node().')).toBe(`${hosts[0]?.node}\n`);
      const list = ['--', 'rabbitmqctl', 'list_vhosts', '--formatter', 'json'];
      const all = await (operators.get(way) as Operator).run('on-node', '--all-nodes', '--json', ...list);
      expect(JSON.parse(all.stdout)).toEqual(Object.fromEntries(hosts.map(({ node }) => [node, [{ name: '/' }]])));
      const debug = await (operators.get(way) as Operator).run('--debug', '-n', hosts[1]?.node ?? '', 'eval', '1.');
      expect(debug.stderr).toContain('discarded stdout from before the command started: "Last login: Monday');
      expect(debug.stderr.includes('(via ssh)')).toBe(way === 'ssh');
    });

    test('does not get into files: definitions and archives', async () => {
      const file = join(place, `${way}.json`);
      await run(`${way} alone`, 'export_definitions', file);
      expect(JSON.parse(readFileSync(file, 'utf8'))).toMatchObject({ vhosts: [{ name: '/' }] });
      const backup = join(place, `backup-${way}`);
      await run(way, 'backup', backup);
      for (const { node } of hosts) {
        const archive = join(backup, 'nodes', node, 'configuration.tar.gz');
        expect(execFileSync('tar', ['tzf', archive], { encoding: 'utf8' })).toContain('etc/rabbitmq/enabled_plugins');
      }
    });
  });

  test.runIf(runsTier('all'))('does not get into the cookie that add-node --sync-cookie copies', async () => {
    const [newcomer, member] = lab().hosts as readonly [LabHost, LabHost];
    const cookie = '/var/lib/rabbitmq/.erlang.cookie';
    const operator = new Operator(lab(), { hosts: lab().hosts });
    operators.set('all hosts', operator);
    await printInLoginShells([newcomer]);
    try {
      await newcomer.killBroker();
      await newcomer.run(['sh', '-c', `printf ANOTHERCOOKIE > ${cookie}`]);
      await newcomer.startBroker();
      const broker = { address: member.address, username: lab().username, password: lab().password };
      await asAdministrator(lab(), member)('PUT', 'queues/%2F/kept', { durable: true });
      await publishAll(broker, 'kept', 100);
      const { code, stdout, stderr } = await operator.run(
        '-n',
        member.node,
        'add-node',
        newcomer.node,
        '--sync-cookie',
        '--yes',
      );
      expect(code, stdout + stderr).toBe(0);
      const cookieOf = async (host: LabHost) => (await host.run(['cat', cookie])).stdout.trim();
      expect(await cookieOf(newcomer)).toBe(await cookieOf(member));
      expect(await runningMembers(member)).toContain(newcomer.node);
      expect(
        await countMessages({ ...broker, address: newcomer.address }, 'kept', { expected: 100, isStream: false }),
      ).toBe(100);
    } finally {
      await quietLoginShells([newcomer]);
      await lab().reset();
    }
  });
});
