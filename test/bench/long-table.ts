import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { quoteWords } from '../../src/text/quote.ts';
import type { Programs } from './programs.ts';
import type { Row } from './side-by-side.ts';

/** Compares a terminal with a pipe. Only rabbitctl's own work differs, so `url` is that of `serveQueues`. */
export function longTableRow(programs: Programs, url: string): Row {
  const line = quoteWords(programs.npmArgv('--url', url, '--api-only', 'list_queues', 'name', 'messages'));
  const onTerminal = (command: string) =>
    quoteWords(['env', 'TERM=xterm', 'script', '-qec', `stty rows 40 cols 100; exec ${command}`, '/dev/null']);
  return {
    name: '100,000 queues as a table',
    rounds: 7,
    candidates: {
      pipe: programs.shell(line),
      terminal: programs.shell(onTerminal(line)),
      // The pager needs an interactive shell. This one ends after the first screen.
      'first screen': programs.shell(
        `${quoteWords(['echo', `PAGER='head -n 40' ${line}; exit`])} | ${onTerminal('bash --norc')}`,
      ),
    },
  };
}

/** Starts a server that answers every request with the same 100,000 queues. */
export async function serveQueues(): Promise<{ readonly url: string; close(): void }> {
  const queue = (_: unknown, at: number) => ({ name: `bench-${at}`, vhost: '/', type: 'classic', messages: at % 5000 });
  const body = Buffer.from(JSON.stringify(Array.from({ length: 100_000 }, queue)));
  const server = createServer(({ url }, response) =>
    response.setHeader('content-type', 'application/json').end(url?.startsWith('/api/overview') ? '{}' : body),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, close: () => void server.close() };
}
