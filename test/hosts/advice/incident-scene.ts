import { mkdirSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, expect } from 'vitest';
import { openCluster } from '../../../src/cluster/open.ts';
import { readConfig } from '../../../src/config/config-file.ts';
import { resolveSettings } from '../../../src/config/settings.ts';
import { collectFacts } from '../../../src/diagnosis/collect-facts.ts';
import { openPorts, rejectBetween } from '../../lab/firewall.ts';
import type { Lab } from '../../lab/lab.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { reportToStderr } from '../../lab/report.ts';
import { until } from '../../lab/until.ts';
import { countMessages, publishAll } from '../../traffic/messages-kept.ts';
import { Operator } from '../operator.ts';
import { Watched } from '../processes.ts';
import { outputOf } from '../states.ts';
import { lineWithWords } from './advised-line.ts';

export type IncidentScene = ReturnType<typeof incidentScene>;

/** These checks depend on the machine that runs the lab, or on its defaults. */
const health = ['health', '--skip', 'clock,disk,memory,deprecated-features,feature-flags'];
const messages = 50;

/**
 * Adds hooks for a cluster of three on which incidents follow each other, and an operator who types what is printed.
 * With RABBITCTL_INCIDENT_RECORD=1, the facts of each incident go to test/fixtures/incidents/, and the output to stderr.
 */
export function incidentScene(lab: () => Lab) {
  const records = process.env.RABBITCTL_INCIDENT_RECORD === '1';
  let operator: Operator;
  let queues: string[] = [];
  const hosts = () => lab().hosts as readonly [LabHost, LabHost, LabHost];
  const brokerAt = ({ address }: LabHost) => ({ address, username: lab().username, password: lab().password });
  beforeAll(async () => {
    operator = new Operator(lab(), { hosts: hosts() });
    const views = await Promise.all(hosts().map((host) => nodesAt(host).catch(() => [])));
    if (views.every((view) => view.filter(({ running }) => running).length === 3)) return;
    if (views.some((view) => view.length !== 1)) await lab().reset();
    await lab().formCluster();
  });
  afterAll(async () => {
    operator?.leave();
    await mend();
  });

  async function api(host: LabHost, method: string, path: string, body?: object): Promise<unknown> {
    const response = await fetch(`http://${host.address}:15672/api/${path}`, {
      method,
      headers: {
        authorization: `Basic ${btoa('guest:guest')}`,
        'content-type': 'application/json',
        connection: 'close',
      },
      ...(body && { body: JSON.stringify(body) }),
      signal: AbortSignal.timeout(60_000),
    });
    if (!response.ok) throw new Error(`${method} ${path} on ${host.name}: ${response.status}`);
    return method === 'GET' ? response.json() : undefined;
  }

  const nodesAt = (host: LabHost) =>
    api(host, 'GET', 'nodes?columns=name,running,partitions') as Promise<
      readonly { name: string; running: boolean; partitions?: readonly string[] }[]
    >;

  const mend = () => Promise.all([lab().heal(), ...hosts().map(({ name }) => openPorts(name))]);

  /** Runs rabbitctl without a time limit, and returns all that it prints. */
  async function run(code: number | undefined, ...argv: readonly string[]): Promise<string> {
    const ended = await new Watched(operator.start(...argv)).ended;
    const text = ended.stdout + ended.stderr;
    if (records) reportToStderr(`${new Date().toISOString()} $ rabbitctl ${argv.join(' ')}\n${text}`);
    if (code !== undefined) expect(ended.code, `${argv.join(' ')}\n${text}`).toBe(code);
    return text;
  }

  return {
    ...{ hosts, api, nodesAt, mend, run },
    start: (...argv: readonly string[]) => new Watched(operator.start(...argv)),
    sh: async (host: LabHost, line: string) => outputOf(line, await host.run(['sh', '-ec', line])),
    cutOff: (host: LabHost) => rejectBetween(host, ...hosts().filter((other) => other !== host)),
    /** Waits until `via` reports the node as running or as down. */
    awaitSeen: (via: LabHost, { node }: LabHost, running: boolean) =>
      until(
        `${via.name} to see ${node} ${running ? 'running' : 'down'}`,
        async () => (await nodesAt(via)).some((row) => row.name === node && row.running === running),
        { seconds: 300, every: 1000 },
      ),
    /** Declares a quorum queue and fills it with confirmed messages, which `expectHealthy` counts. */
    fill: async (via: LabHost, queue: string) => {
      await api(via, 'PUT', `queues/%2F/${queue}`, { durable: true, arguments: { 'x-queue-type': 'quorum' } });
      await publishAll(brokerAt(via), queue, messages);
      queues.push(queue);
    },
    publish: (via: LabHost, queue: string, count = messages) => publishAll(brokerAt(via), queue, count),
    count: (via: LabHost, queue: string, expected: number, isStream: boolean) =>
      countMessages(brokerAt(via), queue, { expected, isStream }),
    /** Waits until `health` prints this text, and returns its report. */
    healthSays: async (text: string, ...options: readonly string[]) => {
      const read = async () => {
        const report = await run(undefined, ...health, ...options);
        if (!report.replace(/\s+/g, ' ').includes(text)) throw new Error(report);
        return report;
      };
      return until(`health to say "${text}"`, read, { seconds: 240, every: 5000 });
    },
    /** Types the line with these words from a report, with the options that the operator adds. Returns its output. */
    follow: (words: string, report: string, code: number, ...options: readonly string[]) => {
      const line = lineWithWords(report, words);
      if (line === undefined) throw new Error(`no line with ${words} in:\n${report}`);
      return run(code, ...line.split(' ').slice(1), ...options);
    },
    record: async (incident: string) => {
      if (!records) return;
      const flags = { config: operator.configFile };
      const config = await readConfig(flags, {});
      const settings = resolveSettings({ flags, env: {}, config, machine: { hostname: 'desk', user: 'ops' } });
      const cluster = openCluster(settings, { env: { PATH: process.env.PATH, HOME: operator.home }, warn: () => {} });
      const facts = await collectFacts(cluster, []).finally(() => cluster.close());
      const text = JSON.stringify(facts, null, 2).replaceAll(new RegExp(`\\b${lab().prefix}(?=\\d)`, 'g'), 'mq');
      mkdirSync('test/fixtures/incidents', { recursive: true });
      writeFileSync(`test/fixtures/incidents/${lab().version}-${incident}.json`, `${text}\n`);
    },
    /** `health` finds nothing, and each filled queue has three replicas and gives `via` all its messages. Deletes them. */
    expectHealthy: async (via: LabHost) => {
      const filled = queues;
      queues = [];
      const isWhole = async (queue: string) =>
        ((await api(via, 'GET', `queues/%2F/${queue}`)) as { online?: readonly string[] }).online?.length === 3;
      for (const queue of filled) await until(`three replicas of ${queue}`, () => isWhole(queue), { every: 1000 });
      const isOk = async () => {
        const report = await run(undefined, ...health);
        if (!report.includes('ok, 3 of 3 nodes run')) throw new Error(report);
        return true;
      };
      await until('a healthy cluster', isOk, { seconds: 180, every: 5000 });
      for (const queue of filled) {
        expect(await countMessages(brokerAt(via), queue, { expected: messages, isStream: false })).toBe(messages);
        await api(via, 'DELETE', `queues/%2F/${queue}`);
      }
    },
  };
}

/** The options that a blocked plan offers. */
export const offeredOptions = (plan: string): readonly string[] => plan.match(/--allow-[a-z-]+(?=:)/g) ?? [];
