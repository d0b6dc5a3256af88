import { expect, it, vi } from 'vitest';
import { CheckFailed, ConfigError, NotPermitted, TimedOut, Unavailable } from '../../../src/errors.ts';
import { rollingUpgradeSpec } from '../../../src/operations/rolling-upgrade/spec.ts';
import type { Engine } from '../../../src/runs/engine/engine.ts';
import { release } from '../../../src/runs/steps/after-nodes.ts';

/** An upgrade of one node, whose machine fails when the package hold is restored. */
function upgradeFailingWith(failure: Error, overrides: readonly string[]) {
  const name = 'rabbit@mq1';
  const lock = { check: async () => {}, release: vi.fn() };
  const emit = vi.fn();
  const members = [{ name, packages: { hold: () => Promise.reject(failure) } }];
  const plan = { nodes: [{ name, held: true }], options: { kind: 'upgrade', overrides } };
  return {
    engine: { spec: rollingUpgradeSpec, plan, members, outsiders: [], lock, emit } as unknown as Engine,
    lock,
    emit,
  };
}

const unreachable = [new Unavailable('no route'), new TimedOut('no answer')];
const failing = [new NotPermitted('no sudo'), new ConfigError('another key'), new CheckFailed('apt-mark failed')];

it.each([...unreachable, ...failing])('keeps the lock after %s without the option', async (failure) => {
  const { engine, lock } = upgradeFailingWith(failure, []);
  await expect(release(engine)).rejects.toBe(failure);
  expect(lock.release).not.toHaveBeenCalled();
});

it.each(failing)('does not finish a run after %s, even with the option', async (failure) => {
  const { engine, lock } = upgradeFailingWith(failure, ['unreached-node']);
  await expect(release(engine)).rejects.toBe(failure);
  expect(lock.release).not.toHaveBeenCalled();
});

it.each(unreachable)('warns of %s with the option, and releases the lock', async (failure) => {
  const { engine, lock, emit } = upgradeFailingWith(failure, ['unreached-node']);
  await release(engine);
  expect(emit).toHaveBeenCalledWith(expect.objectContaining({ message: `left as it is: ${failure.message}` }));
  expect(lock.release).toHaveBeenCalledOnce();
});
