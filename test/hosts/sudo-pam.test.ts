import { randomBytes } from 'node:crypto';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { openHost } from '../../src/ssh/ssh-host.js';
import { asRootArgv, runAsRoot, runPastSudo } from '../../src/ssh/sudo.js';
import type { Lab } from '../lab/lab.js';
import type { LabHost } from '../lab/lab-host.js';
import { printInLoginShells, quietLoginShells } from '../lab/printing-shell.js';
import { withLab } from '../lab/with-lab.js';
import { Operator } from './operator.js';
import { untilGone, untilRunning, Watched } from './processes.js';
import { ensureAlone, outputOf } from './states.js';

const addUser = `
useradd -m -s /bin/bash deploy; cp -r /home/ops/.ssh /home/deploy/; chown -R deploy: /home/deploy/.ssh
echo 'deploy ALL=(rabbitmq) NOPASSWD: /usr/lib/rabbitmq/bin/*, /bin/kill
deploy ALL=(root) NOPASSWD: /bin/cat, /usr/bin/printf' > /etc/sudoers.d/deploy`;

// Each release has another sudo and another script. Debian 11 does not set use_pty.
withLab('bullseye', 'a PAM module that prints, and a sudo that allows no shell', printingPam);
withLab('bookworm', 'a PAM module that prints, and a sudo that allows no shell', printingPam);
withLab('trixie', 'a PAM module that prints, and a sudo that allows no shell', printingPam);

function printingPam(lab: () => Lab): void {
  let host: LabHost;
  let operator: Operator;
  let direct: ReturnType<typeof openHost>;

  beforeAll(async () => {
    host = lab().hosts.at(-1) as LabHost;
    await ensureAlone(host);
    outputOf('making the user', await host.run(['sh', '-ec', addUser]));
    await printInLoginShells([host]);
    operator = new Operator(lab(), { hosts: [host], ssh: { user: 'deploy' } });
    direct = openHost({ host: host.address, user: 'deploy', configFile: lab().sshConfigFile });
    expect((await direct.run(['sudo', '-n', 'cat', '/dev/null'])).stdout).toContain('This session is recorded');
  });
  afterAll(async () => {
    operator?.leave();
    await direct?.close();
    await quietLoginShells([host]);
    await host.run(['sh', '-c', 'rm -f /etc/sudoers.d/deploy; userdel -rf deploy']);
  });

  test("a node tool's stdout and exit code are its own", async () => {
    expect(await operator.run('-n', host.node, 'eval', 'node().')).toEqual({
      code: 0,
      stdout: `${host.node}\n`,
      stderr: '',
    });
    const failed = await operator.run('-n', host.node, 'eval', 'exit(no).');
    expect(failed).toEqual({ code: 69, stdout: '', stderr: 'Error:\nno\n' });
  });

  test('a refusal of sudo is still recognised', async () => {
    await expect(runAsRoot(direct, ['id'])).rejects.toThrow(/sudo on .* id/);
  });

  test('arguments arrive unchanged', async () => {
    const words = ['', ' a  b ', "it's", '"$word1"', '`id`', '\\', '*', 'two\nlines\n', '-n', '日本'];
    const { stdout } = await runAsRoot(direct, ['/usr/bin/printf', '[%s]', ...words]);
    expect(stdout).toBe(words.map((word) => `[${word}]`).join(''));
  });

  test('any bytes pass through stdin and stdout', async () => {
    const input = randomBytes(4 << 20);
    const chunks: Uint8Array[] = [];
    const { code } = await runPastSudo(direct, asRootArgv(['cat']), {
      input,
      onOutput: (stream, chunk) => void (stream === 'stdout' && chunks.push(chunk)),
    });
    expect({ code, isSame: Buffer.concat(chunks).equals(input) }).toEqual({ code: 0, isSame: true });
  });

  test('Ctrl-C ends the tool on the host', async () => {
    const command = new Watched(operator.start('log_tail_stream'));
    await untilRunning(host, 'log_tail_stream');
    await command.says('Streaming logs');
    command.child.kill('SIGINT');
    expect(await command.ended).toMatchObject({ code: 130, stdout: expect.not.stringContaining('recorded') });
    await untilGone(host, 'log_tail_stream');
  });
}
