import type { SshSettings } from '../../src/ssh/host.ts';
import { openHost } from '../../src/ssh/ssh-host.ts';
import { me, type Scratch, type Sshd } from './sshd.ts';

let count = 0;

/**
 * Runs `echo hello` over this sshd and returns the output. The sshd is the host `one` of an ssh config with these extra
 * lines.
 */
export async function sayHello(
  scratch: Scratch,
  sshd: Sshd,
  lines: readonly string[],
  settings: Partial<SshSettings> = {},
): Promise<string> {
  count += 1;
  const config = await scratch.config(`config${count}`, [
    ...['Host one', 'HostName 127.0.0.1', `Port ${sshd.port}`, `User ${me}`],
    ...lines,
    `UserKnownHostsFile ${sshd.directory}.known`,
  ]);
  const host = openHost({ host: 'one', configFile: config, ...settings });
  try {
    return (await host.run(['echo', 'hello'])).stdout;
  } finally {
    await host.close();
  }
}
