import { expect, it } from 'vitest';
import { lazyHost } from '../../src/cluster/node-clients.ts';
import { Interrupted } from '../../src/errors.ts';
import type { Host } from '../../src/ssh/host.ts';

it('opens no host after close, even a host that was used before', async () => {
  for (const usedBefore of [true, false]) {
    const calls: string[] = [];
    const machine: Host = {
      name: 'mq1',
      run: async () => ({ stdout: '', stderr: '', code: 0, seconds: 0 }),
      connect: async () => {
        throw new Error('not asked for here');
      },
      close: async () => void calls.push('close'),
    };
    const host = lazyHost('mq1', undefined, async () => {
      calls.push('open');
      return machine;
    });
    if (usedBefore) await host.run(['true']);
    await host.close();
    await expect(host.run(['true'])).rejects.toBeInstanceOf(Interrupted);
    await expect(host.connect('127.0.0.1', 1)).rejects.toBeInstanceOf(Interrupted);
    expect(calls).toEqual(usedBefore ? ['open', 'close'] : []);
  }
});
