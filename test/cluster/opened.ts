import { connect } from 'node:net';
import type { Duplex } from 'node:stream';
import { afterEach } from 'vitest';
import type { Cluster } from '../../src/cluster/cluster.ts';
import { openCluster, type ProcessContext } from '../../src/cluster/open.ts';
import { parseConfig } from '../../src/config/config-parser.ts';
import { resolveSettings, type SettingsFlags } from '../../src/config/settings.ts';
import type { Host } from '../../src/ssh/host.ts';
import { type BrokerFacts, type FakeBroker, fakeBroker } from './fake-broker.ts';

const opened: { close(): Promise<void> }[] = [];
afterEach(async () => {
  for (const resource of opened.splice(0).reverse()) await resource.close();
});

/** Three nodes on this machine, by their ports. */
export const three = (ports: readonly number[]): string =>
  [
    '[clusters.prod]',
    'nodes = ["a@lap", "b@lap", "c@lap"]',
    'api = { url = "http://{host}:15672", username = "ops", password = "pw" }',
    ...ports.map(
      (port, index) => `[clusters.prod.node."${'abc'[index]}@lap"]\napi = { url = "http://127.0.0.1:${port}" }`,
    ),
  ].join('\n');

/** Starts a fake broker. Like every resource in this file, it is closed after the test. */
export async function startBroker(facts: BrokerFacts): Promise<FakeBroker> {
  const broker = await fakeBroker(facts);
  opened.push(broker);
  return broker;
}

/** An API that refuses every connection. */
export const refusing: ProcessContext['openApi'] = ({ url }) => ({
  url,
  request: async () => {
    const { ApiUnavailable } = await import('../../src/api/errors.ts');
    throw new ApiUnavailable('refused', `nothing listens at ${url}`, { reached: false });
  },
  // biome-ignore lint/correctness/useYield: it fails before it could
  async *stream() {
    throw new Error('not used');
  },
  // biome-ignore lint/correctness/useYield: it fails before it could
  async *items() {
    throw new Error('not used');
  },
  close: async () => {},
});

/** Opens a cluster whose node tools print the given JSON, and whose tunnels connect from this machine. */
export async function open(
  flags: SettingsFlags,
  file = '',
  tools: Readonly<Record<string, unknown>> = {},
  openApi?: ProcessContext['openApi'],
  askSecret?: ProcessContext['askSecret'],
) {
  const messages: string[] = [];
  const ran: string[] = [];
  const connected: string[] = [];
  const { config } = await parseConfig(file, 'c.toml');
  const settings = resolveSettings({ flags, env: {}, config, machine: { hostname: 'lap', user: 'me' } });
  const host: Host = {
    name: 'a fake',
    run: async (argv) => {
      const line = argv.slice(argv.indexOf('rabbitctl') + 2).join(' ');
      ran.push(line);
      const tool = line.split(' ')[0] ?? '';
      const answer = (line.includes('--offline') ? tools[`${tool} --offline`] : undefined) ?? tools[tool];
      const code = answer === undefined ? 69 : 0;
      return { stdout: JSON.stringify(answer ?? ''), stderr: '', code, seconds: 0 };
    },
    connect: (address, port) => {
      connected.push(`${address}:${port}`);
      return new Promise<Duplex>((resolve, reject) => {
        const socket = connect(port, '127.0.0.1', () => resolve(socket)).once('error', reject);
      });
    },
    close: async () => {},
  };
  const cluster: Cluster = openCluster(settings, {
    env: {},
    warn: (line) => messages.push(line),
    openHost: () => host,
    openApi,
    askSecret,
  });
  opened.push(cluster);
  return { cluster, messages, ran, connected };
}
