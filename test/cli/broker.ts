import type { ServerResponse } from 'node:http';
import { newestAnswer } from '../api/recordings.ts';
import { bodyOf, json, type Serving, serve } from '../api/servers.ts';

export interface Seen {
  readonly method: string;
  /** Decoded, without the query. `queues/%2F` stays encoded, because `/` would split it. */
  readonly path: string;
  readonly query: Readonly<Record<string, string>>;
  readonly body: unknown;
}

/** A value is sent as JSON with 200, a number as a bare status. A function writes its own response. */
export type Answer = number | object | ((response: ServerResponse, seen: Seen) => unknown);

export interface Broker extends Serving {
  readonly url: string;
  readonly seen: readonly Seen[];
  /** `PUT vhosts/a`, in order. */
  requests(): readonly string[];
}

const overview = {
  node: 'rabbit@mq1',
  rabbitmq_version: '4.0.5',
  management_version: '4.0.5',
  erlang_version: '27.2',
  cluster_name: 'lab',
};

/** A fake management listener with a route table: `'GET queues/%2F': [...]`. Other paths do not exist. */
export async function broker(answers: Readonly<Record<string, Answer>> = {}): Promise<Broker> {
  const seen: Seen[] = [];
  const all: Readonly<Record<string, Answer>> = {
    'GET overview': overview,
    'GET whoami': { ...newestAnswer('administrator GET whoami'), name: 'ops' },
    ...answers,
  };
  const server = await serve(async (request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://broker');
    const text = await bodyOf(request);
    const one: Seen = {
      method: request.method ?? '',
      path: pathname.replace('/api/', ''),
      query: Object.fromEntries(searchParams),
      body: text === '' ? undefined : JSON.parse(text),
    };
    seen.push(one);
    const answer = all[`${one.method} ${one.path}`] ?? 404;
    if (typeof answer === 'function') await answer(response, one);
    else if (typeof answer === 'number') refuse(response, answer);
    else json(response, answer);
  });
  const requests = () => seen.map(({ method, path }) => `${method} ${path}`);
  return { ...server, url: `http://127.0.0.1:${server.port}`, seen, requests };
}

/** A status with RabbitMQ's error text. */
export function refuse(response: ServerResponse, status: number, reason?: string): void {
  const bodies: Readonly<Record<number, object>> = {
    400: { error: 'bad_request', reason: 'bad' },
    401: newestAnswer('stranger GET whoami'),
    403: { error: 'not_authorized', reason: 'Access refused.' },
    404: newestAnswer('administrator GET users/absent'),
  };
  if (status < 300) {
    response.writeHead(status).end();
    return;
  }
  const body = bodies[status] ?? { error: 'error', reason: 'error' };
  json(response, reason === undefined ? body : { ...body, reason }, status);
}
