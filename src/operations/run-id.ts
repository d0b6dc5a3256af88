import { randomBytes } from 'node:crypto';

/** Returns an id such as `20261125-071500-a1b2`. It sorts by time (UTC) and is used in systemd unit names. */
export function newRunId(now: number): string {
  const time = new Date(now).toISOString().replaceAll(/[-:]/g, '').replace('T', '-').slice(0, 15);
  return `${time}-${randomBytes(2).toString('hex')}`;
}
