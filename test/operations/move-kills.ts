import { expect } from 'vitest';
import { moveMessages } from '../../src/operations/move-messages/procedure.ts';
import { MoveScene } from './move-scene.ts';

/** Kills a move at each of its requests in turn, and checks that the resumed run moves exactly its limit. */
export async function killMoveAtEveryRequest(): Promise<void> {
  for (let fatal = 1, wasKilled = true; wasKilled; fatal++) {
    const scene = new MoveScene();
    const { plan } = await scene.plan({ limit: 2100 });
    const run = () => moveMessages.run(scene.engine(plan));
    let requests = 0;
    scene.beforeRequest = () => {
      if (++requests >= fatal) throw new Error('killed');
    };
    wasKilled = await run().then(
      () => false,
      (error) => expect(error.message).toBe('killed') ?? true,
    );
    scene.beforeRequest = () => {};
    expect((await run())?.moved, `request ${fatal}`).toEqual({ messages: 2100, exact: true });
    expect([scene.orders.messages, scene.temporary]).toEqual([2100, []]);
  }
}
