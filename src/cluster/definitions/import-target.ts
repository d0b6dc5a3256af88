// Reads the state of a cluster that decides the outcome of an import.
import { listDeprecatedFeatures, listFeatureFlags } from '../../api/feature-flags.js';
import type { ManagementApi, RequestOptions } from '../../api/management-api.js';
import { listNodes } from '../../api/nodes.js';
import { getOverview } from '../../api/overview.js';
import { asRecord } from '../../api/shapes.js';
import { exchangeItems } from '../../api/topology.js';
import { CliError, Interrupted } from '../../errors.js';
import type { DefinedObjects } from './defined-objects.js';
import { isBuiltInExchange, referencesOf } from './import-obstacles.js';
import { fetchDefinitions, type ReadDefinitionsOptions } from './read-definitions.js';
import type { Broker } from './refusals.js';

/**
 * Fetches the cluster's definitions. An export may omit internal exchanges, such as those of federation links, so this
 * looks them up in the virtual hosts where the file may need one. Propagates export errors.
 */
export async function fetchImportTarget(
  api: ManagementApi,
  file: DefinedObjects,
  options: Pick<RequestOptions, 'signal'> = {},
  readOptions: ReadDefinitionsOptions = {},
): Promise<DefinedObjects> {
  const current = await fetchDefinitions(api, 'the export', options, readOptions);
  const vhosts = new Set<string | undefined>();
  for (const { vhost, record } of file.ofKind('exchanges')) {
    if (record.internal === true && !current.has('exchanges', record)) vhosts.add(vhost);
  }
  for (const binding of file.ofKind('bindings')) {
    for (const [kind, identity] of referencesOf(binding)) {
      if (kind === 'exchanges' && !file.has(kind, identity) && !current.has(kind, identity)) vhosts.add(binding.vhost);
    }
  }
  const columns = ['name', 'type', 'durable', 'auto_delete', 'internal', 'arguments'];
  for (const vhost of vhosts) {
    if (vhost === undefined || !current.has('vhosts', { name: vhost })) continue;
    for await (const batch of exchangeItems(api, vhost, columns)) {
      for (const exchange of batch) {
        if (exchange.internal && !isBuiltInExchange(exchange.name)) current.add('exchanges', { ...exchange, vhost });
      }
    }
  }
  return current;
}

/** Fetches the facts for the table of refusals. A fact stays unknown if the server does not show it to this user. */
export async function fetchBroker(api: ManagementApi, version: string): Promise<Broker> {
  const [overview, nodes, features, flags] = await Promise.all([
    orUnknown(getOverview(api, ['exchange_types'])),
    orUnknown(listNodes(api, ['name', 'enabled_plugins'])),
    orUnknown(listDeprecatedFeatures(api)),
    orUnknown(listFeatureFlags(api)),
  ]);
  const types = asRecord(overview).exchange_types;
  const plugins = nodes?.flatMap((node) => node.enabled_plugins ?? []);
  // The overview hides the type that federation uses for its own exchanges.
  const hidden = plugins?.some((name) => name.includes('federation')) === false ? [] : ['x-federation-upstream'];
  return {
    version,
    plugins: plugins?.length ? plugins : undefined,
    exchangeTypes: Array.isArray(types) ? [...types.map((type) => String(asRecord(type).name)), ...hidden] : undefined,
    disabledFlags: flags?.filter(({ state }) => state !== 'enabled').map(({ name = '' }) => name),
    permitted: new Map(
      features?.flatMap(({ name = '', state }) => (state ? [[name, state === 'permitted'] as const] : [])),
    ),
  };
}

export const orUnknown = <Fact>(request: Promise<Fact>): Promise<Fact | undefined> =>
  request.catch((error: unknown) => {
    if (error instanceof CliError && !(error instanceof Interrupted)) return undefined;
    throw error;
  });
