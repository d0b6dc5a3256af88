import { fileURLToPath } from 'node:url';

/** The program under test: RABBITCTL_BIN, or bin/run.js of this tree. */
export const program = process.env.RABBITCTL_BIN || fileURLToPath(new URL('../../bin/run.js', import.meta.url));

/** The argv that runs the program, or the build `other`. A script runs in the same Node as the tests. */
export function programArgv(argv: readonly string[], other = program): string[] {
  return other.endsWith('.js') ? [process.execPath, other, ...argv] : [other, ...argv];
}
