import { describe, expect, it } from 'vitest';
import { openApi } from '../../src/api/client.ts';
import { ApiUnavailable } from '../../src/api/errors.ts';
import { type ManagementApi, path, type RequestOptions } from '../../src/api/management-api.ts';
import { FailoverApi, type FailoverCandidate, NoNodeAnswers } from '../../src/cluster/failover-api.ts';
import { CheckFailed, DataError, NotFound, NotPermitted, TimedOut, type Unavailable } from '../../src/errors.ts';
import { json, serve } from '../api/servers.ts';
import { outlastsTest } from '../helpers/time-limits.ts';

const refused = () => new ApiUnavailable('refused', 'nothing listens on mq:15672', { reached: false });
const cut = () => new ApiUnavailable('cut', 'the connection was cut', { reached: true });

describe('failover', () => {
  it('uses the first node without a warning', async () => {
    const { api, warnings, asked } = cluster({ a: 'A', b: 'B' });
    expect(await api.request('GET', path`queues`)).toBe('A');
    expect([warnings, asked]).toEqual([[], ['a GET']]);
  });

  it('sends a read to the next node, with one warning for each failed node', async () => {
    const { api, warnings } = cluster({ a: refused(), b: cut(), c: 'C' });
    expect(await api.request('GET', path`queues`)).toBe('C');
    expect(warnings).toEqual([
      'a does not answer (connection refused): using c instead',
      'b does not answer (connection lost): using c instead',
    ]);
  });

  it('prefers the node that answered, and warns only once', async () => {
    const { api, warnings, asked } = cluster({ a: refused(), b: 'B' });
    await api.request('GET', path`queues`);
    await api.request('GET', path`queues`);
    expect(asked).toEqual(['a GET', 'b GET', 'b GET']);
    expect(warnings).toHaveLength(1);
    expect(api.url).toBe('http://b:15672');
  });

  it('retries a write that was never sent', async () => {
    const { api, asked } = cluster({ a: refused(), b: 'B' });
    expect(await api.request('PUT', path`queues`)).toBe('B');
    expect(asked).toEqual(['a PUT', 'b PUT']);
  });

  it.each(['PUT', 'POST', 'DELETE'] as const)('does not retry a %s that may have been applied', async (method) => {
    const { api, asked } = cluster({ a: cut(), b: 'B' });
    await expect(api.request(method, path`queues`)).rejects.toThrow('the connection was cut');
    expect(asked).toEqual([`a ${method}`]);
  });

  it.each([
    new NotPermitted('401'),
    new NotFound('404'),
    new DataError('400'),
    new CheckFailed('409'),
    new TimedOut('too long'),
  ])('does not happen after %s', async (error) => {
    const { api, asked } = cluster({ a: error, b: 'B' });
    await expect(api.request('GET', path`queues`)).rejects.toBe(error);
    expect(asked).toEqual(['a GET']);
  });

  it('names the node that refuses', async () => {
    const { api, warnings } = cluster({ a: refused(), b: new NotFound('404') });
    await expect(api.request('GET', path`queues`)).rejects.toThrow('404');
    expect(warnings).toEqual(['a does not answer (connection refused): using b instead']);
  });

  it('names each node and its reason if none answers', async () => {
    const { api, warnings } = cluster({
      a: refused(),
      b: new ApiUnavailable('timeout', 'no', { reached: false }),
      c: cut(),
    });
    const error = await api.request('GET', path`queues`).catch((caught: unknown) => caught);
    expect(error).toBeInstanceOf(NoNodeAnswers);
    expect(error).toMatchObject({
      message: 'no node of prod answers: a (connection refused), b (connection timed out), c (connection lost)',
      reached: true,
      exitCode: 69,
      why: 'refused',
    });
    expect(warnings).toEqual([]);
  });

  it('does not hide a TLS error behind a closed port', async () => {
    const { api } = cluster({ a: refused(), b: new ApiUnavailable('tls', 'no', { reached: false }) });
    await expect(api.request('GET', path`queues`)).rejects.toMatchObject({ why: 'tls', reached: false });
  });

  it('keeps the error of a single node unchanged', async () => {
    const error = refused();
    await expect(cluster({ a: error }).api.request('GET', path`queues`)).rejects.toBe(error);
  });

  it('does not report a node as answering after its deadline', async () => {
    const { api, warnings } = cluster({ a: refused(), b: new TimedOut('too long') });
    await expect(api.request('GET', path`queues`)).rejects.toThrow('too long');
    expect(warnings).toEqual([]);
  });

  it('gives each node half of the remaining time, and the last node all of it', async () => {
    const { api, limits } = cluster({ a: refused(), b: refused(), c: 'C' }, undefined, undefined, 8_000);
    await api.request('GET', path`queues`);
    await api.request('GET', path`queues`, { deadline: 100 });
    const rounded = limits.map(({ deadline, failoverTimeout }) =>
      [deadline, failoverTimeout].map((ms) => ms && Math.ceil(ms / 10) * 10),
    );
    expect(rounded.slice(0, 3)).toEqual([
      [8_000, 4_000],
      [8_000, 4_000],
      [8_000, undefined],
    ]);
    expect(rounded[3]).toEqual([100, 50]);
  });

  it('gives up on a node after 30 s without a deadline, unless it is the last', async () => {
    const { api, limits } = cluster({ a: refused(), b: 'B' });
    await api.request('GET', path`queues`);
    expect(limits).toEqual([{ failoverTimeout: 30_000 }, {}]);
  });

  it('does not happen after Ctrl-C', async () => {
    const { api, asked } = cluster({ a: cut(), b: 'B' });
    await expect(api.request('GET', path`queues`, { signal: AbortSignal.abort() })).rejects.toThrow('cut');
    expect(asked).toEqual(['a GET']);
  });
});

