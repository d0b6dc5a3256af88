import type { Host } from '../ssh/host.js';
import { lazyResource } from './opened-once.js';

/**
 * Returns a Host that loads and creates its implementation (SSH, local, container) on first use. `signal` aborts its
 * programs.
 */
export function lazyHost(name: string, signal: AbortSignal | undefined, open: () => Promise<Host>): Host {
  const limits = signal === undefined ? {} : { signal };
  const host = lazyResource(`the connection to ${name}`, open);
  return {
    name,
    run: async (argv, options) => (await host.get()).run(argv, { ...limits, ...options }),
    connect: async (address, port) => (await host.get()).connect(address, port),
    close: () => host.close(),
  };
}
