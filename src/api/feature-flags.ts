import { setTimeout as sleep } from 'node:timers/promises';
import { NotFound, Unavailable } from '../errors.ts';
import { isConnectionLost } from './errors.ts';
import { type ManagementApi, type Path, path, type RequestOptions } from './management-api.ts';
import { expectList } from './shapes.ts';

type WaitOptions = Pick<RequestOptions, 'signal' | 'deadline'>;

export interface FeatureFlag {
  readonly name?: string;
  /** `enabled`, `disabled`, `state_changing`, `unavailable`. */
  readonly state?: string;
  /** `stable`, `experimental`, `required`. */
  readonly stability?: string;
  readonly desc?: string;
  readonly doc_url?: string;
  readonly provided_by?: string;
}

/** Needs the tag administrator in 3.10. */
export async function listFeatureFlags(api: ManagementApi): Promise<readonly FeatureFlag[]> {
  return expectList(api, await api.request('GET', path`feature-flags`));
}

/**
 * Enables a flag permanently. The server has no guard against experimental flags. It responds
 * once the flag is enabled, which may take minutes. Needs the tag administrator. Throws DataError with the server's
 * reason.
 */
export async function enableFeatureFlag(api: ManagementApi, name: string, options: WaitOptions = {}): Promise<void> {
  try {
    await api.request('PUT', path`feature-flags/${name}/enable`, { body: { name }, ...options });
  } catch (error) {
    // The server continues to enable the flag after closing the connection.
    if (!isConnectionLost(error) || !(await becomesEnabled(api, name, options))) throw error;
  }
}

/** Polls until the flag stops changing. Also returns false if its state is unknown. */
async function becomesEnabled(api: ManagementApi, name: string, { signal, deadline }: WaitOptions): Promise<boolean> {
  const end = Date.now() + (deadline ?? Number.POSITIVE_INFINITY);
  while (Date.now() < end) {
    const flags = await listFeatureFlags(api).catch((error: unknown) => {
      if (error instanceof Unavailable) return [];
      throw error;
    });
    const state = flags.find((flag) => flag.name === name)?.state;
    if (state !== 'state_changing') return state === 'enabled';
    await sleep(1000, undefined, signal === undefined ? {} : { signal });
  }
  return false;
}

export interface DeprecatedFeature {
  readonly name?: string;
  /** `permitted_by_default`, `denied_by_default`, `disconnected`, `removed`. */
  readonly deprecation_phase?: string;
  /** `permitted` or `denied`. */
  readonly state?: string;
  readonly provided_by?: string;
  readonly desc?: string;
  readonly doc_url?: string;
}

/** Lists the deprecated features in use; undefined before 3.13, which cannot report them. */
export const listUsedDeprecatedFeatures = (api: ManagementApi) => listIfSupported(api, path`deprecated-features/used`);

/** Lists all deprecated features; undefined before 3.13. */
export const listDeprecatedFeatures = (api: ManagementApi) => listIfSupported(api, path`deprecated-features`);

async function listIfSupported(api: ManagementApi, target: Path): Promise<readonly DeprecatedFeature[] | undefined> {
  try {
    return expectList(api, await api.request('GET', target));
  } catch (error) {
    if (error instanceof NotFound) return undefined;
    throw error;
  }
}
