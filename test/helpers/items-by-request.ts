import { ApiUnavailable } from '../../src/api/errors.ts';
import type { ManagementApi } from '../../src/api/management-api.ts';

/** Implements `items` for a fake API by calling its `request`. */
export const itemsByRequest = (request: ManagementApi['request']): ManagementApi['items'] =>
  async function* (path, options) {
    const answer = await request('GET', path, options);
    if (!Array.isArray(answer)) throw new ApiUnavailable('not-json', 'the fake has no list there', { reached: true });
    yield answer;
  };
