import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { quoteWords } from '../../src/text/quote.ts';
import { programArgv } from '../helpers/program.ts';
import { localEnvironment } from '../hosts/operator.ts';
import { run, tryRun } from '../lab/child-process.ts';
import type { Lab } from '../lab/lab.ts';
import { patchedPackages, presentPackages } from '../lab/packages.ts';
import { publish } from '../lab/repository.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';

withOwnLab({ suite: 'trixie', hosts: 3, prefix: 'tut', bare: true }, 'docs/tutorial.md', (lab) => {
  test('leads from three bare machines to an upgraded, monitored cluster', { timeout: 2_400_000 }, async ({
    onTestFinished,
  }) => {
    const home = mkdtempSync(join(tmpdir(), 'rabbitctl-tutorial-'));
    onTestFinished(() => rmSync(home, { recursive: true, force: true }));
    await prepareHome(home, lab());
    const present = await presentPackages('trixie');
    const newer = (await patchedPackages('trixie')).filter((file) => file.includes('patch1'));
    await publish(lab(), present);

    for (const section of readFileSync(new URL('../../docs/tutorial.md', import.meta.url), 'utf8').split(/^## /m)) {
      if (/^\d\. Upgrade/.test(section)) await publish(lab(), [...present, ...newer]);
      const output = await runCommands(blocksOf(section, 'sh').join(''), home);
      // … stands for a version.
      for (const shown of blocksOf(section, 'text').flatMap((text) => text.split('…')))
        expect(output).toContain(shown.trim());
    }

    for (const host of lab().hosts)
      expect((await host.run(['dpkg-query', '-W', 'rabbitmq-server'])).stdout).toContain('+patch1');
    for (const file of ['health.ndjson', 'health.html'])
      expect(readFileSync(join(home, file), 'utf8')).toContain('rabbit@mq3');
  });
});

const blocksOf = (section: string, language: string): readonly string[] =>
  [...section.matchAll(/^```(\w+)\n(.*?)^```/gms)].flatMap(([, name, text = '']) => (name === language ? text : []));

/** Provides the prerequisites of the page: rabbitctl, and the lab's hosts as mq1 to mq3. */
async function prepareHome(home: string, { hosts, prefix, sshConfigFile }: Lab): Promise<void> {
  const renamed = (text: string) => text.replace(new RegExp(`\\b${prefix}(?=\\d)`, 'g'), 'mq');
  const entries = hosts.map(({ address, name }) => `${address} ${name}\n`).join('');
  writeFileSync(join(home, 'hosts'), renamed(entries));
  for (const folder of ['bin', '.ssh']) mkdirSync(join(home, folder));
  const sshConfig = join(home, '.ssh/config');
  writeFileSync(sshConfig, renamed(readFileSync(sshConfigFile, 'utf8')), { mode: 0o600 });
  // OpenSSH ignores HOME.
  const ssh = [(await run(['sh', '-c', 'command -v ssh'])).trim(), '-F', sshConfig];
  for (const [name, argv] of Object.entries({ ssh, rabbitctl: programArgv([]) })) {
    writeFileSync(join(home, 'bin', name), `#!/bin/sh\nexec ${quoteWords(argv)} "$@"\n`, { mode: 0o755 });
  }
  for (const host of hosts) {
    const script = 'sed -i "s/$1/$2/" /etc/hosts /etc/hostname && hostname "$2"';
    expect(await host.run(['sh', '-c', script, 'sh', host.name, renamed(host.name)])).toMatchObject({ code: 0 });
  }
}

/** A lab has no DNS, so the shell gets its own /etc/hosts in a mount namespace. Returns stdout and stderr. */
async function runCommands(commands: string, home: string): Promise<string> {
  const script = `exec 2>&1; cd; mount --bind hosts /etc/hosts\n${commands}`;
  const env = { ...localEnvironment(home), PATH: `${home}/bin:${process.env.PATH}` };
  const { code, stdout } = await tryRun(['unshare', '--mount', 'bash', '--norc', '-eo', 'pipefail', '-c', script], {
    env,
    deadline: 1800,
  });
  expect(code, `${commands}\n${stdout}`).toBe(0);
  return stdout;
}
