import { readFileSync, writeFileSync } from 'node:fs';
import type { Report } from './report.js';

const file = '/proc/sys/fs/inotify/max_user_instances';
const enough = 1024;

/**
 * Raises the inotify limit. Each host uses five instances, and all count against root. With the kernel's default of
 * 128, the 26th host does not boot.
 */
export function raiseInotifyLimit(report: Report): void {
  if (Number(readFileSync(file, 'utf8')) >= enough) return;
  try {
    writeFileSync(file, `${enough}\n`);
  } catch (error) {
    report(`${file} cannot be raised, so more than some 20 hosts will not boot: ${(error as Error).message}`);
  }
}
