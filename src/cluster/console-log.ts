import { Unavailable } from '../errors.ts';
import type { PassThroughResult } from '../format/result.ts';
import { readContainerLog, streamContainerLog, withoutColours } from '../machines/containers/container-log.ts';
import type { Container } from '../ssh/container.ts';
import type { Node } from './cluster.ts';

/** Returns the node's container, unless its node tool answers and names a log file. */
export async function containerWithLog(node: Node): Promise<Container | undefined> {
  const { container } = node.host;
  if (container === undefined) return undefined;
  try {
    const { code, stdout } = await node.tool('rabbitmq-diagnostics', ['log_location'], {
      quiet: true,
      deadline: 60_000,
    });
    return code === 0 && /^\//m.test(stdout) ? undefined : container;
  } catch (error) {
    if (error instanceof Unavailable) return container;
    throw error;
  }
}

/** Throws like `readContainerLog`. */
export const lastConsoleLines = async (container: Container, lines: number): Promise<string> =>
  (await readContainerLog(container, { lines })).text;

/** Prints new lines until `seconds` have passed, the container ends, or `signal` aborts. */
export const followConsole = (
  container: Container,
  seconds: number | undefined,
  signal: AbortSignal,
): PassThroughResult => ({
  kind: 'passed',
  async start(sink) {
    const ended = seconds ? AbortSignal.timeout(seconds * 1000) : undefined;
    const options = { lines: 0, follow: true, signal: AbortSignal.any(ended ? [signal, ended] : [signal]) };
    const decoder = new TextDecoder();
    await streamContainerLog(container, options, (chunk) =>
      sink('stdout', Buffer.from(withoutColours(decoder.decode(chunk, { stream: true })))),
    ).catch((error: unknown) => {
      if (!ended?.aborted) throw error;
    });
    return 0;
  },
});
