import { writeSync } from 'node:fs';
import { targetHint } from '../../config/node-settings.ts';
import type { Settings } from '../../config/settings.ts';
import { CheckFailed, CliError, DataError, NoSuchUser, TimedOut, Unavailable, UsageError } from '../../errors.ts';
import { wantsColour } from '../../format/colours.ts';
import { folded } from '../../format/prose.ts';
import { unhandledFileError } from '../../system/file-error.ts';
import { localFailure } from '../../system/local-failure.ts';
import { isWindows } from '../../system/platform.ts';
import { changedJsonHint } from '../../system/windows-words.ts';
import type { Needs } from '../declaration/command.ts';
import { requestedFormatter } from '../flags/global.ts';
import type { ParsedInput } from '../parsing/parse.ts';
import type { CliProcess } from '../process/process.ts';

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
  isOwnCommand = false,
): Promise<number> {
  const unexplained = thrown instanceof CliError ? undefined : localFailure(thrown);
  const error = withQuotingHint(unhandledFileError(thrown) ?? unexplained ?? thrown, argv);
  // Words after `--` are arguments, even if they look like options.
  const options = argv.includes('--') ? argv.slice(0, argv.indexOf('--')) : argv;
  const output =
    input === undefined
      ? /(?:^| )(?:--output[ =]|-[qsl]*o[ =]?)(\w+)/.exec(options.join(' '))?.[1]
      : input.flags.output;
  const json = input === undefined ? argvRequestsJson(options) : wantsJson(input);
  if (output === 'json' || output === 'ndjson' || output === 'yaml' || (json && isOwnCommand)) {
    const { errorLine } = await import('../../output/print-output.ts');
    proc.stderr.write(errorLine(error, { stack: input?.flags['print-stacktrace'] ?? false, ...(node && { node }) }));
    return exitCode(error, false);
  }
  const { errorText } = await import('../../format/error-text.ts');
  const colour = wantsColour(proc.stderr, proc.env, input?.flags.color ?? !options.includes('--no-color'));
  const text = errorText(error, {
    json,
    colour,
    terminal: proc.stderr.isTTY === true,
    stack: input?.flags['print-stacktrace'] ?? false,
    ...(node === undefined ? {} : { node }),
  });
  proc.stderr.write(json ? text : folded(text, proc.stderr));
  return exitCode(error, json);
}

/**
 * For an exception that nothing catches, as in a library's own start. If this machine has run out of something, says so
 * and ends the process. Node.js would print a stack trace and exit with 1, which is the warning of `health`.
 */
export function exitOnLocalFailure(thrown: unknown): void {
  const error = localFailure(thrown);
  if (error === undefined) return;
  writeSync(2, `Error: ${error.message}\n${error.hint?.replace(/^/gm, '  ')}\n`);
  process.exit(error.exitCode);
}

/** Changed JSON fails in many ways: a space splits it into two arguments, or a parser here or on the node refuses it. */
export function withQuotingHint(error: unknown, argv: readonly string[], windows = isWindows): unknown {
  if (!windows || !(error instanceof DataError || error instanceof UsageError)) return error;
  const hint = changedJsonHint(argv);
  return hint === undefined ? error : Object.assign(error, { hint: [error.hint, hint].filter(Boolean).join('\n') });
}

function argvRequestsJson(argv: readonly string[]): boolean {
  return /(^| )--(json|formatter[ =]json(_stream)?)( |$)/.test(argv.join(' '));
}

/** True if a JSON formatter or --json was requested. */
function wantsJson(input: ParsedInput): boolean {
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

/** Explains how to select a remote cluster if the default target, this machine, does not answer. */
export function withTargetHint(error: unknown, settings: Settings | undefined, typedNode: string | undefined): unknown {
  if (!(error instanceof Unavailable) || error.reached || settings === undefined) return error;
  const hint = targetHint(settings, typedNode);
  return hint === undefined ? error : Object.assign(error, { hint: [error.hint, hint].filter(Boolean).join('\n') });
}

/** A structural type for the API's error, so that commands without HTTP need not load its module. */
interface MissingTagError extends Error {
  readonly tag: string;
  withTag(tag: string): Error;
}

/**
 * Reports the highest tag that the command needs, not only the one for the first refused request. For a command with
 * one kind of request, the tag that the server names is right for its version. Other errors pass unchanged.
 */
export function withRequiredTag(error: unknown, needs: Needs): unknown {
  if (!isMissingTagError(error)) return error;
  const needed = needs.via === 'cluster' || (needs.via === 'http' && needs.readsFirst) ? needs.tag : undefined;
  return needed !== undefined && rankOf(needed) > rankOf(error.tag) ? error.withTag(needed) : error;
}

const isMissingTagError = (error: unknown): error is MissingTagError => error instanceof Error && 'withTag' in error;

const tagRanks = ['management', 'monitoring', 'policymaker', 'administrator'];
/** A further condition may follow the tag's name. */
const rankOf = (tag: string): number => tagRanks.indexOf(tag.split(' ')[0] ?? '');

/** True if the banner should precede this error. rabbitmqctl prints it before running, even if the broker then refuses. */
export function isErrorAfterBanner(error: unknown): boolean {
  if (error instanceof UsageError) return false;
  return (
    error instanceof DataError ||
    error instanceof NoSuchUser ||
    error instanceof TimedOut ||
    error instanceof CheckFailed ||
    (error instanceof CliError && [67, 70].includes(error.exitCode))
  );
}
