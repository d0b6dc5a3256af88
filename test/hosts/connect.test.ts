import { once } from 'node:events';
import { readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { Operator } from './operator.ts';
import { ensureAlone, withoutEscapes } from './states.ts';

withLab('trixie', 'connect', (lab) => {
  const host = () => lab().hosts[0] as LabHost;
  let admin: Operator;

  beforeAll(async () => {
    await ensureAlone(host());
    admin = new Operator(lab(), { hosts: [host()] });
    for (const line of ['add_vhost first-day', `set_permissions -p first-day ${lab().username} .* .* .*`])
      expect(await admin.run(...line.split(' '))).toMatchObject({ code: 0 });
    expect(await admin.run('declare_queue', '-p', 'first-day', 'invoices')).toMatchObject({ code: 0 });
  });
  afterAll(async () => {
    await admin?.run('delete_vhost', 'first-day');
    admin?.leave();
  });

  test('three commands on a terminal lead from an empty home directory to a described queue', async () => {
    const newcomer = new Operator();
    onTestFinished(() => newcomer.leave());
    expect(readdirSync(newcomer.home)).toEqual([]);
    const type = async (argv: readonly string[], answers: Readonly<Record<string, string>> = {}, exitCode = 0) => {
      const terminal = newcomer.onTerminal(...argv, '--no-pager');
      const closed = once(terminal, 'close');
      let screen = '';
      terminal.stdout.on('data', (chunk) => (screen += chunk));
      for (const [prompt, answer] of Object.entries(answers)) {
        await until(prompt, () => screen.includes(prompt));
        terminal.stdin.write(`${answer}\r`);
      }
      const [code] = await closed;
      expect({ code, screen }).toMatchObject({ code: exitCode });
      return withoutEscapes(screen);
    };

    const { username, password } = lab();
    const answers = { 'User [guest]: ': username, [`Password for ${username}: `]: password };
    const connected = await type(['connect', `http://${host().address}:15672/#/queues`, '--name', 'prod'], answers);
    expect(connected).toMatch(new RegExp(`${host().node} +works +fails.*SSH to every member would let you use`, 's'));
    const folder = join(newcomer.home, '.config/rabbitctl');
    expect(connected + readFileSync(join(folder, 'config.toml'), 'utf8')).not.toContain(password);
    expect(statSync(join(folder, 'secrets/prod')).mode & 0o777).toBe(0o600);

    expect(await type(['describe-queue', 'invoices'], {}, 65)).toContain('Use -p first-day');
    expect(await type(['describe-queue', '-p', 'first-day', 'invoices'])).toMatch(/Queue invoices.*Consumers/s);
  });

  test('a default virtual host reaches HTTP and the node tool', async () => {
    const operator = new Operator(`[defaults.ssh]\nconfig_file = "${lab().sshConfigFile}"\n`);
    onTestFinished(() => operator.leave());
    const login = ['--username', lab().username, '--password-file', lab().passwordFile];
    const url = `http://${host().address}:15672`;
    const refused = await operator.run('connect', host().address, '--yes', ...login);
    expect(refused).toMatchObject({ code: 69, stderr: expect.stringContaining(`with ${url} as the address`) });
    const connected = await operator.run('connect', url, '--name', 'prod', '-p', 'first-day', ...login);
    expect(connected).toMatchObject({ code: 0, stdout: expect.stringMatching(/works +works/) });
    for (const columns of [['name'], ['name', 'pid']])
      expect((await operator.run('list_queues', ...columns)).stdout).toMatch(/vhost first-day.*invoices/s);
    rmSync(operator.configFile);
    expect(await operator.run('use-cluster', 'prod')).toMatchObject({ code: 78 });
  });
});
