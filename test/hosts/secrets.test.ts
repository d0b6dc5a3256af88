import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { withLab } from '../lab/with-lab.ts';
import { watchCommandLines } from './command-lines.ts';
import { closeToOutside, openToAll } from './management-port.ts';
import { Operator } from './operator.ts';
import { Watched } from './processes.ts';
import { ensureAlone, toolSays } from './states.ts';
import { lastHosts } from './two-hosts.ts';

const newPassword = 'n3w-S3cret-of-alice';

withLab('trixie', 'passwords', (lab: () => Lab) => {
  let host: LabHost;
  let byFile: Operator;
  let byCommand: Operator;
  let anonymous: Operator;

  beforeAll(async () => {
    [host] = lastHosts(lab());
    await ensureAlone(host);
    byFile = new Operator(lab(), { hosts: [host] });
    const script = join(byFile.home, 'print-password');
    writeFileSync(script, `#!/bin/sh\ncat '${lab().passwordFile}'\n`);
    chmodSync(script, 0o700);
    byCommand = new Operator(lab(), { hosts: [host], api: { password_command: [script] } });
    anonymous = new Operator(lab(), { hosts: [host], anonymous: true });
  });
  afterAll(() => {
    for (const operator of [byFile, byCommand, anonymous]) operator?.leave();
  });

  const mayLogIn = async (user: string, password: string) => {
    expect(await host.ctl('authenticate_user', user, password)).toMatchObject({ code: 0 });
    await toolSays(host, 'delete_user', user);
  };

  test('add_user takes the password from stdin', async () => {
    const added = await byFile.runAs({ input: `${newPassword}\n` }, 'add_user', 'alice');
    expect(added).toMatchObject({ code: 0, stderr: '' });
    await mayLogIn('alice', newPassword);
  });

  test('add_user prompts for the password on a terminal, and does not echo it', async () => {
    const command = new Watched(byFile.onTerminal('add_user', 'alice'));
    await command.says('Password: ');
    command.child.stdin.write(`${newPassword}\r`);
    const { code, stdout } = await command.ended;
    expect({ code, stdout }).toEqual({ code: 0, stdout: expect.stringContaining('Adding user "alice"') });
    expect(stdout).not.toContain(newPassword);
    await mayLogIn('alice', newPassword);
  });

  test('prompts for a missing API password without echo', async () => {
    const command = new Watched(anonymous.onTerminal('--username', lab().username, 'list_vhosts'));
    await command.says(`Password for ${lab().username}: `);
    command.child.stdin.write(`${lab().password}\r`);
    const { code, stdout } = await command.ended;
    expect({ code, stdout }).toEqual({ code: 0, stdout: expect.stringContaining('Listing vhosts') });
    expect(stdout).not.toContain(lab().password);
  });

  test('Ctrl-C at the prompt exits with 130 and adds no user', async () => {
    const command = new Watched(byFile.onTerminal('add_user', 'alice'));
    await command.says('Password: ');
    command.child.stdin.write('\u0003');
    expect(await command.ended).toMatchObject({ code: 130 });
    expect(await toolSays(host, 'list_users')).not.toContain('alice');
  });

  test('no secret appears in local or remote command lines, or in --debug output', async () => {
    const secrets = [lab().password, newPassword];
    const watch = watchCommandLines(secrets);
    const password = readFileSync(lab().passwordFile, 'utf8');
    const asOps = ['--username', lab().username, '--debug'];
    const said: string[] = [];
    const done = async (ended: Promise<{ code: number; stdout: string; stderr: string }>) => {
      const { code, stdout, stderr } = await ended;
      said.push(stdout, stderr);
      expect({ code, stderr }).toMatchObject({ code: 0 });
    };
    await done(byFile.run('--debug', 'list_vhosts'));
    await done(byCommand.run('--debug', 'list_vhosts'));
    await done(anonymous.runAs({ env: { RABBITCTL_PASSWORD: password.trim() } }, ...asOps, 'list_vhosts'));
    await done(anonymous.runAs({ input: password }, ...asOps, '--password-stdin', 'list_vhosts'));
    await done(byFile.runAs({ input: `${newPassword}\n` }, '--debug', 'add_user', 'alice'));
    await toolSays(host, 'delete_user', 'alice');
    // Now through the node tool.
    await closeToOutside(host);
    await done(byFile.runAs({ input: `${newPassword}\n` }, '--debug', 'add_user', 'alice')).finally(() =>
      openToAll(host),
    );
    expect(said.join('')).toContain('own rabbitmqctl');
    for (const secret of secrets) expect(said.join('')).not.toContain(secret);
    expect(watch.end()).toEqual([]);
    await mayLogIn('alice', newPassword);
  });

  test('failing commands print no secret, plain or encoded', async () => {
    const encoded = Buffer.from(`${lab().username}:${lab().password}`).toString('base64');
    const wrong = 'wr0ng-S3cret-of-ops';
    const secrets = [lab().password, newPassword, wrong, encoded];
    const failed = async (ended: ReturnType<Operator['run']>, code: number) => {
      const { stdout, stderr, ...rest } = await ended;
      expect({ ...rest, stderr }).toMatchObject({ code });
      for (const secret of secrets) expect(stdout + stderr).not.toContain(secret);
    };
    await toolSays(host, 'add_user', 'alice', newPassword);
    // A password typed on the command line must not be repeated.
    await failed(byFile.run('--debug', 'add_user', 'alice', newPassword, 'surplus'), 64);
    await failed(byFile.run('--debug', 'add_user', 'alice', newPassword, `--${newPassword}`), 64);
    const watch = watchCommandLines(secrets);
    const adding = { input: `${newPassword}\n` };
    await failed(byFile.runAs(adding, '--debug', 'add_user', 'alice'), 70);
    await failed(byFile.runAs(adding, '--debug', 'add_user', 'alice', '--formatter', 'json'), 69);
    const refused = { env: { RABBITCTL_PASSWORD: wrong } };
    await failed(anonymous.runAs(refused, '--debug', '--username', lab().username, 'list_users'), 77);
    const url = `http://${lab().username}:${wrong}@${host.address}:15672`;
    await failed(anonymous.runAs({ env: { RABBITCTL_URL: url } }, '--debug', 'list_users'), 77);
    await failed(anonymous.runAs({ env: { RABBITCTL_URL: url } }, '--debug', '--api-only', 'stop_app'), 64);
    // Through the node tool: first it refuses, then it cannot be started.
    await closeToOutside(host);
    await failed(byFile.runAs(adding, '--debug', 'add_user', 'alice'), 70).finally(() => openToAll(host));
    await failed(byFile.runAs(adding, '--debug', '--ssh', 'nosudo@', 'add_user', 'alice'), 64);
    expect(watch.end()).toEqual([]);
    await toolSays(host, 'delete_user', 'alice');
  });

  test('watchCommandLines detects a secret', async () => {
    const watch = watchCommandLines([newPassword]);
    await host.run(['sh', '-c', 'sleep 0.2', newPassword]);
    expect(watch.end()).not.toEqual([]);
  });
});
