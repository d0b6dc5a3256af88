import type { ManagementApi, Path } from '../api/management-api.ts';
import { aroundRequests } from './retry.ts';

/** Every HTTP write to a node passes here, below failover and --retry. A run sets the guard while it has the lock. */
export interface WriteGate {
  guard?: (<T>(path: Path, send: () => Promise<T>) => Promise<T>) | undefined;
}

export const throughGate = (gate: WriteGate, api: ManagementApi): ManagementApi =>
  aroundRequests(api, (method, send, _isStreamed, path) =>
    method === 'GET' || gate.guard === undefined ? send() : gate.guard(path, send),
  );
