import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { withLock } from './lock.ts';
import type { Report } from './report.ts';

/** The note and its lock are machine-wide, like the limit. The process that restores it need not be the one that raised it. */
const machineFiles = {
  limit: '/proc/sys/fs/inotify/max_user_instances',
  note: '/run/rabbitctl-lab-inotify.json',
};

interface Note {
  readonly before: number;
  readonly raised: number;
}

/** Each host uses five instances, and all count against root. The default of 128 is enough for 20 hosts and the machine. */
const neededFor = (hosts: number): number => 5 * hosts + 28;

/**
 * Raises the kernel's limit of inotify instances while the hosts of all labs need it, and restores it once they do not.
 * Call it before hosts boot and after they are removed.
 */
export function fitInotifyLimit(countHosts: () => number, report: Report, files = machineFiles): Promise<void> {
  return withLock(`${files.note}.lock`, async () => {
    const hosts = countHosts();
    const current = Number(readFileSync(files.limit, 'utf8'));
    const note = existsSync(files.note) ? (JSON.parse(readFileSync(files.note, 'utf8')) as Note) : undefined;
    // A value that the administrator has set since then stays.
    const before = note?.raised === current ? note.before : current;
    const wanted = neededFor(hosts) <= before ? before : Math.max(current, 1024, neededFor(hosts));
    // The note comes first, so that a killed process leaves no raised limit without one.
    if (wanted !== before) writeFileSync(files.note, JSON.stringify({ before, raised: wanted } satisfies Note));
    try {
      if (wanted !== current) writeFileSync(files.limit, `${wanted}\n`);
    } catch (error) {
      return report(`${files.limit} cannot be set to ${wanted} for ${hosts} hosts: ${(error as Error).message}`);
    }
    if (wanted === before) rmSync(files.note, { force: true });
    if (wanted > current) report(`${files.limit}: raised from ${current} to ${wanted} while ${hosts} hosts need it`);
    if (wanted < current) report(`${files.limit}: restored to ${wanted}`);
  });
}
