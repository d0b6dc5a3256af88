import { type ManagementApi, path } from './management-api.ts';
import { expectList } from './shapes.ts';

/** A shovel as one node reports it. The fields present depend on its state. */
export interface Shovel {
  readonly node?: string;
  readonly name?: string;
  readonly vhost?: string;
  /** `static` or `dynamic`. */
  readonly type?: string;
  readonly state?: string;
  /** `2026-11-28 16:30:02`. */
  readonly timestamp?: string;
  readonly [field: string]: unknown;
}

/** Lists all shovels of the cluster. Throws NotFound if rabbitmq_shovel_management is disabled. */
export async function listShovels(api: ManagementApi): Promise<readonly Shovel[]> {
  return expectList(api, await api.request('GET', path`shovels`));
}

/** Throws NotFound if the shovel does not exist or rabbitmq_shovel_management is disabled. */
export async function restartShovel(api: ManagementApi, vhost: string, name: string): Promise<void> {
  await api.request('DELETE', path`shovels/vhost/${vhost}/${name}/restart`);
}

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

/**
 * Formats a shovel's or link's timestamp like rabbitmqctl: `2026-11-28 04:30:02`. HTTP omits the hour's leading zero
 * (`~w` in rabbit_mgmt_format, `~2..0B` in the CLI plugins).
 */
export const formatLastChanged = (timestamp: string): string => timestamp.replace(/ (\d):/, ' 0$1:');
