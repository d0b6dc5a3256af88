import type { PassThroughResult } from '../../format/result.js';
import { hideSecrets } from '../../hide-secrets.js';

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

function hideInLines(bytes: Buffer): Buffer {
  const text = bytes.toString();
  const shown = text.replace(/[^\n]+/g, hideInLine);
  return shown === text ? bytes : Buffer.from(shown);
}

/** The formatters json and erlang quote each line, and must stay readable for a program. */
function hideInLine(line: string): string {
  if (!/^[\s,[{<]*"/.test(line) || /^".*[^\\]" not a valid URI/.test(line)) return hideSecrets(line);
  return line.replace(/"([^"\\]*(?:\\.[^"\\]*)*)"/g, (literal, escaped: string) => {
    const text = escaped.replace(/\\(["\\])/g, '$1');
    const shown = hideSecrets(text);
    return shown === text ? literal : JSON.stringify(shown);
  });
}
