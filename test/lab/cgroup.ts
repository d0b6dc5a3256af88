import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Creates a control group for the host in each hierarchy that systemd uses. Otherwise all hosts would share our group,
 * and one host's systemd would count and kill another host's processes.
 */
export function makeControlGroups(host: string): string[] {
  const groups = controlGroups(host);
  for (const group of groups) mkdirSync(group, { recursive: true });
  return groups;
}

/** Call it after the host's processes have ended. */
export function removeControlGroups(host: string): void {
  for (const group of controlGroups(host)) if (existsSync(group)) removeTree(group);
}

/** The control groups of one host. Without a name, returns the parent groups of all hosts. */
export function controlGroups(host = ''): string[] {
  return mountPoints().map((mountPoint) => join(mountPoint, 'rabbitctl-lab', host));
}

/** The mount points of the unified hierarchy and, if present, the legacy `name=systemd` hierarchy. */
function mountPoints(): string[] {
  return readFileSync('/proc/self/mounts', 'utf8')
    .split('\n')
    .map((line) => line.split(' '))
    .filter(([, , type, options]) => type === 'cgroup2' || (type === 'cgroup' && options?.includes('name=systemd')))
    .map(([, mountPoint]) => mountPoint ?? '');
}

function removeTree(group: string): void {
  for (const entry of readdirSync(group, { withFileTypes: true })) {
    if (entry.isDirectory()) removeTree(join(group, entry.name));
  }
  removeOnceEmpty(group);
}

/** Retries, because the kernel removes an ended process from its group with a delay that grows on a busy machine. */
function removeOnceEmpty(group: string): void {
  for (let tries = 0; ; tries++) {
    try {
      rmdirSync(group);
      return;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EBUSY' || tries === 150) throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
    }
  }
}
