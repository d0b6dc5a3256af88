import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { hasFeature } from '../../src/versions/capabilities.ts';
import { run, tryRun } from '../lab/child-process.ts';
import { installMissing } from '../lab/debian-packages.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { reportToStderr } from '../lab/report.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { clusterOfTwo } from './cluster-of-two.ts';
import { localEnvironment, type Operator } from './operator.ts';
import { outputOf } from './states.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const username = 'first-user';
const password = 'five $minutes\\';

// The README installs the npm package, so a run with the executable would only repeat this.
describe.skipIf(process.env.RABBITCTL_BIN)('the README', () => {
  withLab('trixie', 'Install and run', (lab) => {
    let cluster: { first: LabHost; second: LabHost; operator: Operator };
    clusterOfTwo(lab, (taken) => {
      cluster = taken;
    });

    test('leads from a clean checkout to a list, a health report and a jq line', async ({ onTestFinished }) => {
      const { first, second, operator } = cluster;
      const place = mkdtempSync(join(tmpdir(), 'rabbitctl-five-minutes-'));
      onTestFinished(() => rmSync(place, { recursive: true, force: true }));
      await installMissing(['jq'], reportToStderr);
      await addUserAndQueues(operator);

      const lines = readmeLines().map((line) =>
        line
          .replace(/\bmq1\b/g, first.name)
          // Khepri on two nodes needs both, which is a warning.
          .replace(/^rabbitctl health/, hasFeature(lab().version, 'khepri_only') ? '$& --skip quorum' : '$&')
          // There is no terminal to ask on.
          .replace('--username ops', `--username ${username} --password-stdin`),
      );
      const outputs = await runAsNewUser(lines, place, [first, second]);

      expect(existsSync(join(place, 'home/.local/bin/rabbitctl'))).toBe(true);
      const [connected, health, list, described, names] = outputs.filter((_, index) =>
        lines[index]?.startsWith('rabbitctl '),
      );
      expect(connected).toMatch(new RegExp(`${second.node} +works`));
      expect(described).toContain('Queue orders');
      expect(list).toContain('name\tmessages\n');
      expect(list).toContain('\nidle\t0\n');
      expect(list).toContain('\norders\t1\n');
      expect(health).toContain('2 of 2 nodes run');
      expect(health).toMatch(/checks passed: reach, members/);
      expect(names).toBe('orders\n');
    });
  });
});

function readmeLines(): readonly string[] {
  const sections = readFileSync(join(root, 'README.md'), 'utf8').split(/^## /m);
  return ['Install and run', 'Look at queues'].flatMap((title) => {
    const section = sections.find((text) => text.startsWith(`${title}\n`)) ?? '';
    const [, block] = /^```\w+\n(.*?)\n```/ms.exec(section) ?? [];
    if (block === undefined) throw new Error(`README.md has no commands under "${title}"`);
    return block.split('\n');
  });
}

/** The user gets only the rights that the README asks for. */
async function addUserAndQueues(operator: Operator): Promise<void> {
  const rabbitctl = async (...argv: string[]) => outputOf(argv.join(' '), await operator.run(...argv));
  outputOf('add_user', await operator.runAs({ input: `${password}\n` }, 'add_user', username));
  await rabbitctl('set_user_tags', username, 'monitoring');
  await rabbitctl('set_permissions', username, '^$', '^$', '^$');
  for (const queue of ['idle', 'orders']) await rabbitctl('declare_queue', queue);
  await rabbitctl('publish_message', '--routing-key', 'orders', '--payload', 'hello');
  await until('the statistics to count the message', async () => {
    const list = await rabbitctl('list_queues', 'name', 'messages');
    return list.includes('idle\t0\n') && list.includes('orders\t1\n');
  });
}

/** Runs the lines in one shell, with the password on stdin. Returns the stdout of each; throws if one fails. */
async function runAsNewUser(lines: readonly string[], place: string, hosts: readonly LabHost[]): Promise<string[]> {
  const [checkout, home] = [join(place, 'checkout'), join(place, 'home')];
  await copyTrackedFiles(checkout);
  mkdirSync(home);
  const env = {
    ...localEnvironment(home),
    ...(await registryAccess()),
    PATH: `${dirname(process.execPath)}:/usr/bin:/bin`,
    TMPDIR: place,
  };

  // A lab has no DNS, so the shell gets its own /etc/hosts in a mount namespace.
  const hostsFile = join(place, 'hosts');
  const entries = hosts.map(({ address, name }) => `${address} ${name}\n`).join('');
  writeFileSync(hostsFile, entries + readFileSync('/etc/hosts', 'utf8'));
  const steps = ['mount --bind "$1" /etc/hosts && cd "$2"', ...lines];

  // `set -e` would miss a failure in the middle of `a && b`.
  const script = steps.map((line) => `{ ${line}\n} || exit\nprintf '\\0'`).join('\n');
  const shell = ['unshare', '--mount', 'bash', '--norc', '-o', 'pipefail', '-c', script, 'bash', hostsFile, checkout];
  const { code, stdout, stderr } = await tryRun(shell, { env, input: `${password}\n` });
  const outputs = stdout.split('\0');
  if (code !== 0) throw new Error(`${steps[outputs.length - 1]} ended with ${code}:\n${outputs.at(-1)}\n${stderr}`);
  return outputs.slice(1, -1);
}

/** Copies from the working tree, so that uncommitted edits and deletions are tested too. */
async function copyTrackedFiles(target: string): Promise<void> {
  const files = (await run(['git', '-C', root, 'ls-files', '-z'])).split('\0');
  for (const file of files.filter((name) => name !== '' && existsSync(join(root, name)))) {
    cpSync(join(root, file), join(target, file));
  }
}

/** Keeps this machine's npm settings and download cache, which a new HOME and prefix would hide. */
async function registryAccess(): Promise<NodeJS.ProcessEnv> {
  const settings = ['userconfig', 'globalconfig', 'registry', 'cache'].map(async (key) => [
    `npm_config_${key}`,
    (await run(['npm', 'config', 'get', key])).trim(),
  ]);
  return {
    ...Object.fromEntries(await Promise.all(settings)),
    NODE_EXTRA_CA_CERTS: process.env.NODE_EXTRA_CA_CERTS,
    npm_config_prefer_offline: 'true',
    npm_config_audit: 'false',
    npm_config_update_notifier: 'false',
  };
}
