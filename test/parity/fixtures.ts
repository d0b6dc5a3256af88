import type { Lab } from '../lab/lab.ts';
import { reportToStderr } from '../lab/report.ts';
import { until } from '../lab/until.ts';
import { awkward, definitionsFor } from './fixture-definitions.ts';
import { startLiveFixtures } from './live-fixtures.ts';

/** Fills the first host with awkward names. Returns a function that closes the connections and removes the fixtures. */
export async function fixtures(lab: Lab): Promise<() => Promise<void>> {
  // Some outputs are compared with recordings, so no exchange or permission of an earlier test may be left.
  await lab.hosts[0]?.reset();
  await awaitNodeStatistics(lab);
  const definitions = definitionsFor(lab.version);
  await ask(lab, 'POST', 'definitions', definitions);
  for (const { name } of definitions.vhosts) {
    const everything = { configure: '.*', write: '.*', read: '.*' };
    await ask(lab, 'PUT', `permissions/${encodeURIComponent(name)}/${lab.username}`, everything);
  }
  const live = await startLiveFixtures(lab);
  await until('statistics of all fixtures', () => statisticsAreIn(lab, live.expected), { every: 500 });
  return async () => {
    await live.end();
    await clearOrReset(lab);
  };
}

/** Removes what other tests left behind. Resets a cluster member, but only clears a single node. */
export async function blankFirstHost(lab: Lab): Promise<void> {
  const members = (await ask(lab, 'GET', 'nodes').catch(() => [])) as readonly unknown[];
  if (members.length !== 1) await lab.hosts[0]?.reset();
  else await clearOrReset(lab);
  await awaitNodeStatistics(lab);
}

/** cluster_status and log_location fall back to the node tool until a newly started node has statistics. */
export async function awaitNodeStatistics(lab: Lab): Promise<void> {
  const hasStatistics = async () =>
    ((await ask(lab, 'GET', 'nodes')) as readonly { readonly processors?: number }[])[0]?.processors !== undefined;
  await until('statistics of the first host', hasStatistics, { seconds: 60, every: 200 });
}

/** A busy broker can take over 30 s to delete a virtual host. A reset also leaves it empty. */
async function clearOrReset(lab: Lab): Promise<void> {
  try {
    await clear(lab);
  } catch (error) {
    reportToStderr(`  ${lab.suite}: the first host is reset, for it could not be cleared: ${String(error)}`);
    await lab.hosts[0]?.reset();
  }
}

/** Only the virtual host / and the two administrators stay. */
async function clear(lab: Lab): Promise<void> {
  const named = async (path: string) => (await ask(lab, 'GET', path)) as readonly { readonly name: string }[];
  const removeAll = async (path: string, kept: readonly string[]) => {
    for (const { name } of await named(path)) {
      if (!kept.includes(name)) await ask(lab, 'DELETE', `${path}/${encodeURIComponent(name)}`);
    }
  };
  await removeAll('vhosts', ['/', '']);
  await removeAll('users', ['guest', lab.username]);
  await removeAll('policies/%2F', ['']);
  await removeAll('queues/%2F', []);
  for (const { component, name } of (await ask(lab, 'GET', 'parameters')) as readonly Parameter[])
    await ask(lab, 'DELETE', `parameters/${component}/%2F/${encodeURIComponent(name)}`);
}

interface Parameter {
  readonly component: string;
  readonly name: string;
}

interface QueueStatistics {
  readonly name: string;
  readonly messages_ready?: number;
  readonly messages_unacknowledged?: number;
  readonly consumers?: number;
  readonly memory?: number;
}

/** HTTP's statistics lag behind by up to five seconds. */
async function statisticsAreIn(lab: Lab, expected: ReadonlyMap<string, readonly number[]>): Promise<boolean> {
  const queues = (await ask(lab, 'GET', `queues/${encodeURIComponent(awkward.vhost)}`)) as readonly QueueStatistics[];
  const consumers = (await ask(lab, 'GET', `consumers/${encodeURIComponent(awkward.vhost)}`)) as readonly unknown[];
  const wanted = [...expected.values()].reduce((sum, [, , count = 0]) => sum + count, 0);
  return (
    consumers.length === wanted &&
    queues.every(
      ({ name, messages_ready, messages_unacknowledged, consumers: count, memory }) =>
        memory !== undefined &&
        String([messages_ready, messages_unacknowledged, count]) === String(expected.get(name) ?? [0, 0, 0]),
    )
  );
}

async function ask(lab: Lab, method: string, path: string, body?: unknown): Promise<unknown> {
  const response = await fetch(`http://${lab.hosts[0]?.address}:15672/api/${path}`, {
    method,
    headers: {
      authorization: `Basic ${Buffer.from(`${lab.username}:${lab.password}`).toString('base64')}`,
      'content-type': 'application/json',
      connection: 'close',
    },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    signal: AbortSignal.timeout(100_000),
  }).catch((error: unknown) => {
    throw new Error(`${method} ${path}: ${String(error)}`);
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
  return text === '' ? undefined : JSON.parse(text);
}
