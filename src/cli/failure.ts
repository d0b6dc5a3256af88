import { CheckFailed, CliError, DataError, NoSuchUser } from '../errors.js';
import { unhandledFileError } from '../file-error.js';
import { wantsColour } from '../format/colours.js';
import { requestedFormatter } from './asked-formatter.js';
import type { CliProcess } from './outside.js';
import type { ParsedInput } from './parse.js';

/**
 * Writes an error to stderr as text or JSON and returns the exit code. If parsing failed, `input` is undefined and
 * `argv` selects the format. `node` is the node the user named; JSON includes it unless the error names another.
 */
export async function reportFailure(
  thrown: unknown,
  input: ParsedInput | undefined,
  proc: CliProcess,
  argv: readonly string[],
  node?: string,
): Promise<number> {
  const error = unhandledFileError(thrown) ?? thrown;
  const { errorText } = await import('../format/error-text.js');
  const json = input === undefined ? argvRequestsJson(argv) : wantsJson(input);
  const colour = wantsColour(proc.stderr, proc.env, input?.flags.color ?? !argv.includes('--no-color'));
  proc.stderr.write(
    errorText(error, {
      json,
      colour,
      terminal: proc.stderr.isTTY === true,
      stack: input?.flags['print-stacktrace'] ?? false,
      ...(node === undefined ? {} : { node }),
    }),
  );
  return exitCode(error, json);
}

function argvRequestsJson(argv: readonly string[]): boolean {
  return /(^| )--(json|formatter[ =]json(_stream)?)( |$)/.test(argv.join(' '));
}

/** True if a JSON formatter or --json was requested. */
export function wantsJson(input: ParsedInput): boolean {
  return ['json', 'json_stream'].includes(requestedFormatter(input.flags) ?? '');
}

/**
 * Returns the sysexits code. With JSON output, the node tools exit with 69 for most broker errors, whatever the code in
 * text mode (rabbitmq_cli, `output` clauses with `formatter: json`).
 */
function exitCode(error: unknown, json: boolean): number {
  if (!(error instanceof CliError)) return 70;
  const isBrokerError = error instanceof DataError || error instanceof NoSuchUser || error instanceof CheckFailed;
  return json && isBrokerError && !error.sameInJson && ![64, 65].includes(error.exitCode) ? 69 : error.exitCode;
}
