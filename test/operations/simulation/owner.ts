import type { LockRecord } from '../../../src/cluster/stored-runs/lock-record.ts';

let present: LockRecord['owner'] = { user: 'nobody', host: 'nowhere', pid: 0 };

/** The lock owner of the next simulated process. The real machine would give all processes the same identity. */
export function setOwner(owner: LockRecord['owner']): void {
  present = owner;
}

export const thisSimulatedOwner = (): LockRecord['owner'] => present;
