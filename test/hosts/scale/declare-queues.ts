import { connect } from 'amqplib';
import type { Lab } from '../../lab/lab.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { asAdministrator } from '../as-administrator.ts';

export interface ManyQueues {
  /** Created if it is missing. */
  readonly vhost: string;
  readonly type: 'classic' | 'quorum' | 'stream';
  readonly count: number;
  /** Published to each queue. */
  readonly messages?: number;
  /** The nodes that lead them in turn. Default: all. */
  readonly hosts?: readonly LabHost[];
}

/** Declares the durable queues `TYPE-0`, `TYPE-1`…, and returns their names. */
export async function declareQueues(lab: Lab, queues: ManyQueues): Promise<readonly string[]> {
  const { vhost, type, count, messages = 0, hosts = lab.hosts } = queues;
  const { username, password } = lab;
  const ask = asAdministrator(lab, hosts[0] as LabHost);
  await ask('PUT', `vhosts/${encodeURIComponent(vhost)}`, {});
  await ask('PUT', `permissions/${encodeURIComponent(vhost)}/${username}`, {
    configure: '.*',
    write: '.*',
    read: '.*',
  });
  const names = Array.from({ length: count }, (_, index) => `${type}-${index}`);
  await Promise.all(
    hosts.map(async ({ address: hostname }, at) => {
      const connection = await connect({ hostname, username, password, vhost, heartbeat: 0 }, { noDelay: true });
      const channel = await connection.createConfirmChannel();
      for (const name of names.filter((_, index) => index % hosts.length === at)) {
        await channel.assertQueue(name, { arguments: { 'x-queue-type': type } });
        for (let sent = 0; sent < messages; sent++) channel.sendToQueue(name, Buffer.from('m'), { persistent: true });
      }
      await channel.waitForConfirms();
      await connection.close();
    }),
  );
  return names;
}
