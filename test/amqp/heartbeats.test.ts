import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { session } from './fake-broker.ts';

it("accepts the broker's heartbeat, and ends if the broker falls silent", async () => {
  const agreed: number[] = [];
  const opened = await session(
    () => {},
    1,
    (seconds) => agreed.push(seconds),
  );
  await opened.failed;
  opened.destroy();
  expect([agreed, opened.failure?.message]).toEqual([[1], expect.stringContaining('Heartbeat timeout')]);
});

it('outlives several heartbeats while it does not read', async () => {
  const opened = await session(
    () => {},
    1,
    (_seconds, socket) => {
      const timer = setInterval(() => socket.write(Buffer.from([8, 0, 0, 0, 0, 0, 0, 206])), 200);
      socket.on('close', () => clearInterval(timer));
    },
  );
  opened.hold(true);
  await sleep(4200);
  const { failure } = opened;
  opened.destroy();
  expect(failure).toBeUndefined();
});
