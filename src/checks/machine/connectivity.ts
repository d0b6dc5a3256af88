import { lookup } from 'node:dns/promises';
import { connect } from 'node:net';
import { ApiUnavailable, tagHint } from '../../api/errors.ts';
import { getOverview, identityColumns } from '../../api/overview.ts';
import { slashError, testSlashHandling } from '../../api/slash-check.ts';
import { getCurrentUser } from '../../api/users.ts';
import type { Node } from '../../cluster/cluster.ts';
import { headOf, hostOf } from '../../config/addresses.ts';
import type { NodeSettings } from '../../config/settings.ts';
import { type CliError, NotPermitted, Unavailable } from '../../errors.ts';
import { localFailure } from '../../system/local-failure.ts';
import { commandToType } from '../../text/advice.ts';
import { compareVersions } from '../../versions/capabilities.ts';
import { attempt, type Branch, type DoctorItem, failure, ok, skipped, warning } from '../doctor-item.ts';
import { askEach, withoutResult } from '../facts/node-queries.ts';
import type { InspectedMachine } from './machine-inspection.ts';

/** Checks the Management HTTP API from this machine: name, port, TLS, login, tags, proxy. Each check depends on the previous one. */
export async function checkHttpAccess({ api }: Node, settings: NodeSettings): Promise<Branch> {
  const { hostname, port, protocol } = new URL(api.url);
  const portNumber = Number(port) || (protocol === 'https:' ? 443 : 80);
  const direct = !settings.api.tunnel.value && settings.api.proxy.value === undefined;
  const connection = direct
    ? await checkNameAndPort(hostname.replace(/^\[|\]$/g, ''), portNumber)
    : [skipped('port', 'through a tunnel or a proxy')];
  const title = `HTTP from here, ${api.url}`;
  if (connection.some(({ level }) => level === 'failed')) return { title, items: connection };
  const answered = await attempt(
    'HTTP',
    () => getOverview(api, identityColumns),
    ({ node, rabbitmq_version: version }) => ok('HTTP', `${node} answers, RabbitMQ ${version}`),
  );
  if (answered.error !== undefined)
    return { title, items: [...connection, ...classifyFailure(answered.item, answered.error)] };
  const user = await attempt('user', () => getCurrentUser(api), checkUserTags);
  const proxy = await attempt(
    'proxy',
    () => testSlashHandling(api),
    (handling) => {
      if (handling === 'keeps') return ok('proxy', 'no proxy decodes or refuses %2F');
      const error = slashError(api.url, handling);
      return failure('proxy', error.message, error.hint);
    },
  );
  return { title, items: [...connection, answered.item, user.item, proxy.item] };
}

async function checkNameAndPort(hostname: string, port: number): Promise<readonly DoctorItem[]> {
  const name = await attempt(
    'name',
    () => resolveHost(hostname),
    (address) => ok('name', address === hostname ? `${hostname} is an address` : `${hostname} is ${address}`),
  );
  if (name.value === undefined) return [name.item];
  const connection = await attempt(
    'port',
    () => probePort(hostname, port),
    () => ok('port', `${port} is open`),
  );
  return [name.item, connection.item];
}

async function resolveHost(hostname: string): Promise<string> {
  try {
    return (await lookup(hostname)).address;
  } catch (cause) {
    throw (
      localFailure(cause) ??
      new Unavailable(`${hostname} does not resolve here`, {
        hint: 'Put it into DNS or /etc/hosts of this machine, or give the address: [clusters.NAME.node."NODE"] api = { url = "…" }',
        cause,
      })
    );
  }
}

function probePort(host: string, port: number): Promise<true> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port, timeout: 5000 });
    const end = (message: string, hint: string) => {
      socket.destroy();
      reject(new Unavailable(`${port} on ${host}: ${message}`, { hint }));
    };
    socket.once('connect', () => {
      socket.destroy();
      resolve(true);
    });
    socket.once('timeout', () => end('no answer in 5 s', 'A firewall drops the connection, or the machine is off.'));
    socket.once('error', (error) => {
      const local = localFailure(error);
      if (local !== undefined) reject(local);
    });
    socket.once('error', ({ message }) =>
      /ECONNREFUSED/.test(message)
        ? end(
            'nothing listens there',
            'Is the node running, and the plugin rabbitmq_management enabled? A drained node does not listen.',
          )
        : end(message, 'Is there a route to that network?'),
    );
  });
}

/** Attributes a failure to TLS, the login, or a server that is not RabbitMQ. */
function classifyFailure(item: DoctorItem, error: CliError): readonly DoctorItem[] {
  if (error instanceof NotPermitted) {
    return [ok('HTTP', 'a server answers'), { ...item, name: 'login' }];
  }
  return [error instanceof ApiUnavailable && error.why === 'tls' ? { ...item, name: 'TLS' } : item];
}

function checkUserTags({ name, tags }: { readonly name: string; readonly tags: readonly string[] }): DoctorItem {
  const problem = `${name}, tagged ${tags.join(', ') || 'with nothing'}`;
  if (tags.includes('administrator')) return ok('user', problem);
  const advice = `For operations on whole clusters ${tagHint('administrator', name)}`;
  return tags.includes('monitoring')
    ? warning('user', problem, advice)
    : failure('user', `${problem}: this user cannot list nodes`, advice);
}

/** A node and the facts collected from its machine. */
export interface InspectedNode {
  readonly node: Node;
  readonly machine: InspectedMachine;
}

