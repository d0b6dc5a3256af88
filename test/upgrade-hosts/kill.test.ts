import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { hooks, type MiddleNode, middleNode } from './middle-node.ts';
import { expectDone } from './run-with-fault.ts';
import { UpgradeOperator } from './upgrade-operator.ts';

/**
 * Kills one run in several states. matrix.ts tests each state alone, at both ends, on other versions and without SSH.
 */
withLab('trixie', 'kill -9 during the turn of a node', (lab) => {
  let operator: UpgradeOperator;
  let middle: MiddleNode;

  beforeAll(async () => {
    middle = await middleNode(lab());
    operator = new UpgradeOperator(lab());
  });
  beforeEach(() => middle.putBehind());
  afterAll(() => {
    operator?.leave();
    middle?.end();
  });

  test('repeats nothing and loses no message after kills in drain, stop, install and await-catchup', async () => {
    const states = ['drain', 'stop', 'install', 'await-catchup'];
    const resume = ['rolling-upgrade', 'resume', '--yes'];
    for (const [index, state] of states.entries())
      await middle.killedAt(operator, { event: 'state', state }, index === 0 ? middle.upgrade : resume);
    expectDone(await operator.run(...resume));
    await middle.expectDoneOnce();
  });

  test.runIf(runsTier('all'))('refuses another user, who can then take over the abandoned run', async () => {
    await middle.killedAt(operator, { event: 'state-done', state: 'stop' });
    const other = new UpgradeOperator(lab());
    try {
      expect((await other.run(...middle.upgrade)).code).toBe(75);
      expectDone(await other.run('rolling-upgrade', 'resume', '--take-over', ...hooks, '--yes'));
      await middle.expectDoneOnce();
    } finally {
      other.leave();
    }
  });
});
