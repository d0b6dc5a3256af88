import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { withLab } from '../lab/with-lab.ts';
import { Operator } from './operator.ts';
import { untilGone, untilRunning, Watched } from './processes.ts';
import { ensureAlone } from './states.ts';

const ctrlC = '\u0003';
/** The shell's answer, as opposed to the echoed input. */
const columns = (count: number) => `{ok,${count}}`;

// Uses the newest Debian and Erlang, because they differ from older releases in what ends a program.
withLab('forky', 'terminals', (lab: () => Lab) => {
  let host: LabHost;
  let operator: Operator;
  let bySystemsSsh: Operator;

  beforeAll(async () => {
    // A lab of this suite may have only one host.
    [host] = lab().hosts as [LabHost];
    await ensureAlone(host);
    operator = new Operator(lab(), { hosts: [host] });
    // ssh2 does not support this option, so rabbitctl uses the system's ssh.
    const config = join(operator.home, 'ssh_config');
    writeFileSync(config, `Host *\n  VerifyHostKeyDNS yes\nInclude ${lab().sshConfigFile}\n`);
    bySystemsSsh = new Operator(lab(), { hosts: [host], ssh: { config_file: config } });
  });
  afterAll(() => {
    operator?.leave();
    bySystemsSsh?.leave();
  });

  const onTerminal = (...argv: readonly string[]) => new Watched(operator.onTerminal('-n', host.node, ...argv));

  test.each(['ssh2', 'the system’s ssh'])(
    'remote_shell over %s follows the size of the local terminal',
    async (way) => {
      const theirs = way === 'ssh2' ? operator : bySystemsSsh;
      const shell = new Watched(theirs.onTerminal('-n', host.node, '--debug', 'remote_shell'));
      await shell.says(/1> $/);
      expect(shell.stdout.includes("using the system's ssh")).toBe(theirs === bySystemsSsh);
      shell.child.stdin.write('io:columns().\r');
      await shell.says(columns(100));
      await theirs.resizeTerminal(30, 71);
      // The shell gets the new size a moment later.
      await expect
        .poll(() => {
          shell.child.stdin.write('io:columns().\r');
          return shell.stdout;
        }, poll)
        .toContain(columns(71));
      shell.child.stdin.write('\u0007');
      await shell.says('-->');
      shell.child.stdin.write('q\r');
      expect(await shell.ended).toMatchObject({ code: 0 });
      await untilGone(host, 'remote_shell');
    },
  );

  test('Ctrl-C in remote_shell goes to the tool, whose exit code is passed on', async () => {
    const shell = onTerminal('remote_shell');
    await shell.says(/1> $/);
    shell.child.stdin.write(ctrlC);
    // Ctrl-C ends the node tool, as it does when the tool runs directly on the host.
    expect(await shell.ended).toMatchObject({ code: 130 });
    await untilGone(host, 'remote_shell');
  });

  test('observer draws until q', async () => {
    const observer = onTerminal('observer');
    await observer.says(/q\(quit\)/);
    await operator.resizeTerminal(30, 71);
    observer.child.stdin.write('q\r');
    expect(await observer.ended).toMatchObject({ code: 0, stdout: expect.stringContaining('Disconnected') });
    await untilGone(host, 'observer');
  });

  test('closing the terminal ends the remote command', async () => {
    const observer = onTerminal('observer');
    await observer.says(/q\(quit\)/);
    observer.child.kill('SIGKILL');
    await untilGone(host, 'observer');
  });

  test.each(['consume_event_stream', 'log_tail_stream'])('Ctrl-C ends %s with 130, also on the host', async (name) => {
    const stream = onTerminal(name);
    await untilRunning(host, name);
    stream.child.stdin.write(ctrlC);
    expect(await stream.ended).toMatchObject({ code: 130 });
    await untilGone(host, name);
  });

  test('consume_event_stream prints events as they happen', async () => {
    const stream = onTerminal('consume_event_stream', '--pattern', 'vhost.*');
    await untilRunning(host, 'consume_event_stream');
    // The process exists before it subscribes, so repeat the event until it is printed.
    await expect
      .poll(async () => {
        await host.ctl('add_vhost', 'seen');
        await host.ctl('delete_vhost', 'seen');
        return stream.stdout;
      }, poll)
      .toContain('"vhost.deleted"');
    stream.child.stdin.write(ctrlC);
    expect(await stream.ended).toMatchObject({ code: 130 });
  });
});

const poll = { timeout: 120_000, interval: 1000 };
