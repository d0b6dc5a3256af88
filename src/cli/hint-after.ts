import type { PassThroughResult } from '../format/result.js';

/**
 * Wraps a node tool call to print a hint on stderr after it fails. `hint` receives the tool's full output and exit
 * code, and returns undefined for no hint.
 */
export function withFailureHint(
  passed: PassThroughResult,
  note: (line: string) => void,
  hint: (output: string, code: number) => string | undefined | Promise<string | undefined>,
): PassThroughResult {
  return {
    ...passed,
    start: async (sink) => {
      const output: Uint8Array[] = [];
      const code = await passed.start((stream, chunk) => {
        output.push(chunk);
        return sink(stream, chunk);
      });
      const line = code === 0 ? undefined : await hint(Buffer.concat(output).toString(), code);
      if (line !== undefined) note(line);
      return code;
    },
  };
}
