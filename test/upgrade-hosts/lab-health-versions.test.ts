import { expect, test } from 'vitest';
import { asAdministrator } from '../hosts/as-administrator.ts';
import { clusterOfTwo } from '../hosts/cluster-of-two.ts';
import { healthRunner, summarize } from '../hosts/health-asked.ts';
import type { Operator } from '../hosts/operator.ts';
import { toolSays } from '../hosts/states.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';

/** Version-specific findings: mirrored queues up to 3.13, and Khepri as the only store since 4.2. */
for (const [suite, release] of [
  ['bullseye', '3.8.9'],
  ['bookworm', '3.10.8'],
] as const) {
  withOwnLab({ suite, hosts: 2, prefix: `hm${suite[1]}` }, `mirrors of RabbitMQ ${release}`, (lab) => {
    const cluster = pair(lab);
    // A new node of 3.8 leaves the feature flags of its plugins off.
    const skipped = ['--skip', 'clock,disk,feature-flags'];

    test('reports a mirror until it is synchronised', async () => {
      const { first, health } = cluster();
      const ask = asAdministrator(lab(), first);
      await ask('PUT', 'queues/%2F/mirrored', { durable: true });
      const message = { payload: 'x', payload_encoding: 'string', properties: {}, routing_key: 'mirrored' };
      await ask('POST', 'exchanges/%2F/amq.default/publish', message);
      const definition = { 'ha-mode': 'all', 'ha-sync-mode': 'manual' };
      await ask('PUT', 'policies/%2F/mirrors', { pattern: '^mirrored$', definition, 'apply-to': 'queues' });
      const report = await until('a mirror without the message', async () => {
        const asked = await health(...skipped);
        return asked.findings.length > 0 && asked;
      });
      expect({ code: report.code, found: summarize(report.findings) }).toEqual({ code: 1, found: ['warning mirrors'] });
      expect(report.findings[0]?.message).toContain('mirrored');
      await toolSays(first, 'sync_queue', 'mirrored');
      await until('the finding to disappear', async () => (await health(...skipped)).findings.length === 0);
    });
  });
}

withOwnLab({ suite: 'forky', hosts: 2, prefix: 'hk' }, 'the metadata store of RabbitMQ 4.3.6', (lab) => {
  const cluster = pair(lab);
  // With two nodes, each is always quorum-critical.
  const skipped = ['--skip', 'clock,disk,quorum'];

  test('reports the store until it is initialised', async () => {
    const { second, health } = cluster();
    expect((await health(...skipped)).findings).toEqual([]);
    // Simulates a booting node that waits for its metadata store.
    const isUp = (up: boolean) =>
      toolSays(second, 'eval', `persistent_term:put({rabbit_db, node(), initialisation_finished}, ${up}).`);
    await isUp(false);
    const { code, findings } = await health(...skipped);
    await isUp(true);
    expect({ code, found: summarize(findings) }).toEqual({
      code: 2,
      found: [`critical metadata-store ${second.node}`],
    });
    expect(findings[0]?.advice).toContain('metadata_store_status');
    expect((await health(...skipped)).findings).toEqual([]);
  });
});

/** Clusters both hosts of a lab. The returned function gives the hosts and a runner for `health`. */
function pair(lab: () => Lab) {
  let first: LabHost;
  let second: LabHost;
  let operator: Operator;
  clusterOfTwo(lab, (cluster) => {
    ({ first, second, operator } = cluster);
  });
  return () => ({ first, second, health: healthRunner(operator) });
}
