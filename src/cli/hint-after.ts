import type { Passed } from '../format/result.js';

/**
 * Wraps a node tool call to print a hint on stderr after it fails. `hint` receives the tool's full output and exit
 * code, and returns undefined for no hint.
 */
export function hintAfter(
  passed: Passed,
  note: (line: string) => void,
  hint: (said: string, code: number) => string | undefined | Promise<string | undefined>,
): Passed {
  return {
    ...passed,
    start: async (sink) => {
      const said: Uint8Array[] = [];
      const code = await passed.start((stream, chunk) => {
        said.push(chunk);
        return sink(stream, chunk);
      });
      const line = code === 0 ? undefined : await hint(Buffer.concat(said).toString(), code);
      if (line !== undefined) note(line);
      return code;
    },
  };
}
