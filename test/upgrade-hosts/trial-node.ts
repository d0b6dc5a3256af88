import { spawn } from 'node:child_process';
import type { StoredVerdict } from '../../src/checks/preflight/verdict.ts';
import type { Operator } from '../hosts/operator.ts';
import { installMissing } from '../lab/debian-packages.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { namespaceOf } from '../lab/network.ts';
import { packagesOf, patchedPackages, presentPackages, versionIn } from '../lab/packages.ts';
import { reportToStderr } from '../lab/report.ts';
import { publish } from '../lab/repository.ts';
import { until } from '../lab/until.ts';
import { parseReport } from '../output/parse-report.ts';

/** Gives the hosts of a trixie lab a repository with forky's RabbitMQ, and returns that package's version. */
export async function offerLaterRelease(lab: Lab): Promise<string> {
  const later = await packagesOf('trixie', 'forky');
  await publish(lab, [...(await presentPackages('trixie')), ...(await patchedPackages('trixie')), ...later]);
  return versionIn(later.find((file) => /\/rabbitmq-server_/.test(file)) ?? '');
}

/** Runs `plan --trial`, and returns the verdicts of the trial. */
export async function planTrial(
  operator: Operator,
  to: string,
  ...options: readonly string[]
): Promise<StoredVerdict[]> {
  const child = operator.start('rolling-upgrade', 'plan', '--trial', '--json', '--to', to, ...options);
  const [stdout, stderr] = await Promise.all([child.stdout.toArray(), child.stderr.toArray()]);
  if (stdout.length === 0) throw new Error(stderr.join(''));
  const { verdicts } = parseReport(Buffer.concat(stdout).toString()) as { verdicts: StoredVerdict[] };
  return verdicts.filter(({ check }) => check === 'trial');
}

/** Runs a script as root on the host, and returns its output. Throws if it fails. */
export async function shellOn(host: LabHost, script: string, input = ''): Promise<string> {
  const { code, stdout, stderr } = await host.run(['sh', '-ec', script], { input });
  if (code !== 0) throw new Error(`${host.name}: ${script}: ${stderr}`);
  return stdout.trim();
}

/** Runs trials on these hosts at normal priority, because other tests keep the CPU busy. Returns an undo function. */
export async function hurryTrials(hosts: readonly LabHost[]): Promise<() => Promise<unknown>> {
  const nice = '#!/bin/sh\n[ $# -gt 0 ] || exec /usr/bin/nice\nshift 2\nexec "$@"\n';
  await Promise.all(hosts.map((host) => shellOn(host, 'cd /usr/local/bin; cat >nice; chmod 755 nice', nice)));
  return () => Promise.all(hosts.map((host) => shellOn(host, 'rm /usr/local/bin/nice')));
}

/** Lists what a trial could leave or change on a host: processes, mounts, units, packages and files. */
export const tracesOn = (host: LabHost): Promise<string> =>
  shellOn(
    host,
    `pgrep -f 'rabbitctl-tria[l]|[b]eam.smp'
    grep -v /run/user /proc/1/mounts
    systemctl list-units --all --type=scope | grep 'rabbitctl-tria[l]' || true
    ls -A / /dev/shm /var/cache/apt/archives /usr/lib/rabbitmq/lib /var/lib/rabbitmq /var/lib/rabbitmq/mnesia /var/log/rabbitmq
    md5sum /etc/hosts /var/lib/rabbitmq/.erlang.cookie /var/lib/dpkg/status`,
  );

/**
 * Captures the packets that leave a host during `work`, except its answers over SSH and HTTP. A last connection to
 * port 9 of `peer` proves that the capture sees packets and has caught up.
 */
export async function packetsLeaving(host: LabHost, peer: LabHost, work: () => Promise<void>): Promise<string[]> {
  await installMissing(['tcpdump'], reportToStderr);
  const filter = `ip src ${host.address} and not tcp src port 22 and not tcp src port 15672`;
  const capture = spawn('tcpdump', ['-nl', '--immediate-mode', '-i', namespaceOf(host.name), filter]);
  const seen = { stdout: '', stderr: '' };
  for (const stream of ['stdout', 'stderr'] as const) {
    capture[stream].on('data', (chunk) => {
      seen[stream] += chunk;
    });
  }
  try {
    await until('tcpdump to listen', () => seen.stderr.includes('listening on'));
    await work();
    await host.run(['bash', '-c', `: </dev/tcp/${peer.address}/9`]);
    const mark = `${peer.address}.9:`;
    await until('the last packet', () => seen.stdout.includes(mark));
    return seen.stdout.split('\n').filter((line) => line !== '' && !line.includes(mark));
  } finally {
    capture.kill();
  }
}
