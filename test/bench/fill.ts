import { connect } from 'amqplib';
import { mapSideBySide } from '../../src/async/side-by-side.ts';
import { asAdministrator } from '../hosts/as-administrator.ts';
import { enablePlugins } from '../hosts/migration/scene.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { membersAt } from '../lab/management.ts';
import { until } from '../lab/until.ts';
import type { Shape } from './shapes.ts';

const times = <Item>(length: number, make: (at: number) => Item) => Array.from({ length }, (_, at) => make(at));
const hostAt = ({ hosts }: Lab, at: number) => hosts[at % hosts.length] as LabHost;
const everything = { configure: '.*', write: '.*', read: '.*' };

/** Makes the lab a cluster of that shape. A lab that an earlier call gave another shape is reset first. */
export async function fill(lab: Lab, shape: Shape): Promise<void> {
  const ask = asAdministrator(lab, hostAt(lab, 0));
  const parameters = (await ask('GET', 'global-parameters')) as { name: string; value: unknown }[];
  const [found, wanted] = [parameters.find(({ name }) => name === 'bench')?.value, Object.values(shape).join()];
  if (found === wanted) return;
  if (found !== undefined) await lab.reset();
  if ((await membersAt(hostAt(lab, 0).address)).length === 1) await lab.formCluster();
  await ask('PUT', 'global-parameters/bench', { value: 'unfinished' });
  await enablePlugins(lab);
  await mapSideBySide(['shop', ...times(shape.vhosts, (at) => `v${at}`)], (name) => ask('PUT', `vhosts/${name}`, {}));
  for (const [kind, objects] of Object.entries(definitionsOf(shape))) await define(lab, kind, objects);
  await ask('PUT', 'global-parameters/bench', { value: wanted });
}

/** Imports in pieces. A classic queue lives on the node that gets its piece. */
export async function define(lab: Lab, kind: string, objects: readonly object[]): Promise<void> {
  const size = Math.min(200, Math.ceil(objects.length / lab.hosts.length));
  const post = (at: number) =>
    asAdministrator(lab, hostAt(lab, at))('POST', 'definitions', { [kind]: objects.slice(at * size, (at + 1) * size) });
  await mapSideBySide(times(Math.ceil(objects.length / size), Number), post, lab.hosts.length);
}

export function queueOf(vhost: string, name: string, type = 'classic') {
  return { vhost, name, durable: true, auto_delete: false, arguments: { 'x-queue-type': type } };
}

/** Each virtual host has the queue q0, and v0 has a third of the others. */
function definitionsOf({ vhosts, queues, bindings, policies, users }: Shape) {
  const vhostAt = (at: number) => `v${at % vhosts}`;
  const queueAt = (at: number) =>
    at < vhosts ? queueOf(vhostAt(at), 'q0') : queueOf(at % 3 === 0 ? 'v0' : vhostAt(at), `q${at}`);
  const bind = ({ vhost, name }: { vhost: string; name: string }, source: string, routing_key: string) => ({
    vhost,
    source,
    routing_key,
    destination: name,
    destination_type: 'queue',
    arguments: {},
  });
  const policy = (vhost: string, at: number) => ({
    vhost,
    name: `p${at}`,
    pattern: `^q${at}$`,
    'apply-to': 'queues',
    definition: { 'max-length': 100_000 },
  });
  return {
    users: times(users, (at) => ({ name: `u${at}`, password_hash: '', tags: [] })),
    permissions: times(users, (at) => ({ user: `u${at}`, vhost: vhostAt(at), ...everything })),
    policies: [policy('shop', 0), ...times(policies, (at) => policy(vhostAt(at), at))],
    queues: [
      ...['q', 'moved', ...times(8, (at) => `q${at}`)].map((name) => queueOf('shop', name)),
      ...times(10, (at) => queueOf('shop', `qq${at}`, 'quorum')),
      queueOf('shop', 'stream', 'stream'),
      ...times(queues, queueAt),
    ],
    bindings: [
      bind(queueOf('shop', 'moved'), 'amq.direct', 'to q'),
      ...times(bindings, (at) => bind(queueAt(at % queues), 'amq.direct', `key.${at}`)),
    ],
  };
}

/** Opens the connections, spread over the nodes and virtual hosts, and waits until the statistics have them. */
export async function openClients(lab: Lab, { connections, vhosts }: Shape): Promise<AsyncDisposable> {
  const { username, password } = lab;
  const open = async (at: number) => {
    const [hostname, vhost] = [hostAt(lab, at).address, `v${at % vhosts}`];
    const connection = await connect({ hostname, username, password, vhost, heartbeat: 0 }, { noDelay: true });
    await (await connection.createChannel()).consume('q0', () => {});
    return connection;
  };
  const opened = await mapSideBySide(times(connections, Number), open, 30);
  const ask = asAdministrator(lab, hostAt(lab, 0));
  const awaitConsumers = async (count: number) => {
    const queues = async () => (await ask('GET', 'queues?columns=consumers')) as { consumers?: number }[];
    const isCounted = async () => (await queues()).reduce((sum, { consumers = 0 }) => sum + consumers, 0) === count;
    await until(`${count} consumers in the statistics`, isCounted, { every: 2000, seconds: 300 });
  };
  await awaitConsumers(connections);
  // A restart would wait for the consumers that the statistics still count.
  return { [Symbol.asyncDispose]: () => mapSideBySide(opened, (one) => one.close(), 30).then(() => awaitConsumers(0)) };
}
