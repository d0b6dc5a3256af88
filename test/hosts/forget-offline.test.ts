import { expect, test } from 'vitest';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { clusterOfTwo } from './cluster-of-two.ts';
import type { Operator } from './operator.ts';
import { members } from './states.ts';

for (const suite of runsTier('all') ? ['bookworm', 'trixie'] : ['trixie'])
  withLab(suite, 'forget_cluster_node --offline', forgetOffline);

function forgetOffline(lab: () => Lab): void {
  let first: LabHost;
  let second: LabHost;
  let operator: Operator;

  clusterOfTwo(lab, (cluster) => {
    ({ first, second, operator } = cluster);
  });

  test('a stopped node forgets the last running node and starts without it', async () => {
    await first.stopBroker();
    await second.stopBroker();
    const online = await operator.run('-n', first.node, 'forget_cluster_node', second.node);
    expect(online).toMatchObject({ code: 69, stderr: expect.stringContaining(first.node) });
    const offline = ['-n', first.node, 'forget_cluster_node', second.node, '--offline'];
    expect(await operator.run(...offline)).toMatchObject({ code: 69, stderr: expect.stringContaining('unknown') });
    const forgotten = await operator.run(...offline, '--allow-message-loss');
    expect(forgotten).toMatchObject({ code: 0, stdout: expect.stringContaining(second.node) });
    await first.startBroker();
    expect(await members(first)).toEqual([first.node]);
  });
}
