import { expect } from 'vitest';
import { asAdministrator } from '../hosts/as-administrator.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { countMessages, publishAll } from '../traffic/messages-kept.ts';

/**
 * Declares the queue `kept.TYPE` on this host for each type, and fills it with confirmed messages. The type `mirrored`
 * needs a policy. Returns a function that expects all messages, and deletes the queues.
 */
export async function fillBacklog(lab: Lab, host: LabHost, types: readonly string[]): Promise<() => Promise<void>> {
  const ask = asAdministrator(lab, host);
  const broker = { address: host.address, username: lab.username, password: lab.password };
  for (const type of types) {
    await ask('PUT', `queues/%2F/kept.${type}`, {
      durable: true,
      arguments: type === 'mirrored' ? {} : { 'x-queue-type': type },
    });
    await publishAll(broker, `kept.${type}`, 200);
  }
  return async () => {
    for (const type of types) {
      expect(await countMessages(broker, `kept.${type}`, { expected: 200, isStream: type === 'stream' }), type).toBe(
        200,
      );
      await ask('DELETE', `queues/%2F/kept.${type}`);
    }
  };
}