/**
 * Checks the clustering requirements from this node's side: name resolution, ports 4369 and 25672, same cookie, same
 * version.
 */
export async function checkPeerConnections(
  inspected: InspectedNode,
  others: readonly InspectedNode[],
): Promise<Branch> {
  const title = 'to the other nodes';
  if (others.length === 0) return { title, items: [skipped('others', 'no other node is known: name at least two')] };
  if (inspected.machine.facts === undefined)
    return { title, items: [skipped('others', 'not checked: the machine was not inspected')] };
  const { found: connections } = await askEach(
    others,
    async (other) => [await checkConnection(inspected.node, other)],
    ({ node }, error) => withoutResult(node.name, error),
  );
  return { title, items: [...connections, ...cookies(inspected, others), ...versions(inspected, others)] };
}

async function checkConnection(from: Node, { node, machine }: InspectedNode): Promise<DoctorItem> {
  if (machine.dead !== undefined) return skipped(node.name, 'not tested: its container does not run');
  const host = hostOf(node.name);
  // Where a node does not run, only its epmd can be tried.
  const port = machine.facts?.epmd.get(headOf(node.name));
  const ports = ['4369', ...(port === undefined ? [] : [String(port)])];
  const { stdout, code } = await from.host.run(['bash', '-c', connectionScript, 'rabbitctl', host, ...ports], {
    deadline: 20_000,
  });
  if (code === 127) return skipped(node.name, 'not tested: the machine has no bash');
  // Without a unit of its own, epmd ends with the broker. A refusal then says nothing about the network.
  const isStopped = machine.probe?.service === 'failed' || machine.probe?.service === 'inactive';
  if (isStopped && machine.facts?.isEpmdStopped && /^closed 4369$/m.test(stdout) && !/^unreachable$/m.test(stdout))
    return skipped(node.name, 'not tested: neither that node nor its epmd is running');
  const why = machine.facts === undefined ? 'the port of the node is unknown' : 'the node is not running';
  return connectionDiagnosis(node.name, host, stdout, port === undefined ? ` (epmd only: ${why})` : '');
}

// /dev/tcp is built into bash, so nothing needs to be installed.
const connectionScript = `
host=$1; shift
address=$(getent hosts "$host" | awk '{ print $1; exit }')
[ -n "$address" ] || { echo unresolved; exit 0; }
echo "address $address"
for port; do
  error=$(LC_ALL=C timeout 4 bash -c "exec 3<>/dev/tcp/$host/$port" 2>&1) && continue
  case $error in *refused*) ;; *) echo unreachable ;; esac
  echo "closed $port"
done
`;

function connectionDiagnosis(name: string, host: string, output: string, limit: string): DoctorItem {
  if (output.startsWith('unresolved')) {
    return failure(
      name,
      `${host} does not resolve there`,
      `Put ${host} into DNS or /etc/hosts on that machine: nodes find each other by host name.`,
    );
  }
  const closed = [...output.matchAll(/^closed (\d+)$/gm)].map(([, port = '']) => port);
  const address = /^address (.*)$/m.exec(output)?.[1];
  if (address === undefined) return skipped(name, 'not checked: the connection test printed no result');
  if (closed.length === 0) return ok(name, `${host} is ${address} there, and answers${limit}`);
  const advice = `Open these ports in both directions: 4369 (epmd) and 25672 (Erlang distribution). Does epmd run there, and is ${address} the right address?`;
  return failure(name, `${host} (${address}) cannot be reached at port ${closed.join(', ')}`, advice);
}

function cookies({ machine }: InspectedNode, others: readonly InspectedNode[]): readonly DoctorItem[] {
  const own = machine.facts?.cookieHash;
  const setting = [machine, ...others.map((other) => other.machine)].find(({ facts }) => facts?.cookieSetting)?.facts
    ?.cookieSetting;
  if (own === undefined)
    return machine.facts?.cookieSetting ? [skipped('cookie', 'not compared: a shell expression sets it')] : [];
  const known = others.filter((other) => other.machine.facts?.cookieHash !== undefined);
  const different = known.filter((other) => other.machine.facts?.cookieHash !== own).map(({ node }) => node.name);
  if (different.length > 0) {
    const advice = setting
      ? `Give the node that differs the cluster cookie, and restart it. Where ${setting} is set, it replaces the file.`
      : "Copy the cluster cookie to the machine that differs (owned by the broker's user, mode 400), and restart its node.";
    return [failure('cookie', `differs from the cookie of ${different.join(', ')}: the nodes cannot connect`, advice)];
  }
  return known.length === 0 ? [] : [ok('cookie', `same as on ${known.map(({ node }) => node.name).join(', ')}`)];
}

/** Compares the installed package versions; the running version may be older. */
function versions({ machine }: InspectedNode, others: readonly InspectedNode[]): readonly DoctorItem[] {
  const own = machine.facts?.version;
  if (own === undefined) return [];
  const different = others.flatMap(({ node, machine: { facts } }) =>
    facts?.version === undefined || compareVersions(facts.version, own) === 0
      ? []
      : [`${node.name} has ${facts.version}`],
  );
  if (different.length === 0) return [];
  const to = [own, ...others.flatMap((other) => other.machine.facts?.version ?? [])].toSorted(compareVersions).at(-1);
  const advice = machine.container
    ? 'Give all nodes the same image.'
    : `Install the same version before clustering the nodes. In a cluster, finish the upgrade: ${commandToType('rolling-upgrade', [], { to })}`;
  return [warning('version', `it has ${own}, ${different.join(', ')}`, advice)];
}
