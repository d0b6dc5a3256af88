import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { judgeFlows, keyOf, type WatchedFlow } from '../../../src/checks/applications/steady-flows.ts';
import { type Engine, Paused } from '../../../src/runs/engine/engine.ts';
import { noteFlows, watchFlows } from '../../../src/runs/steps/watch-flows.ts';

type Asked = { query: Record<string, number> };

interface Story {
  /** When the worker stops, in seconds after the start of the run, and how many messages it leaves. */
  readonly end: number;
  readonly left?: number;
  /** The virtual host of the steps. The worker is in `work`. */
  readonly vhost: string;
  /** How many seconds after its last acknowledgement the worker publishes its last result. */
  readonly later: number;
}

/** A worker takes two messages a second from `backlog`, and publishes each to `results`, during five steps of a run. */
async function pauseOf({ end, left = 0, vhost, later }: Story): Promise<string | undefined> {
  const directory = mkdtempSync(join(tmpdir(), 'rabbitctl-backlog-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  mkdirSync(join(directory, 'run'));
  const start = 1000;
  let now = start;
  const client = { user: 'worker', name: 'worker' };
  const answer = (path: string, { msg_rates_age: age = 0, msg_rates_incr: step = 5 }: Record<string, number>) => {
    const counted = (time: number, last: number) => Math.floor(2 * Math.min(time - (time % 5), start + last));
    const counter = (last: number) => ({
      samples: Array.from({ length: age / step + 1 }, (_, index) => {
        const time = now - (now % step) - index * step;
        return { timestamp: time * 1000, sample: counted(time, last) };
      }),
    });
    const [taken, published] = [{ ack_details: counter(end) }, { publish_details: counter(end + later) }];
    const messages = left + counted(Number.MAX_SAFE_INTEGER, end) - counted(now, end);
    if (path === 'overview') return { message_stats: { ...taken, ...published } };
    if (path === 'consumers') return [{ queue: { vhost: 'work', name: 'backlog' }, channel_details: client }];
    if (path === 'channels') return [{ vhost: 'work', ...client, message_stats: published }];
    if (path !== 'queues') return [];
    return [
      { vhost: 'work', name: 'backlog', messages, message_stats: taken },
      { vhost: 'work', name: 'results', messages: 1, message_stats: published },
    ];
  };
  const api = {
    request: async (_method: string, path: string, { query }: Asked) => answer(path, query),
    async *items(path: string, { query }: Asked) {
      yield answer(path, query);
    },
  };
  const sleep = async (ms: number) => {
    now += ms / 1000;
  };
  const engine = {
    ...{ run: 'run', file: (name: string) => join(directory, 'run', name), cluster: { api } },
    ...{ spec: { overrides: { 'silent-clients': '' } }, plan: { options: { overrides: [], timeouts: {} } } },
    ...{ clock: { now: () => now * 1000, sleep }, signal: new AbortController().signal, emit: () => {} },
    ...{ stopwatch: { waited: 0, waiting: (wait: () => unknown) => wait() }, memberWatch: { beforeStep: () => {} } },
  } as unknown as Engine;
  try {
    for (let step = 1; step <= 5; step++) {
      await noteFlows(engine, `step ${step}`, vhost);
      now += 17;
      await watchFlows(engine);
      now += 3;
    }
    return undefined;
  } catch (error) {
    if (error instanceof Paused) return error.message;
    throw error;
  }
}

// In its last three seconds, a backlog cannot be told from a queue of dead letters.
const ends = Array.from({ length: 80 }, (_, index) => 3 + index / 2);
const stories = ['work', 'other'].flatMap((vhost) => [-2, 0, 0.5, 2].map((later) => ({ vhost, later })));

it.each(stories)('no moment at which a backlog ends pauses the run: %j', async (story) => {
  const pausing = [];
  for (const end of ends) if (await pauseOf({ ...story, end })) pausing.push(end);
  expect(pausing).toEqual([]);
});

it('a worker that leaves messages behind pauses the run', async () => {
  expect(await pauseOf({ end: 5, left: 40, vhost: 'work', later: 0 })).toContain(
    'takes no messages from queue backlog',
  );
});

it.each([
  ['has just ended', 'publish', { status: 'ended' }, { status: 'ended' }],
  ['has just ended', 'consume', { status: 'ended' }, { status: 'ended' }],
  ['ends now, long after its worker published', 'publish', {}, { status: 'ended', lastAt: 0 }],
] as const)(
  'a backlog that %s does not excuse another user who ceases to %s',
  (_when, direction, ofBacklog, ofWorker) => {
    const flow = { vhost: 'work', direction: 'publish', clients: [], pace: 500, lastAt: 100_000, silentMs: 0 } as const;
    const taken = { queue: 'backlog', direction: 'consume', clients: [{ user: 'worker' }], isBacklog: true } as const;
    const [backlog, other] = [
      { ...flow, ...taken, ...ofBacklog },
      { ...flow, direction, user: 'other' },
    ];
    const all: WatchedFlow[] = [backlog, { ...flow, user: 'worker', ...ofWorker }, other];
    const [ended, watched] = [all.filter(({ status }) => status), all.filter(({ status }) => !status)];
    const empty = { ...backlog, count: 0, times: [], end: 0, isSteady: false, hasMessages: false };
    const now = { flows: new Map([[keyOf(backlog), empty]]), until: 200_000, stepMs: 2000, connections: new Set([]) };
    expect(judgeFlows(watched, now, { since: 110_000, lagMs: 10_000, ended }).get(other)).toBe('silent');
  },
);