describe('members that the settings do not name', () => {
  it('are discovered with the second answer, and used for failover', async () => {
    const answers: Answers = { a: 'A', b: 'B' };
    const { api, discovered, warnings } = cluster(answers, ['a']);
    await api.request('GET', path`queues`);
    expect(discovered()).toBe(0);
    await api.request('GET', path`queues`);
    await new Promise(setImmediate);
    expect(discovered()).toBe(1);
    answers.a = refused();
    expect(await api.request('GET', path`queues`)).toBe('B');
    expect(warnings).toEqual(['a does not answer (connection refused): using b instead']);
  });
});

describe('close', () => {
  it('stops a running search for members', async () => {
    const { port } = await serve((request, response) => {
      if (request.url === '/api/whoami') json(response, {});
    });
    const node = openApi({
      url: `http://127.0.0.1:${port}`,
      username: 'ops',
      password: async () => 'pw',
      credentialsGiven: true,
    });
    let isDiscovering = true;
    const api = new FailoverApi({
      name: 'prod',
      candidates: [{ name: 'a', api: node }],
      discover: async (found) => {
        await found.request('GET', path`nodes`, { deadline: outlastsTest }).finally(() => (isDiscovering = false));
        return [];
      },
      warn: () => {},
    });
    for (let count = 0; count < 2; count++) await api.request('GET', path`whoami`);
    expect(isDiscovering).toBe(true);
    await api.close();
    expect(isDiscovering).toBe(false);
  });

  it('closes every node once, including discovered nodes', async () => {
    const { api, closed } = cluster({ a: 'A', b: 'B' }, ['a']);
    await api.request('GET', path`queues`);
    await api.request('GET', path`queues`);
    await api.close();
    expect(closed).toEqual(['a', 'b']);
  });
});

describe('a stream', () => {
  it('goes to the next node before its first byte', async () => {
    const { api } = cluster({ a: refused(), b: 'B' });
    expect(await textOf(api.stream('GET', path`definitions`))).toBe('B');
  });

  it('does not fail over after its first byte', async () => {
    const { api, asked } = cluster({ a: 'A', b: 'B' }, undefined, cut());
    const chunks: string[] = [];
    const reading = (async () => {
      for await (const chunk of api.stream('GET', path`definitions`)) chunks.push(Buffer.from(chunk).toString());
    })();
    await expect(reading).rejects.toThrow('cut');
    expect([chunks, asked]).toEqual([['A'], ['a GET']]);
  });
});

type Answers = Record<string, string | Error>;

/** Each key is a node, which answers with that text or fails with that error. */
function cluster(answers: Answers, named = Object.keys(answers), failsLater?: Unavailable, deadline?: number) {
  const warnings: string[] = [];
  const closed: string[] = [];
  const asked: string[] = [];
  const limits: RequestOptions[] = [];
  let discoveries = 0;
  const answer = (name: string, method: string): string => {
    asked.push(`${name} ${method}`);
    const given = answers[name];
    if (given instanceof Error) throw given;
    return given ?? '';
  };
  const candidate = (name: string): FailoverCandidate => ({
    name,
    api: {
      url: `http://${name}:15672`,
      request: async (method, _path, options) => {
        limits.push(options ?? {});
        return answer(name, method);
      },
      async *stream(method) {
        yield Buffer.from(answer(name, method));
        if (failsLater) throw failsLater;
      },
      async *items() {
        yield [answer(name, 'GET')];
        if (failsLater) throw failsLater;
      },
      close: async () => {
        closed.push(name);
      },
    } satisfies ManagementApi,
  });
  const api = new FailoverApi({
    name: 'prod',
    candidates: named.map(candidate),
    discover: async () => {
      discoveries += 1;
      return Object.keys(answers).map(candidate);
    },
    warn: (line) => warnings.push(line),
    deadline,
  });
  return { api, warnings, asked, closed, limits, discovered: () => discoveries };
}

async function textOf(chunks: AsyncIterable<Uint8Array>): Promise<string> {
  let text = '';
  for await (const chunk of chunks) text += Buffer.from(chunk).toString();
  return text;
}
