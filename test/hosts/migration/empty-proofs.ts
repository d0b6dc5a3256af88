import { connect as dial } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ConfirmChannel, Message } from 'amqplib';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { AmqpSession } from '../../../src/amqp/session.ts';
import { openApi } from '../../../src/api/client.ts';
import type { ManagementApi } from '../../../src/api/management-api.ts';
import type { Queue } from '../../../src/api/queues.ts';
import type { ToolNode } from '../../../src/queues/ask-queues.ts';
import { countMessages, quorumCountLagMs } from '../../../src/queues/message-counts.ts';
import { type EmptinessRequest, proveEmpty } from '../../../src/queues/prove-empty.ts';
import { amqpShowsAll, countByTool, countOverAmqp } from '../../../src/queues/rules/quick-counts.ts';
import { hasFeature } from '../../../src/versions/capabilities.ts';
import type { Lab } from '../../lab/lab.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { until } from '../../lab/until.ts';
import { Operator } from '../operator.ts';
import { Scene } from './scene.ts';

const quorum = { 'x-queue-type': 'quorum' };
const classic = { 'x-queue-type': 'classic' };

interface Case {
  readonly args: Readonly<Record<string, unknown>>;
  /** What a client does with the queue's only message. Absent if the queue has none. */
  readonly message?: 'leaves' | 'holds' | 'requeues' | 'rejects';
}

const cases: Readonly<Record<string, Case>> = {
  empty: { args: quorum },
  'empty, single consumer': { args: { ...quorum, 'x-single-active-consumer': true } },
  'empty, classic': { args: classic },
  ready: { args: quorum, message: 'leaves' },
  'ready, classic': { args: classic, message: 'leaves' },
  'ready, delivery limit 0': { args: { ...quorum, 'x-delivery-limit': 0 }, message: 'leaves' },
  unacknowledged: { args: quorum, message: 'holds' },
  'unacknowledged, classic': { args: classic, message: 'holds' },
  'unacknowledged, single consumer': { args: { ...quorum, 'x-single-active-consumer': true }, message: 'holds' },
  delayed: {
    args: { ...quorum, 'x-delayed-retry-type': 'all', 'x-delayed-retry-min': 3_600_000 },
    message: 'requeues',
  },
  'dead-lettered': {
    args: {
      ...quorum,
      'x-dead-letter-strategy': 'at-least-once',
      'x-overflow': 'reject-publish',
      'x-dead-letter-exchange': 'missing',
    },
    message: 'rejects',
  },
};

async function arrange(channel: ConfirmChannel, name: string, { args, message }: Case): Promise<void> {
  await channel.assertQueue(name, { arguments: args });
  if (message === undefined) return;
  channel.sendToQueue(name, Buffer.from('1'), { persistent: true });
  await channel.waitForConfirms();
  if (message === 'leaves') return;
  let got: Message | undefined;
  const { consumerTag } = await channel.consume(name, (one) => {
    got = one ?? undefined;
  });
  await until(`the message of ${name}`, () => got !== undefined, { every: 20 });
  // The hardest case: the queue lists no consumer.
  await channel.cancel(consumerTag);
  if (message !== 'holds') channel.reject(got as Message, message === 'requeues');
}

