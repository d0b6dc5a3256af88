import { type ManagementApi, path } from './management-api.js';
import { expectObject } from './shapes.js';

/** The name of the user that `api` logs in as, as the broker knows it. */
export async function whoAmI(api: ManagementApi): Promise<string> {
  return (await getCurrentUser(api)).name;
}

export interface CurrentUser {
  readonly name: string;
  /** `administrator`, `monitoring`, … */
  readonly tags: readonly string[];
}

/** The user that `api` logs in as. */
export async function getCurrentUser(api: ManagementApi): Promise<CurrentUser> {
  const { name = '', tags = [] } = expectObject<{ readonly name?: string; readonly tags?: string | readonly string[] }>(
    api,
    await api.request('GET', path`whoami`),
  );
  // A comma-separated string up to 3.8.
  return { name, tags: typeof tags === 'string' ? tags.split(',').filter(Boolean) : tags };
}
