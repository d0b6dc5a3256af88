import { installWithoutStarting, labPackages, labUnavailable } from '../lab/debian-packages.ts';
import { reportToStderr } from '../lab/report.ts';

/** Vitest calls this first, because some tests start a real sshd and need it installed. */
export default async function setup(): Promise<void> {
  if (labUnavailable()) return;
  await installWithoutStarting(labPackages.sshd, 'ssh', reportToStderr);
}
