import { installWithoutStarting, labPackages, labUnavailable } from '../lab/debian-packages.js';
import { reportToStderr } from '../lab/report.js';

/** Vitest calls this first, because some tests start a real sshd and need it installed. */
export default async function setup(): Promise<void> {
  if (labUnavailable()) return;
  await installWithoutStarting(labPackages.sshd, 'ssh', reportToStderr);
}
