import { Unavailable } from '../errors.js';
import type { Host } from '../ssh/host.js';

/** Wraps a host so that it runs no programs (--api-only). An explicitly requested tunnel still works. */
export function apiOnlyHost(host: Host): Host {
  return {
    name: host.name,
    run: async () => {
      throw new Unavailable(`this needs the node tools on ${host.name}, but --api-only forbids them`, {
        hint: 'Remove --api-only (RABBITCTL_API_ONLY, api_only in the config file), or run it on the machine itself.',
      });
    },
    connect: (address, port) => host.connect(address, port),
    close: () => host.close(),
  };
}
