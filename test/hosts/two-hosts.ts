import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';

/** Returns the last two hosts of a lab. Most tests need no more. */
export function lastHosts({ prefix, hosts }: Lab): [LabHost, LabHost] {
  const [one, other] = hosts.slice(-2);
  if (!one || !other) throw new Error(`lab ${prefix} has fewer than two hosts`);
  return [one, other];
}
