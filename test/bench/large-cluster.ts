// npm run bench:large: a list and `health` on 100,000 queues of a stub, and `diff-definitions` of two files of 44 MB.
// It needs no hosts. `-- --baseline FILE` names bin/run.js of an earlier build, and `--rounds N` sets the rounds.
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { quoteWords } from '../../src/text/quote.ts';
import { program, programArgv } from '../helpers/program.ts';
import { here } from './measure.ts';
import { sideBySide } from './side-by-side.ts';

const { values } = parseArgs({ options: { baseline: { type: 'string' }, rounds: { type: 'string', default: '3' } } });
const home = mkdtempSync(join(tmpdir(), 'rabbitctl-bench-'));
const server = await serveCluster();
try {
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const list = ['--url', url, '--api-only', 'list_queues', 'name', 'messages'];
  await measure('`list_queues`, 100,000 queues', 'eval "$0"', ...list);
  await measure('the same on a terminal', 'script -qec "stty rows 40 cols 100; exec $0" /dev/null', ...list);
  const finds = 'eval "$0"; [ $? = 1 ]';
  await measure('`health`, 100,000 queues', finds, '--url', url, '--api-only', 'health');
  const compare = (name: string, ttlOf: (at: number) => number, before = (_: number) => 1) =>
    measure(
      `\`diff-definitions\`, ${name}`,
      finds,
      'diff-definitions',
      saveQueues('a', before),
      saveQueues('b', ttlOf),
    );
  await compare('all queues changed in the same way', () => 2);
  await compare('one queue in a thousand changed', (at) => (at % 1000 === 0 ? 2 : 1));
  await compare(
    'each queue with its own change',
    (at) => at + 1,
    (at) => at,
  );
} finally {
  server.close();
  rmSync(home, { recursive: true, force: true });
}

/** `shell` runs the command, which is in `$0`. */
async function measure(name: string, shell: string, ...words: string[]): Promise<void> {
  const of = (build: string) =>
    here(['sh', '-c', shell, quoteWords(programArgv(words, build))], { HOME: home, TERM: 'xterm' }, 600);
  const candidates = { ours: of(program), ...(values.baseline && { baseline: of(values.baseline) }) };
  for (const [build, run] of Object.entries(await sideBySide(candidates, { rounds: Number(values.rounds) })))
    process.stdout.write(
      `${name}, ${build}: ${Math.round(run.processor)} ms of processor time, ${Math.round(run.peak)} MiB\n`,
    );
}

function saveQueues(name: string, ttlOf: (at: number) => number): string {
  const queues = Array.from({ length: 420_000 }, (_, at) => ({
    name: `orders.${at}`,
    vhost: '/',
    durable: true,
    auto_delete: false,
    arguments: { 'x-message-ttl': ttlOf(at) },
  }));
  const file = join(home, `${name}.json`);
  writeFileSync(file, JSON.stringify({ vhosts: [{ name: '/' }], queues }));
  return file;
}

/** One node, on which every second queue is long, grows and has no consumer. */
async function serveCluster() {
  const node = 'rabbit@bench';
  const queues = Array.from({ length: 100_000 }, (_, at) => {
    const messages = at % 2 === 0 ? 200_000 + at : 0;
    const counts = {
      messages,
      messages_ready: messages,
      messages_unacknowledged: 0,
      consumers: at % 2,
      messages_details: { rate: messages === 0 ? 0 : 1.5 },
    };
    return { name: `bench-${at}`, vhost: '/', type: 'classic', state: 'running', durable: true, node, ...counts };
  });
  const limits = {
    mem_used: 1e8,
    mem_limit: 1e10,
    disk_free: 1e11,
    disk_free_limit: 1e9,
    fd_used: 50,
    fd_total: 65_536,
  };
  const answers: Record<string, unknown> = {
    overview: {
      node,
      cluster_name: 'bench',
      rates_mode: 'basic',
      rabbitmq_version: '4.3.6',
      erlang_version: '27.3',
      listeners: [],
    },
    nodes: [{ name: node, running: true, partitions: [], being_drained: false, uptime: 1e8, ...limits }],
    whoami: { name: 'guest', tags: ['administrator'] },
    vhosts: [{ name: '/' }],
    health: { status: 'ok' },
    queues,
  };
  const bodies = new Map(Object.entries(answers).map(([name, answer]) => [name, JSON.stringify(answer)]));
  const server = createServer(({ url = '' }, response) => {
    const body = bodies.get(url.split(/[/?]/)[2] ?? '');
    response.setHeader('content-type', 'application/json').end(body ?? '[]');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server;
}
