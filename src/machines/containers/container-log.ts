import { stripVTControlCharacters } from 'node:util';
import { CliError, Interrupted, NotPermitted } from '../../errors.ts';
import type { Container } from '../../ssh/container.ts';
import type { ExecOptions } from '../../ssh/host.ts';
import { engineError, withoutCompose } from './container-state.ts';

export interface LogWindow {
  readonly lines: number;
  /** Default: 4 MiB. */
  readonly bytes?: number;
  /** The age of the oldest line, in seconds. */
  readonly since?: number;
  /** The log of a pod's container before its last restart. The other engines keep one log across restarts. */
  readonly previous?: boolean;
}

/**
 * Returns the newest whole lines that a container has printed, without colours, whether or not it runs. Secrets are not
 * hidden. Throws NotPermitted, Unavailable, and the errors of Host.run.
 */
export async function readContainerLog(
  container: Container,
  { bytes = 4 * 2 ** 20, ...window }: LogWindow,
): Promise<{ readonly text: string; readonly isShortened: boolean }> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  await streamContainerLog(container, window, (chunk) => {
    chunks.push(chunk);
    size += chunk.length;
    while (size - (chunks[0]?.length ?? 0) > bytes) size -= chunks.shift()?.length ?? 0;
  });
  const kept = Buffer.concat(chunks).subarray(-bytes).toString();
  // The cut may have left the second half of a secret in the first line.
  const text = withoutColours(size > bytes ? kept.replace(/^[^\n]*\n?/, '') : kept);
  return { text, isShortened: size > bytes || text.split('\n').length > window.lines };
}

/** Works line by line, so that an escape in a client's name cannot swallow later lines. */
export const withoutColours = (text: string): string =>
  text.replace(/\x1b.*/g, (rest) => stripVTControlCharacters(rest)).replaceAll('\r', '');

/** Passes on the log as the engine prints it. With `follow`, it ends with the container. Throws like `readContainerLog`. */
export async function streamContainerLog(
  container: Container,
  { lines, since, previous, follow, ...limits }: Omit<LogWindow, 'bytes'> & ExecOptions & { readonly follow?: boolean },
  take: (chunk: Uint8Array) => void | Promise<void>,
): Promise<void> {
  const found = await withoutCompose(container);
  if (found === undefined) throw engineError(container, 'log', 'it does not exist');
  const options = [
    ...['--tail', String(lines), ...(since === undefined ? [] : ['--since', `${since}s`])],
    ...[...(previous ? ['--previous'] : []), ...(follow ? ['--follow'] : [])],
  ];
  let end = '';
  const { code, stderr } = await container.machine.run(found.engine.logArgv(found, logWords(found, options)), {
    ...(follow ? {} : { deadline: 60_000 }),
    ...limits,
    onOutput: (stream, chunk) => {
      end = `${end}${Buffer.from(chunk)}`.slice(-2000);
      return stream === 'stdout' ? take(chunk) : undefined;
    },
  });
  if (code !== 0) throw engineError(container, 'log', `${end}${stderr}`);
}

/** The words after the engine's that print the log. */
export const logWords = ({ name, inPod }: Container, options: readonly string[]): readonly string[] => [
  ...['logs', ...options, ...(inPod === undefined ? [] : ['-c', inPod])],
  name,
];

/** Reads what a pod's container logged before its last restart. Returns undefined if Kubernetes gives no such log. */
export async function readPreviousLog(container: Container, window: LogWindow) {
  if (!container.engine.keepsPreviousLog) return undefined;
  return readContainerLog(container, { ...window, previous: true }).catch((error: unknown) => {
    if (!(error instanceof CliError) || error instanceof Interrupted || error instanceof NotPermitted) throw error;
    return undefined;
  });
}
