import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeOnce } from './cache.ts';
import { run, tryRun } from './child-process.ts';
import { calm } from './erlang-options.ts';
import { labRoot } from './places.ts';
import { debianRelease, isRepacked, repackedPackages, repackUnavailable, suiteRecipe } from './repacked.ts';
import { type Report, stopwatch } from './report.ts';

/** The packages of every host. */
const packages = [
  ...['systemd-sysv', 'dbus', 'iproute2', 'procps', 'ca-certificates'],
  ...['rabbitmq-server', 'openssh-server', 'sudo'],
];

/** The login users and their sudo rights. */
const users = [
  { name: 'ops', sudo: 'ops ALL=(ALL:ALL) NOPASSWD: ALL\n' },
  { name: 'pwsudo', sudo: 'pwsudo ALL=(ALL:ALL) ALL\n' },
  { name: 'nosudo', sudo: '' },
];

/** systemd cannot mount these in a container and would report itself as degraded. */
const masked = ['dev-hugepages.mount', 'sys-fs-fuse-connections.mount'];

/** Part of the cache's file name, so that a changed recipe makes a new base system. */
const recipe = createHash('sha256')
  .update(JSON.stringify({ packages, users, masked, calm, version: 1 }))
  .digest('hex')
  .slice(0, 8);

export interface BaseSystem {
  readonly directory: string;
  /** The RabbitMQ version that the suite currently ships. */
  readonly version: string;
}

export const loginUsers: readonly string[] = users.map(({ name }) => name);

/** No reachable mirror has this suite, or this machine cannot repack it. */
export class SuiteUnavailable extends Error {}

/** Builds a Debian root with RabbitMQ once and caches it. It stays read-only: each host mounts an overlay on it. */
export async function baseSystem(suite: string, report: Report): Promise<BaseSystem> {
  const reason = repackUnavailable(suite);
  if (reason) throw new SuiteUnavailable(`no hosts with RabbitMQ ${suite}: this machine ${reason}`);
  const directory = join(labRoot, 'base', `${suite}-${recipe}${suiteRecipe(suite)}`);
  await makeOnce(directory, async (root) => {
    const seconds = stopwatch();
    report(`${suite}: making a base system`);
    await (isRepacked(suite) ? installRepacked(suite, root, report) : installDebian(suite, root));
    forgetIdentity(root);
    report(`${suite}: base system ready (${seconds()})`);
  });
  return { directory, version: rabbitVersion(directory) };
}

async function installDebian(suite: string, root: string): Promise<void> {
  await debootstrap(suite, root, ['--variant=apt', `--include=${packages.join(',')}`]);
  await addUsers(root);
  for (const unit of masked) symlinkSync('/dev/null', join(root, 'etc/systemd/system', unit));
  calmBrokers(root);
}

/** Copies Debian's base system and replaces its RabbitMQ and Erlang. */
async function installRepacked(suite: string, root: string, report: Report): Promise<void> {
  const [debian, files] = await Promise.all([
    baseSystem(debianRelease(suite), report),
    repackedPackages(suite, report),
  ]);
  await run(['cp', '-aT', debian.directory, root]);
  await run(['cp', ...files, join(root, 'tmp')]);
  const replace = `printf '#!/bin/sh\\nexit 101\\n' > /usr/sbin/policy-rc.d
chmod +x /usr/sbin/policy-rc.d
dpkg --purge rabbitmq-server $(dpkg-query -W -f '\${Package} ' 'erlang*')
rm -rf /etc/rabbitmq /var/lib/rabbitmq /var/log/rabbitmq
dpkg --force-unsafe-io --install /tmp/*.deb
rm /tmp/*.deb /usr/sbin/policy-rc.d`;
  // In their own pid namespace, the packages' scripts cannot stop a process of this machine.
  await run(['unshare', '--pid', '--net', '--fork', 'env', '-u', 'TMPDIR', 'chroot', root, 'sh', '-ec', replace]);
}

/** Throws SuiteUnavailable if no mirror has the suite. */
export async function debootstrap(suite: string, directory: string, what: readonly string[]): Promise<void> {
  const options = [...what, '--aptopt=Acquire::Check-Valid-Until "false"'];
  const failures: string[] = [];
  // Tries mmdebstrap's default mirror first, then this machine's mirror.
  for (const mirror of [[], ...(await machineMirror())]) {
    const { code, stderr } = await tryRun(['mmdebstrap', ...options, suite, directory, ...mirror]);
    if (code === 0) return;
    failures.push(stderr.split('\n').find((line) => line.startsWith('E: ')) ?? stderr.trim());
    rmSync(directory, { recursive: true, force: true });
  }
  throw new SuiteUnavailable(`${suite}: skipped, no base system can be made: ${[...new Set(failures)].join('; ')}`);
}

/** The URL of this machine's mirror for Debian's main component, if apt reports one. */
export async function machineMirror(): Promise<string[][]> {
  const format = '$(ORIGIN) $(COMPONENT) $(REPO_URI)';
  const { stdout } = await tryRun(['apt-get', 'indextargets', '--format', format, 'Created-By: Packages']);
  const line = stdout.split('\n').find((text) => text.startsWith('Debian main ') && !text.includes('security'));
  const address = line?.split(' ')[2];
  return address ? [[address]] : [];
}

async function addUsers(root: string): Promise<void> {
  for (const { name, sudo } of users) {
    // "*" matches no password but does not lock the account, so keys work.
    await run(['chroot', root, 'useradd', '--create-home', '--shell', '/bin/bash', '--password', '*', name]);
    await run(['chroot', root, 'install', '-d', '-o', name, '-g', name, '-m', '700', `/home/${name}/.ssh`]);
    if (sudo) writeFileSync(join(root, 'etc/sudoers.d', name), sudo, { mode: 0o440 });
  }
}

/** Disables busy waiting through systemd's default environment, so the broker's files stay as packaged. */
function calmBrokers(root: string): void {
  const directory = join(root, 'etc/systemd/system.conf.d');
  mkdirSync(directory, { recursive: true });
  const variable = `"RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS=${calm}"`;
  writeFileSync(join(directory, 'brokers.conf'), `[Manager]\nDefaultEnvironment=${variable}\n`);
}

/** Hosts must not inherit files that are unique to each host. */
function forgetIdentity(root: string): void {
  for (const file of readdirSync(join(root, 'etc/ssh'))) {
    if (file.startsWith('ssh_host_')) rmSync(join(root, 'etc/ssh', file));
  }
  rmSync(join(root, 'var/lib/rabbitmq/.erlang.cookie'), { force: true });
  // Hosts resolve each other through /etc/hosts only.
  writeFileSync(join(root, 'etc/resolv.conf'), '');
}

function rabbitVersion(root: string): string {
  const [, version] =
    readdirSync(join(root, 'usr/lib/rabbitmq/lib'))
      .map((name) => /^rabbitmq_server-(.+)$/.exec(name))
      .find((match) => match !== null) ?? [];
  if (!version) throw new Error(`${root} has no RabbitMQ`);
  return version;
}
