import { once } from 'node:events';
import { expect, it } from 'vitest';
import { onAbort } from '../../src/async/on-abort.ts';
import { CommandLimits } from '../../src/ssh/limits.ts';

it('one signal aborts hundreds of commands without a warning from Node', async () => {
  const controller = new AbortController();
  const warned = once(process, 'warning').then(([warning]) => warning.name);
  const all = Array.from({ length: 300 }, () => new CommandLimits({ signal: controller.signal }, 'status'));
  let ended = 0;
  onAbort(controller.signal, () => {
    ended += 1;
  });
  expect(await Promise.race([warned, new Promise((resolve) => setTimeout(resolve, 50, 'nothing'))])).toBe('nothing');
  controller.abort();
  expect(ended).toBe(1);
  for (const limits of all) expect(() => limits.check()).toThrow('status was interrupted');
});
