import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, beforeEach, describe, test } from 'vitest';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { hooks, type MiddleNode, middleNode, statesWithoutMirrors } from './middle-node.ts';
import { expectDone, runAndAct } from './run-with-fault.ts';
import { UpgradeOperator } from './upgrade-operator.ts';

/**
 * Tests each state of the middle node with a kill at its start, a kill at its end, and a lost SSH connection. Each
 * release has its own test file, so that the releases run in parallel.
 */
export function describeMatrix(suite: string, states = statesWithoutMirrors): void {
  withOwnLab({ suite, hosts: 3, prefix: `um${suite.slice(0, 2)}` }, 'the middle node', (lab) => {
    let operator: UpgradeOperator;
    let other: UpgradeOperator;
    let middle: MiddleNode;

    beforeAll(async () => {
      middle = await middleNode(lab());
    });
    beforeEach(async () => {
      [operator, other] = [new UpgradeOperator(lab()), new UpgradeOperator(lab())];
      await middle.putBehind();
      return () => [operator, other].forEach((home) => void home.leave());
    });
    afterAll(() => middle?.end());

    describe.each(states)('%s', (state) => {
      test('another user takes over after a kill at its start', async () => {
        await middle.killedAt(operator, { event: 'state', state });
        expectDone(await other.run('rolling-upgrade', 'resume', '--take-over', ...hooks, '--yes'));
        await middle.expectDoneOnce();
      });

      test('resumes after a kill at its end', async () => {
        await middle.killedAt(operator, { event: 'state-done', state });
        expectDone(await operator.run('rolling-upgrade', 'resume', '--yes'));
        await middle.expectDoneOnce();
      });

      test('survives a lost SSH connection', async () => {
        const ran = await runAndAct(
          operator,
          middle.upgrade,
          { event: 'state', state, host: middle.host },
          async () => {
            await middle.host.stopSsh();
            await sleep(3000);
            await middle.host.startSsh();
          },
        );
        if (ran.code === 75) expectDone(await operator.run('rolling-upgrade', 'resume', '--yes'));
        else expectDone(ran);
        await middle.expectDoneOnce();
      });
    });
  });
}
