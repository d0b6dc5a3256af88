import { type ManagementApi, path } from './management-api.js';
import { expectList } from './shapes.js';

/** A federation link and the node that runs it. */
export interface FederationLink {
  readonly node?: string;
  readonly id?: string;
  readonly vhost?: string;
  readonly status?: string;
  readonly [field: string]: unknown;
}

/** Lists all links of the cluster. Throws NotFound if rabbitmq_federation_management is disabled. */
export async function listFederationLinks(api: ManagementApi): Promise<readonly FederationLink[]> {
  return expectList(api, await api.request('GET', path`federation-links`));
}

/** Throws NotFound if the node has no such link. */
export async function restartFederationLink(api: ManagementApi, link: FederationLink): Promise<void> {
  const { vhost = '', id = '', node = '' } = link;
  await api.request('DELETE', path`federation-links/vhost/${vhost}/${id}/${node}/restart`);
}
