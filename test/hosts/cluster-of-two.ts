import { afterAll, beforeAll } from 'vitest';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { Operator } from './operator.ts';
import { ensureCluster } from './states.ts';
import { lastHosts } from './two-hosts.ts';

/**
 * Adds hooks that cluster the last two hosts of a lab before the tests of a block and reset them afterwards. Before the
 * first test, `take` receives both hosts and an operator for them. The block's own `afterAll` runs before the reset.
 */
export function clusterOfTwo(
  lab: () => Lab,
  take: (hosts: { first: LabHost; second: LabHost; operator: Operator }) => void,
): void {
  let leave = () => {};
  beforeAll(async () => {
    const [first, second] = lastHosts(lab());
    await ensureCluster(first, second);
    const operator = new Operator(lab(), { hosts: [first, second] });
    leave = () => operator.leave();
    take({ first, second, operator });
  });
  afterAll(async () => {
    leave();
    await Promise.all(lastHosts(lab()).map((host) => host.reset()));
  });
}

/** Adds hooks that join the second host to the first for a block, so that its scene finds a `peerOf` the first. */
export function withPeer(lab: () => Lab): void {
  const pair = () => lab().hosts.slice(0, 2);
  beforeAll(async () => {
    const [first, second] = pair();
    if (first && second) await ensureCluster(first, second);
  });
  afterAll(() => Promise.all(pair().map((host) => host.reset())));
}
