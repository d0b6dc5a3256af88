import { lookup } from 'node:dns/promises';
import { connect } from 'node:net';
import { ApiUnavailable, tagHint } from '../api/errors.js';
import { getOverview, identityColumns } from '../api/overview.js';
import { getCurrentUser } from '../api/users.js';
import type { Node } from '../cluster/cluster.js';
import type { NodeSettings } from '../config/settings.js';
import { type CliError, NotPermitted, Unavailable } from '../errors.js';
import { attempt, type Branch, type Diagnosis, failure, ok, skipped, warning } from './diagnosis.js';

/** Checks the Management HTTP API from this machine: name, port, TLS, login, tags. Each check depends on the previous one. */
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
  return { title, items: [...connection, answered.item, user.item] };
}

async function checkNameAndPort(hostname: string, port: number): Promise<readonly Diagnosis[]> {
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
    throw new Unavailable(`${hostname} does not resolve here`, {
      hint: 'Put it into DNS or /etc/hosts of this machine, or give the address: [clusters.NAME.node."NODE"] api = { url = "…" }',
      cause,
    });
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
function classifyFailure(item: Diagnosis, error: CliError): readonly Diagnosis[] {
  if (error instanceof NotPermitted) {
    return [ok('HTTP', 'a server answers'), { ...item, name: 'login' }];
  }
  return [error instanceof ApiUnavailable && error.why === 'tls' ? { ...item, name: 'TLS' } : item];
}

function checkUserTags({ name, tags }: { readonly name: string; readonly tags: readonly string[] }): Diagnosis {
  const message = `${name}, tagged ${tags.join(', ') || 'with nothing'}`;
  if (tags.includes('administrator')) return ok('user', message);
  const advice = `For operations on whole clusters ${tagHint('administrator', name)}`;
  return tags.includes('monitoring')
    ? warning('user', message, advice)
    : failure('user', `${message}: this user cannot list nodes`, advice);
}
