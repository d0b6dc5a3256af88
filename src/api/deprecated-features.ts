import { NotFound } from '../errors.js';
import { type ManagementApi, type Path, path } from './management-api.js';
import { expectList } from './shapes.js';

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
