import type { PassThroughResult } from '../format/result.js';

/** Decodes Base64 from a node tool's stdout, where `eval` prints it as a binary, possibly on several lines: `<<"g3QA…">>`. */
export function decodeBase64Output(passed: PassThroughResult): PassThroughResult {
  return {
    kind: 'passed',
    start: async (sink) => {
      let rest = '';
      return passed.start((stream, chunk) => {
        if (stream !== 'stdout') return sink(stream, chunk);
        const digits =
          rest +
          Buffer.from(chunk)
            .toString('latin1')
            .replace(/[^A-Za-z0-9+/=]/g, '');
        const whole = digits.length - (digits.length % 4);
        rest = digits.slice(whole);
        return sink(stream, Buffer.from(digits.slice(0, whole), 'base64'));
      });
    },
  };
}
