import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { run } from '../lab/child-process.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { withLab } from '../lab/with-lab.ts';
import type { ConfigValues } from './config-file.ts';
import { Operator } from './operator.ts';
import { untilRunning, Watched } from './processes.ts';
import { expectRefusal } from './refusals.ts';
import { outputOf } from './states.ts';
import { lastHosts } from './two-hosts.ts';

// Uses bookworm: after failed logins, the sshd of trixie penalises the next client.
withLab('bookworm', 'SSH faults of a real host', (lab: () => Lab) => {
  let host: LabHost;
  const operators: Operator[] = [];

  beforeAll(() => {
    [host] = lastHosts(lab());
    version = ['on-node', '-n', host.node, '--', 'rabbitmqctl', 'version'];
  });
  afterAll(() => {
    for (const operator of operators) operator.leave();
  });

  const operatorWith = (ssh: ConfigValues = {}): Operator => {
    const operator = new Operator(lab(), { hosts: [host], ssh });
    operators.push(operator);
    return operator;
  };
  /** A command that needs SSH but not the broker. */
  let version: readonly string[] = [];
  const refused = (operator: Operator, code: number, argv: readonly string[], ...says: readonly (string | RegExp)[]) =>
    expectRefusal(operator, argv, code, host.address, ...says);

  test('refuses an unknown host key with its fingerprint, unless new keys are allowed', async () => {
    const operator = operatorWith({ known_hosts: ['known_hosts'] });
    const knownHosts = join(operator.home, 'known_hosts');
    writeFileSync(knownHosts, '');
    const key = await fingerprint(host);
    await refused(operator, 77, version, /host key of .* is not known/, key, /--accept-new-host-keys/);
    expect(readFileSync(knownHosts, 'utf8')).toBe('');
    expect(await operator.run('--accept-new-host-keys', ...version)).toMatchObject({ code: 0 });
    expect(await operator.run(...version)).toMatchObject({ code: 0, stdout: `${lab().version}\n` });
  });

  test('always refuses a changed host key', async () => {
    const before = await fingerprint(host);
    await shell(
      host,
      'mkdir /root/keys && mv /etc/ssh/ssh_host_* /root/keys && ssh-keygen -A && systemctl restart ssh',
    );
    try {
      await host.awaitSsh();
      const says = [/HAS CHANGED: nothing was sent/, before, await fingerprint(host), /ssh-keygen -R/];
      await refused(operatorWith(), 77, version, ...says);
      await refused(operatorWith(), 77, ['--accept-new-host-keys', ...version], ...says);
    } finally {
      await shell(
        host,
        'rm /etc/ssh/ssh_host_* && mv /root/keys/* /etc/ssh && rmdir /root/keys && systemctl restart ssh',
      );
      await host.awaitSsh();
    }
    expect(await operatorWith().run(...version)).toMatchObject({ code: 0 });
  });

  test('lists the keys it tried when the login is refused', async () => {
    const operator = operatorWith({ identity: ['stranger'] });
    const key = join(operator.home, 'stranger');
    await run(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', key]);
    await refused(
      operator,
      77,
      version,
      /refused the login as ops/,
      /Tried: .*stranger/,
      /The server accepts: publickey/,
    );
  });

  test('explains that sudo requires a password', async () => {
    for (const user of ['pwsudo', 'nosudo']) {
      await refused(operatorWith({ user }), 77, version, /^Error: sudo on .*requires a password/, /\/etc\/sudoers\.d/);
    }
    // A command that HTTP can answer does not need sudo.
    expect(await operatorWith({ user: 'nosudo' }).run('list_vhosts', '-q')).toMatchObject({ code: 0, stderr: '' });
  });

  test('reports missing node tools', async () => {
    const tools = '/usr/lib/rabbitmq/bin';
    await shell(host, `mv ${tools}/rabbitmqctl ${tools}/elsewhere`);
    try {
      await refused(operatorWith(), 69, version, /has no rabbitmqctl/);
    } finally {
      await shell(host, `mv ${tools}/elsewhere ${tools}/rabbitmqctl`);
    }
  });

  test('reports a stopped sshd', async () => {
    await host.stopSsh();
    try {
      const operator = operatorWith();
      await refused(operator, 69, version, /:22 refuses connections/, /Check that sshd is listening/);
      // HTTP has no pid and the fallback fails: the error reports both.
      const both = await operator.run('list_queues', 'pid');
      expect(both).toMatchObject({ code: 69, stdout: '' });
      expect(both.stderr).toMatch(/HTTP .* pid[\s\S]*refuses connections/);
    } finally {
      await host.startSsh();
    }
  });

  test('warns that the command may have run if the connection is lost', async () => {
    const operator = operatorWith();
    const command = new Watched(
      operator.start('on-node', '-n', host.node, '--', 'rabbitmqctl', 'eval', 'timer:sleep(60000).'),
    );
    await untilRunning(host, 'timer:sleep');
    await host.run(['pkill', '-KILL', '-u', 'ops', '-x', 'sshd(-session)?']);
    const { code, stderr } = await command.ended;
    expect({ code, stderr }).toEqual({ code: 69, stderr: expect.stringMatching(/lost|closed/) });
    expect(stderr).toContain(host.address);
    expect(stderr).toMatch(/may have run/);
    await host.run(['pkill', '-KILL', '-f', 'timer:sleep']);
  });
});

/** Returns the fingerprint of the host's key, as ssh-keygen prints it. */
async function fingerprint(host: LabHost): Promise<string> {
  const listed = await host.run(['ssh-keygen', '-lf', '/etc/ssh/ssh_host_ed25519_key.pub']);
  const [, key] = outputOf('ssh-keygen', listed).split(' ');
  if (!key) throw new Error(`no fingerprint in ${listed.stdout}`);
  return key;
}

async function shell(host: LabHost, line: string): Promise<void> {
  outputOf(line, await host.run(['sh', '-ec', line]));
}
