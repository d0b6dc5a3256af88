import type { Settings } from '../config/settings.ts';
import { type PassThroughResult, type Result, value } from '../format/result.ts';
import { hideInLogLine } from '../text/hide-secrets.ts';
import type { Node } from './cluster.ts';

/** Hides the secrets in a broker's log, line by line: it logs a refused URI with its password. */
export function hideInLog(tool: PassThroughResult): PassThroughResult {
  return {
    ...tool,
    async start(sink) {
      let held = Buffer.of();
      try {
        return await tool.start((stream, chunk) => {
          if (stream === 'stderr') return sink(stream, chunk);
          const bytes = Buffer.concat([held, chunk]);
          const end = bytes.lastIndexOf('\n') + 1;
          held = bytes.subarray(end);
          return sink(stream, hideInLines(bytes.subarray(0, end)));
        });
      } finally {
        if (held.length > 0) await sink('stdout', hideInLines(held));
      }
    },
  };
}

interface LogContext {
  readonly node: Node;
  readonly settings: Settings;
  readonly outputFormat: 'text' | 'json' | 'erlang';
  readonly signal: AbortSignal;
}

/** Returns the last lines of a container's log. Undefined if the node tool can show the node's log. */
export async function consoleTail(
  { node, settings, outputFormat }: LogContext,
  count: number,
): Promise<Result | undefined> {
  if (node.host.container === undefined || settings.apiOnly.value) return undefined;
  const { containerWithLog, lastConsoleLines } = await import('./console-log.ts');
  const container = await containerWithLog(node);
  if (container === undefined) return undefined;
  const text = await lastConsoleLines(container, count);
  const lines = text === '' ? [] : text.replace(/\n$/, '').split('\n').map(hideInLogLine);
  return value(outputFormat === 'text' ? lines.join('\n') : lines);
}

/** Like `consoleTail`, for the new lines. It hides no secrets. */
export async function consoleStream(
  { node, settings, signal }: LogContext,
  seconds: number | undefined,
): Promise<PassThroughResult | undefined> {
  if (node.host.container === undefined || settings.apiOnly.value) return undefined;
  const { containerWithLog, followConsole } = await import('./console-log.ts');
  const container = await containerWithLog(node);
  return container && followConsole(container, seconds, signal);
}

function hideInLines(bytes: Buffer): Buffer {
  const text = bytes.toString();
  const shown = text.replace(/[^\n]+/g, hideInLine);
  return shown === text ? bytes : Buffer.from(shown);
}

/** The formatters json and erlang quote each line, and must stay readable for a program. */
function hideInLine(line: string): string {
  if (!/^[\s,[{<]*"/.test(line) || /^".*[^\\]" not a valid URI/.test(line)) return hideInLogLine(line);
  return line.replace(/"([^"\\]*(?:\\.[^"\\]*)*)"/g, (literal, escaped: string) => {
    const text = escaped.replace(/\\(["\\])/g, '$1');
    const shown = hideInLogLine(text);
    return shown === text ? literal : JSON.stringify(shown);
  });
}
