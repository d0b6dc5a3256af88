import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { Lab } from '../../lab/lab.ts';
import { runsTier } from '../../runner/tiers.ts';
import { bodies, numbers, Scene } from './scene.ts';

/** Describes the tests that put a cluster into a state that rabbitctl 0.1.0 left, and end that migration. */
export function describeStoredMigrations(lab: () => Lab): void {
  const stages = runsTier('all') ? ['replace', 'move-in', 'beside', 'finish'] : ['replace'];
  test.for(stages)('ends a migration that 0.1.0 left in %s', async (stage, { onTestFinished }) => {
    const scene = await new Scene(lab(), 'stored').open();
    onTestFinished(() => scene.close());
    const text = readFileSync(
      new URL(`../../fixtures/written-by-0.1.0/migrations/${stage}.json`, import.meta.url),
      'utf8',
    );
    await restoreMigration(scene, JSON.parse(text.replaceAll('rabbit@m1', scene.host.node)));
    if (stage !== 'beside') await scene.in('DELETE', `permissions/V/${scene.app}`);

    const { code, output } = await scene.migrate(
      stage === 'beside' ? ['finish', '-p', scene.vhost] : ['resume', '--take-over'],
    );
    expect(code, output).toBe(0);
    expect(output).toMatch(/Done.* 20 messages/);
    const vhost = stage === 'beside' || stage === 'finish' ? scene.into : scene.vhost;
    await scene.client(async (channel) => channel.publish('amq.topic', 'order.new', Buffer.from('20')), vhost);
    expect([await scene.types(vhost), bodies(await scene.drain('orders', vhost))]).toEqual([
      { orders: 'quorum' },
      numbers(21),
    ]);
    expect(JSON.stringify(await scene.ask('GET', 'definitions'))).not.toMatch(/rabbitctl[-_]migrat/);
  });
}

/** A virtual host in the middle of a migration, and how many messages its queues had. */
export interface StoredMigration {
  readonly definitions: Readonly<Record<string, readonly Readonly<Record<string, unknown>>[]>>;
  readonly messages: Readonly<Record<string, number>>;
}

export async function restoreMigration(scene: Scene, { definitions, messages }: StoredMigration): Promise<void> {
  // The parameters include the connection limit, which would keep the publisher out.
  await scene.ask('POST', 'definitions', { ...definitions, parameters: [] });
  await scene.client(async (channel) => {
    for (const [queue, count] of Object.entries(messages))
      for (const body of numbers(count)) channel.sendToQueue(queue, Buffer.from(body), { persistent: true });
  });
  await scene.ask('POST', 'definitions', { parameters: definitions.parameters });
}
