import { afterAll, beforeAll } from 'vitest';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { type AsAdministrator, asAdministrator } from './as-administrator.ts';
import { Operator } from './operator.ts';

export interface PluginBench {
  /** The first host of the lab. */
  host: LabHost;
  /** That host and the other members of its cluster. */
  members: readonly LabHost[];
  ask: AsAdministrator;
  operator: Operator;
}

/** Adds hooks that enable plugins and create virtual hosts, and undo both. `beforeAll` fills in the result. */
export function pluginBench(lab: () => Lab, plugins: () => readonly string[], vhosts: readonly string[]): PluginBench {
  const bench = {} as PluginBench;
  const nodes = async () => (await bench.ask('GET', 'nodes')) as { name: string; enabled_plugins: string[] }[];
  const change = async (how: string) => {
    for (const host of bench.members) {
      const plugin = (...words: string[]) => host.run(['rabbitmq-plugins', how, ...words, ...plugins()]);
      if ((await plugin()).code === 0) continue;
      // 3.10.8 sometimes gives up halfway through a change of plugins.
      const { code, stderr } = await plugin('--offline');
      if (code !== 0) throw new Error(`${host.name} did not ${how} ${plugins()}: ${stderr}`);
      await host.stopBroker();
      await host.startBroker();
    }
  };
  beforeAll(async () => {
    bench.host = lab().host(`${lab().prefix}1`);
    bench.ask = asAdministrator(lab(), bench.host);
    const names = (await nodes()).map(({ name }) => name);
    bench.members = lab().hosts.filter(({ node }) => names.includes(node));
    bench.operator = new Operator(lab(), { hosts: bench.members });
    await change('enable');
    for (const vhost of vhosts) await bench.ask('PUT', `vhosts/${vhost}`, {});
    await until('the nodes to report their plugins', async () =>
      (await nodes()).every(({ enabled_plugins }) => plugins().every((name) => enabled_plugins.includes(name))),
    );
  });
  afterAll(async () => {
    bench.operator.leave();
    for (const vhost of vhosts) await bench.ask('DELETE', `vhosts/${vhost}`);
    await change('disable');
  });
  return bench;
}

/** Publishes the key as a message to `VHOST/EXCHANGE`. Returns whether it was routed. */
export async function publishKey({ ask }: PluginBench, exchange: string, key: string): Promise<boolean> {
  const message = { routing_key: key, payload: key, payload_encoding: 'string', properties: {} };
  return ((await ask('POST', `exchanges/${exchange}/publish`, message)) as { routed: boolean }).routed;
}

/** Removes and returns the messages of `VHOST/QUEUE`. */
export async function takeAll({ ask }: PluginBench, queue: string): Promise<readonly string[]> {
  const messages = await ask('POST', `queues/${queue}/get`, {
    count: 1000,
    ackmode: 'ack_requeue_false',
    encoding: 'auto',
  });
  return (messages as { payload: string }[]).map(({ payload }) => payload);
}
