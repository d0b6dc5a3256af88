import { ApiUnavailable, NoConnectionInTime } from '../api/errors.ts';
import { listNodes } from '../api/nodes.ts';
import { getOverview } from '../api/overview.ts';
import { asRecord } from '../api/shapes.ts';
import { getCurrentUser } from '../api/users.ts';
import { listVhosts } from '../api/vhosts.ts';
import { hostOf, isFullName, isLoopback, shortHost } from '../config/addresses.ts';
import type { EntryKeys } from '../config/new-entry.ts';
import { asUnknown, CheckFailed, type CliError, Unavailable } from '../errors.ts';
import type { Cluster, Node } from './cluster.ts';
import { nodesBehind } from './load-balancer.ts';
import { hiddenVhosts } from './visibility.ts';

/** Runs `work` on the cluster that an entry with these keys would describe. */
export type WithEntry = <T>(keys: EntryKeys, work: (cluster: Cluster) => Promise<T>) => Promise<T>;

export type Login = Awaited<ReturnType<typeof askCluster>> & { readonly url: string };

/**
 * Logs in at the first URL, or at the second if nothing listens at the first. `permit` throws if the login may not go
 * to a URL, and gets the failure of the one before. Throws the errors of the API.
 */
export async function logIn(
  [url = '', next]: readonly string[],
  keys: EntryKeys,
  use: WithEntry,
  permit: (url: string, failure?: CliError) => Promise<void>,
  failure?: CliError,
): Promise<Login> {
  await permit(url, failure);
  // The name only fills in {host} of an exec prefix.
  const nodes = [`rabbit@${hostIn(url)}`].filter(isFullName);
  try {
    return { url, ...(await use({ ...keys, ...(nodes[0] && { nodes }), api: { ...keys.api, url } }, askCluster)) };
  } catch (error) {
    const isClosed = error instanceof NoConnectionInTime || (error instanceof Unavailable && !error.reached);
    const isFinal = error instanceof ApiUnavailable && ['tls', 'name'].includes(error.why);
    if (next === undefined || !isClosed || isFinal) throw error;
    return logIn([next], keys, use, permit, error);
  }
}

async function askCluster({ nodes: [first] }: Cluster) {
  const api = (first as Node).address;
  const user = await getCurrentUser(api);
  const [{ node = '', rabbitmq_version: version = '' }, members, vhosts, behind] = await Promise.all([
    getOverview(api, ['node', 'rabbitmq_version']),
    listNodes(api, ['name', 'cluster_links.name', 'cluster_links.peer_addr']).catch(asUnknown),
    listVhosts(api, ['name']),
    nodesBehind(api),
  ]);
  const links = (members ?? []).flatMap(({ cluster_links: all }) => (Array.isArray(all) ? all.map(asRecord) : []));
  const names = members?.flatMap(({ name }) => name ?? []) ?? [...behind.keys()];
  return {
    user,
    node,
    version,
    /** The node that answered comes first. */
    members: [...new Set([node, ...names.toSorted()])],
    seesMembers: members !== undefined,
    /** The IP addresses at which the members reach each other. */
    addresses: new Map(links.map(({ name, peer_addr: address }) => [String(name), String(address)])),
    vhosts: vhosts.flatMap(({ name }) => name ?? []),
    /** The virtual hosts in which the user has no permissions. Without the tag monitoring, they are unknown. */
    hidden: (await hiddenVhosts(api).catch(asUnknown)) ?? [],
    isBalanced: behind.size > 1,
  };
}

/** Returns the entry for all members. The URL that has worked stays the first address, whatever the nodes are called. */
export async function addMembers(login: Login, keys: EntryKeys, use: WithEntry): Promise<EntryKeys> {
  const { url, node, members, isBalanced } = login;
  const host = hostIn(url);
  const { host: sshHost, port, ...sharedSsh } = keys.ssh;
  const inContainers = keys.ssh.exec !== undefined;
  // `mq1.example.com` for rabbit@mq1 suggests `mq2.example.com` for rabbit@mq2.
  const domain = host.startsWith(`${hostOf(node)}.`) ? host.slice(hostOf(node).length) : '';
  const isItsName = host === hostOf(node) + domain;
  const isShared = isBalanced || isLoopback(host) || (members.length === 1 && !isItsName);
  const atHost = (other: string) => url.replace(new URL(url).hostname, other);
  const overrides: Record<string, object> = {
    [node]: {
      api: { url: isShared || isItsName ? undefined : url },
      ssh: inContainers
        ? {}
        : { host: sshHost ?? (isBalanced || isLoopback(host) || isItsName ? undefined : host), port },
    },
  };
  const entry = {
    nodes: members,
    ...keys,
    api: { ...keys.api, url: isShared ? url : atHost(`{host}${domain}`) },
    ssh: inContainers ? keys.ssh : { ...sharedSsh, host: domain && !isShared ? `{host}${domain}` : undefined },
    node: overrides,
  };
  if (isShared || inContainers) return entry;
  // Often only the machines of the cluster can resolve its host names.
  const tryAddress = async (name: string) => {
    const address = login.addresses.get(name) ?? '';
    if (!/^[\d.]+$/.test(address) || isLoopback(address)) return;
    const serverName = url.startsWith('https:') && !keys.api.server_name ? { server_name: hostOf(name) + domain } : {};
    const override = { api: { url: atHost(address), ...serverName }, ssh: { host: address } };
    const failure = (node: object) => use({ ...entry, nodes: [name], node }, ({ nodes }) => tryHttp(nodes[0] as Node));
    if ((await failure({})) && !(await failure({ [name]: override }))) overrides[name] = override;
  };
  await Promise.all(members.slice(1).map(tryAddress));
  return entry;
}

/** What works for one member. An undefined failure means that it works. */
export interface Reach {
  readonly node: string;
  readonly http: CliError | undefined;
  readonly ssh: CliError | undefined;
}

export const tryMembers = ({ nodes }: Cluster): Promise<readonly Reach[]> =>
  Promise.all(
    nodes.map(async (node) => {
      const [http, ssh] = await Promise.all([tryHttp(node), failureOf(ping(node))]);
      return { node: node.name, http, ssh };
    }),
  );

const tryHttp = ({ api }: Node) => failureOf(getOverview(api, ['node']));

async function ping(node: Node): Promise<void> {
  const { code } = await node.tool('rabbitmq-diagnostics', ['ping'], { deadline: 60_000 });
  if (code !== 0) throw new CheckFailed(`the node tool runs on ${node.host.name}, but cannot reach ${node.name}`);
}

const failureOf = (work: Promise<unknown>): Promise<CliError | undefined> =>
  work.then(
    () => undefined,
    (error: CliError) => asUnknown(error) ?? error,
  );

const hostIn = (url: string): string => new URL(url).hostname.replace(/^\[|\]$/g, '');

/** The name of a cluster for which the user has given none. */
export const nameFromUrl = (url: string): string => shortHost(hostIn(url)).replace(/^:+/, '').replaceAll(':', '-');
