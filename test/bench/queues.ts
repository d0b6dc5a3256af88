import type { Lab } from '../lab/lab.ts';
import { until } from '../lab/until.ts';

/** Adds classic queues (`bench-000001` …) until there are `count`. RabbitMQ chooses their nodes. */
export async function fillWithQueues(lab: Lab, count: number): Promise<void> {
  const piece = 10_000;
  for (let from = await counted(lab); from < count; from += piece) {
    const queues = Array.from({ length: Math.min(piece, count - from) }, (_, index) => ({
      ...{ name: `bench-${String(from + index + 1).padStart(6, '0')}`, vhost: '/', durable: true, auto_delete: false },
      arguments: { 'x-queue-type': 'classic' },
    }));
    await ask(lab, 'POST', 'definitions', JSON.stringify({ queues }));
  }
  await until(`${count} queues`, async () => (await counted(lab)) >= count);
}

/** Runs `work` while the cluster has ten quorum queues and a stream. */
export async function withReplicatedQueues(lab: Lab, work: () => Promise<void>): Promise<void> {
  const types = [...Array<string>(10).fill('quorum'), 'stream'];
  const queues = types.map((type, index) => ({ type, path: `queues/%2F/bench-${type}-${index}` }));
  for (const { type, path } of queues)
    await ask(lab, 'PUT', path, JSON.stringify({ durable: true, arguments: { 'x-queue-type': type } }));
  await work();
  for (const { path } of queues) await ask(lab, 'DELETE', path);
}

/** Uses the queue list, because the totals in the overview come from statistics and lag. */
async function counted(lab: Lab): Promise<number> {
  const answer = await ask(lab, 'GET', 'queues?page=1&page_size=1&disable_stats=true');
  return ((await answer.json()) as { readonly total_count: number }).total_count;
}

async function ask(lab: Lab, method: string, path: string, body?: string): Promise<Response> {
  const authorization = `Basic ${Buffer.from(`${lab.username}:${lab.password}`).toString('base64')}`;
  const headers = { authorization, 'content-type': 'application/json' };
  const url = `http://${lab.hosts[0]?.address}:15672/api/${path}`;
  const answer = await fetch(url, {
    method,
    headers,
    ...(body === undefined ? {} : { body }),
    signal: AbortSignal.timeout(600_000),
  });
  if (!answer.ok) throw new Error(`${method} ${path}: ${answer.status} ${await answer.text()}`);
  return answer;
}
