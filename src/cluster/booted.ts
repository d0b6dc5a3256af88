import { healthCheckIfSupported } from '../api/health.ts';
import { path } from '../api/management-api.ts';
import { getListeners, type Listener } from '../api/overview.ts';
import { hasFeature } from '../versions/capabilities.ts';
import type { Node } from './cluster.ts';

/**
 * Whether the node has ended its boot; undefined if only the node tool can tell. An HTTP answer does not prove it: a
 * broker starts its plugins, then imports its definitions, and opens AMQP last. A drained node still lists its
 * listeners. Throws the errors of the API.
 */
export async function hasBooted(node: Pick<Node, 'name' | 'api' | 'version'>): Promise<boolean | undefined> {
  const protocols = await protocolsOf(node);
  if (protocols === undefined) return undefined;
  if (protocols.some(isAmqp)) return true;
  const listsOnlyAfterBoot = async () => hasFeature((await node.version()).rabbitmq, 'listeners_only_after_boot');
  // Older versions list the HTTP listener at once, unless a peer has deleted the node's entries after a partition.
  if (protocols.length === 0) return (await listsOnlyAfterBoot()) ? false : undefined;
  // The broker lists this listener just before it opens AMQP. A node may have no AMQP listener at all.
  if (!protocols.includes('clustering')) return false;
  const inService = await healthCheckIfSupported(node.api, path`health/checks/is-in-service`);
  return (inService?.ok ?? (await listsOnlyAfterBoot())) || undefined;
}

/** True if the listeners of an overview prove that this node has ended its boot. */
export const listensForAmqp = (listeners: readonly Listener[] | undefined, name: string): boolean =>
  listeners?.some(({ node, protocol }) => node === name && isAmqp(protocol)) === true;

const isAmqp = (protocol: unknown): boolean => protocol === 'amqp' || protocol === 'amqp/ssl';

/** Before 3.8.10 only the overview has the listeners, and only with statistics and the tag monitoring. */
async function protocolsOf({ name, api }: Pick<Node, 'name' | 'api'>): Promise<readonly unknown[] | undefined> {
  const check = await healthCheckIfSupported(api, path`health/checks/protocol-listener/amqp`);
  if (check?.ok) return ['amqp'];
  if (check !== undefined) return Array.isArray(check.answer.protocols) ? check.answer.protocols : [];
  const listeners = await getListeners(api);
  return listeners.length === 0 ? undefined : listeners.filter(({ node }) => node === name).map((one) => one.protocol);
}
