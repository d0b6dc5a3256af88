import { NotFound } from '../errors.ts';
import { type ManagementApi, path } from './management-api.ts';
import { isFound } from './refusals.ts';
import { asRecord, expectList } from './shapes.ts';

/** A runtime parameter of a virtual host. */
export interface Parameter {
  readonly vhost?: string;
  /** `federation-upstream`, `shovel`, `vhost-limits`, … */
  readonly component?: string;
  readonly name?: string;
  readonly value?: unknown;
}

/** Lists the parameters of all virtual hosts visible to the user, including operator policies. Needs the tag policymaker. */
export async function listParameters(api: ManagementApi): Promise<readonly Parameter[]> {
  return expectList(api, await api.request('GET', path`parameters`));
}

/** The value of a parameter; undefined if it or its virtual host does not exist. */
export async function getParameter(
  api: ManagementApi,
  { component, vhost, name }: Required<Omit<Parameter, 'value'>>,
): Promise<unknown> {
  const request = api.request('GET', path`parameters/${component}/${vhost}/${name}`);
  return (await isFound(request)) ? asRecord(await request).value : undefined;
}

/**
 * Creates or replaces a parameter. Throws DataError with the server's reason, or NotFound if the virtual host does not
 * exist.
 */
export async function putParameter(
  api: ManagementApi,
  { component, vhost, name, value }: Required<Parameter>,
): Promise<void> {
  const body = { component, vhost, name, value };
  await api.request('PUT', path`parameters/${component}/${vhost}/${name}`, { body });
}

/** Throws NotFound when there is no such parameter or virtual host. */
export async function deleteParameter(
  api: ManagementApi,
  { component, vhost, name }: { readonly component: string; readonly vhost: string; readonly name: string },
): Promise<void> {
  await api.request('DELETE', path`parameters/${component}/${vhost}/${name}`);
}

/** The value of a global parameter; undefined if the parameter is not set. Throws API errors. */
export async function getGlobalParameter(api: ManagementApi, name: string): Promise<unknown> {
  try {
    return asRecord(await api.request('GET', path`global-parameters/${name}`)).value;
  } catch (error) {
    if (error instanceof NotFound) return undefined;
    throw error;
  }
}

/** Creates or replaces the parameter. Needs the tag policymaker or administrator. */
export async function putGlobalParameter(api: ManagementApi, name: string, value: unknown): Promise<void> {
  await api.request('PUT', path`global-parameters/${name}`, { body: { name, value } });
}

/** Returns false if the parameter did not exist. */
export async function deleteGlobalParameter(api: ManagementApi, name: string): Promise<boolean> {
  return isFound(api.request('DELETE', path`global-parameters/${name}`));
}

/** Needs the tag policymaker or administrator. */
export async function listGlobalParameters(
  api: ManagementApi,
): Promise<readonly { readonly name?: string | null; readonly value?: unknown }[]> {
  return expectList(api, await api.request('GET', path`global-parameters`));
}