/** Needs a cluster of three nodes. */
export function describeProofs(lab: () => Lab): void {
  let scene: Scene;
  let names: readonly string[];
  let close = async () => {};
  beforeAll(async () => {
    scene = await new Scene(lab()).open();
    await scene.in('DELETE', 'policies/V/all');
    names = Object.keys(cases).filter(
      (name) => name !== 'delayed' || hasFeature(scene.version, 'quorum_delayed_messages'),
    );
    // All leaders are on the node of this connection.
    const connection = await scene.connect();
    close = () => connection.close();
    const channel = await connection.createConfirmChannel();
    for (const name of names) await arrange(channel, name, cases[name] as Case);
  });
  afterAll(() => close().then(() => scene.close()));

  const truth = (some = names) =>
    Object.fromEntries(some.map((name) => [name, cases[name]?.message ? 'not empty' : 'empty']));
  const queueOf = (name: string): Queue => {
    const { args } = cases[name] as Case;
    return { name, vhost: scene.vhost, state: 'running', type: String(args['x-queue-type']), arguments: args };
  };
  const toolOf = (host: LabHost): ToolNode => ({
    name: host.node,
    tool: (tool, words) => host.run([tool, '-q', ...words]).then((output) => ({ ...output, seconds: 0 })),
  });
  async function answers(
    api: ManagementApi,
    some: readonly string[],
    ask: (name: string) => Omit<EmptinessRequest, 'vhost'>,
  ) {
    const entries = some.map(async (name) => [
      name,
      (await proveEmpty(api, { vhost: scene.vhost, ...ask(name) })).get(name)?.is,
    ]);
    return Object.fromEntries(await Promise.all(entries));
  }

  test.for([
    ['the leader', 0],
    ['a follower', 1],
  ] as const)('through %s', async ([, index], { onTestFinished }) => {
    const { hosts, username, password } = lab();
    const [host, { vhost }] = [hosts[index] as LabHost, scene];
    const leaders = await scene.in<Queue[]>('GET', 'queues/V?disable_stats=true');
    expect(new Set(leaders.map(({ node }) => node))).toEqual(new Set([scene.host.node]));
    const api = openApi({
      url: `http://${host.address}:15672`,
      username,
      password: async () => password,
      credentialsGiven: true,
    });
    const options = { vhost, name: 'test', warn: () => {} };
    const session = await AmqpSession.open(dial(5672, host.address), host.address, { username, password }, options);
    onTestFinished(async () => void (await Promise.all([api.close(), session.close()])));
    const quorums = names.filter((name) => queueOf(name).type === 'quorum');

    for (const name of names)
      await expect.poll(() => session.probe(name)).toMatchObject({ ready: Number(cases[name]?.message === 'leaves') });

    const counts = await countByTool(toolOf(host), quorums.map(queueOf));
    const byTool = (name: string) => ({
      count: async () => [{ ...queueOf(name), messages: counts.get(name) }],
      fetch: true,
    });
    expect(await answers(api, quorums, byTool)).toEqual(truth(quorums));

    const shown = quorums.filter((name) => amqpShowsAll(queueOf(name), {}, scene.version));
    const overAmqp: Record<string, number | undefined> = {};
    for (const name of shown) overAmqp[name] = await countOverAmqp(session, name);
    const hidesDelayed = names.includes('delayed');
    expect(overAmqp).toStrictEqual(hidesDelayed ? {} : { empty: 0, ready: 1, unacknowledged: undefined });

    const overHttp = (name: string) => ({
      count: () => countMessages(api, { vhost, only: (queue) => queue.name === name, acceptsLag: true }),
    });
    const waiting = (name: string) => ({ ...overHttp(name), awaitStatistics: () => sleep(quorumCountLagMs) });
    expect(await answers(api, names, waiting)).toEqual(truth());
    expect(await answers(api, ['empty', 'empty, classic'], overHttp)).toEqual({
      empty: 'unknown',
      'empty, classic': 'empty',
    });

    // No question has cost a message.
    expect(await countByTool(toolOf(host), quorums.map(queueOf))).toEqual(counts);
  });

  test('await-queue waits for every kind of message', async ({ onTestFinished }) => {
    const operator = new Operator(lab(), { hosts: lab().hosts });
    onTestFinished(() => operator.leave());
    const wait = (pattern: string) =>
      operator.run('await-queue', '--pattern', pattern, '-p', scene.vhost, '--empty', '--timeout', '10');
    const [empty, all] = await Promise.all([wait('^empty'), wait('.')]);
    expect([empty.code, all.code], empty.stderr + all.stderr).toEqual([0, 75]);
    for (const name of names.filter((one) => cases[one]?.message))
      expect(all.stderr).toContain(`"${name}" has 1 message`);
  });

  test('if-empty deletes a classic queue with an unacknowledged message', async () => {
    await scene.in('DELETE', `queues/V/${encodeURIComponent('unacknowledged, classic')}?if-empty=true`);
    expect(await scene.types()).not.toHaveProperty(['unacknowledged, classic']);
  });
}
