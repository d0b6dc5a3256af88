import type { FeatureFlag } from '../api/feature-flags.ts';
import { hasFeature } from './capabilities.ts';

interface KhepriFacts {
  readonly flags?: readonly FeatureFlag[] | undefined;
  readonly members?: readonly { readonly overview?: { readonly rabbitmq_version?: string } | undefined }[];
}

/** Whether khepri_db is on, or all members with a known version have no other store. */
export function hasKhepri({ flags = [], members = [] }: KhepriFacts): boolean {
  if (flags.some(({ name, state }) => name === 'khepri_db' && state === 'enabled')) return true;
  const versions = members.flatMap(({ overview }) => overview?.rabbitmq_version || []);
  return versions.length > 0 && versions.every((version) => hasFeature(version, 'khepri_only'));
}
