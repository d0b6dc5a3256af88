import { expect, onTestFinished, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { expectDone } from '../upgrade-hosts/run-with-fault.ts';
import { UpgradeOperator } from '../upgrade-hosts/upgrade-operator.ts';
import { toolSays } from './states.ts';

// Up to 3.12, MQTT keeps its client ids in a Raft group. The Ra of 3.8 has fewer queries than later ones.
for (const suite of ['bullseye', '3.12']) {
  withOwnLab({ suite, hosts: 2, prefix: 'mqttra' }, 'the Raft group of MQTT', (lab) => {
    test('is healthy, and holds up neither a restart nor a removal', async () => {
      const [staying, leaving] = lab().hosts as [LabHost, LabHost];
      await lab().formCluster();
      const operator = new UpgradeOperator(lab());
      onTestFinished(() => operator.leave());
      for (const { node } of lab().hosts)
        expect((await operator.run('-n', node, 'plugins', 'enable', 'rabbitmq_mqtt')).code).toBe(0);
      const members = () => toolSays(staying, 'eval', 'catch ra:members({mqtt_node, node()}).');
      await expect.poll(members, { timeout: 120_000, interval: 2000 }).toContain(leaving.node);

      expect((await operator.run('health')).stdout).not.toContain('Raft group');
      expectDone(await operator.run('restart-node', leaving.node, '--yes'));
      expectDone(await operator.run('remove-node', leaving.node, '--yes'));
      expect(await members()).toMatch(/^\{:?ok/);
      expect(await members()).not.toContain(leaving.node);
    });
  });
}
