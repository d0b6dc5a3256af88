import type { Node } from '../../cluster/cluster.ts';
import { isServerError } from '../../cluster/fallback.ts';
import type { Settings } from '../../config/settings.ts';
import {
  CliError,
  DataError,
  LocalFailure,
  NotOverHttp,
  NotPermitted,
  OutputWithheld,
  PartlyOverHttp,
  Unavailable,
} from '../../errors.ts';
import type { PassThroughResult } from '../../format/result.ts';
import type { ExecOptions } from '../../ssh/host.ts';
import { describeVersionRange, hasCommand } from '../../versions/command-versions.ts';
import type { CommandClass } from '../declaration/command.ts';
import type { NodeToolOptions } from '../declaration/context.ts';
import type { ParsedInput } from '../parsing/parse.ts';

/**
 * The fallback rule, which spans both transports. Returns why the node tool should answer instead of HTTP, or undefined
 * if the error is final. A refused login is final if the user supplied the credentials.
 */
export function fallbackReason(error: unknown, command: CommandClass, apiOnly: boolean): string | undefined {
  if (command.tool === undefined || apiOnly || !(error instanceof CliError)) return undefined;
  if (error instanceof NotOverHttp) return error.message;
  // Identify API errors by property, so that this file loads neither transport.
  if (isGuestRefused(error)) return error.message;
  if (error instanceof Unavailable && !error.reached && 'why' in error && error.why !== 'tls') return error.message;
  // A write may have taken effect despite the error; only reads are safe to repeat.
  if (command.repeatable === true && isServerError(error)) return error.message;
  return undefined;
}

const isGuestRefused = (error: CliError): boolean => 'credentialsGiven' in error && error.credentialsGiven === false;

/** With --api-only or a -p that `narrows`, NotOverHttp is final. Adds a hint to drop the option. */
export function addApiOnlyHint(error: unknown, isNarrowed = false): unknown {
  if (!(error instanceof NotOverHttp) || error.hint !== undefined) return error;
  // Another user could do this over HTTP, so the permission error is more useful.
  if (error.cause instanceof NotPermitted) return error.cause;
  const hint = isNarrowed
    ? 'Only the node tool can do this, and it ignores -p. Without -p, the command covers all virtual hosts.'
    : 'Omit --api-only to use the node tool.';
  return new NotOverHttp(error.message, { hint, cause: error });
}

interface ForwardOptions extends NodeToolOptions {
  readonly signal: AbortSignal;
  readonly secret: string | undefined;
  /** True if rabbitctl has already printed the banner. */
  readonly quiet: boolean;
}

/** Passes the same arguments to the node tool. A secret goes to its stdin, never into argv. */
export function forwardToNodeTool(
  command: CommandClass,
  name: string,
  input: ParsedInput,
  settings: Settings,
  node: Node,
  {
    signal,
    secret,
    quiet,
    input: explicitInput,
    terminal = false,
    command: toolCommand = name,
    forward: given = input.forward,
    withoutOptions = false,
  }: ForwardOptions,
): PassThroughResult {
  const forward = withoutOptions ? withoutOwnOptions(given) : given;
  const password = input.secret ?? secret;
  if (
    explicitInput === undefined &&
    password !== undefined &&
    (password !== password.trim() || /[\r\n]/.test(password))
  )
    throw new DataError('the node tool cannot take a password with line breaks or surrounding whitespace', {
      hint: 'Such a password works over HTTP.',
    });
  const stdin = explicitInput ?? (password === undefined ? undefined : `${password}\n`);
  const seconds = command.endless && !forward.includes('--timeout') ? undefined : settings.timeout.value;
  const quietOption = quiet && !forward.includes('--quiet') ? ['--quiet'] : [];
  // The 4.0 tools read a password from stdin only if given no options, so rabbitctl enforces the timeout then.
  const options = stdin === undefined ? [...timeoutOption(seconds, command, forward), ...quietOption] : [];
  // `plugins list` is rabbitmq-plugins' list.
  const words = ['--node', node.name, toolCommand.split(' ').at(-1) ?? toolCommand, ...options, ...forward];
  const tool = passThroughTool(node, command.tool ?? 'rabbitmqctl', words, {
    signal,
    terminal,
    isEndless: command.endless,
    ...(stdin === undefined ? {} : { input: stdin }),
    // A backstop for a tool that ignores its timeout, or a dead connection.
    ...(seconds === undefined ? {} : { deadline: (seconds + 15) * 1000 }),
  });
  const shown = withoutOptions ? withoutLines(tool, unwantedLines(input)) : tool;
  return { ...tool, start: (sink) => shown.start(sink).catch((error) => successWithoutData(error, command)) };
}

function withoutOwnOptions(words: readonly string[]): readonly string[] {
  const end = words.includes('--') ? words.indexOf('--') : words.length;
  const isOwn = (word: string, at: number) => /^--(quiet|silent|timeout)$/.test(word) || words[at - 1] === '--timeout';
  return words.filter((word, at) => at >= end || !isOwn(word, at));
}

/** The prompt for a password that the user gave as an argument, and with -q also the banner and add_user's reminder. */
function unwantedLines({ flags, secret }: ParsedInput): RegExp | undefined {
  if (flags.quiet || flags.silent) return /^(.* \.\.\.|.*[Pp]assword: |Done\. .*)\n/gm;
  return secret === undefined ? undefined : /^.*[Pp]assword: \n/gm;
}

function withoutLines(tool: PassThroughResult, unwanted: RegExp | undefined): PassThroughResult {
  if (unwanted === undefined) return tool;
  return {
    ...tool,
    start: async (sink) => {
      const chunks: Uint8Array[] = [];
      const code = await tool.start((stream, chunk) =>
        stream === 'stdout' ? void chunks.push(chunk) : sink(stream, chunk),
      );
      const rest = Buffer.concat(chunks).toString().replace(unwanted, '');
      if (rest !== '') await sink('stdout', Buffer.from(rest));
      return code;
    },
  };
}

/** A change or a check has no data, so it keeps exit code 0 if its stdout is withheld. Rethrows any other error. */
function successWithoutData(error: unknown, { hasData }: CommandClass): number {
  if (error instanceof OutputWithheld && !hasData) return 0;
  throw error;
}

/** Forwards a timeout from the environment or config file, which the node tool cannot see. */
function timeoutOption(
  seconds: number | undefined,
  command: CommandClass,
  forward: readonly string[],
): readonly string[] {
  if (seconds === undefined || seconds === command.timeout || forward.includes('--timeout')) return [];
  return ['--timeout', String(seconds)];
}

/** A member whose node tool could not be run, and the error. */
export type NodeToolFailure = readonly [node: string, failure: unknown];

/**
 * Combines the HTTP error and the node tool failures into one error. Returns the last failure unchanged if it is a bug
 * in rabbitctl.
 */
export function combineFailures(httpError: unknown, failures: readonly NodeToolFailure[]): unknown {
  const [node, failure] = failures.at(-1) ?? [];
  if (!(failure instanceof CliError) || !(httpError instanceof CliError)) return failure;
  if (failure instanceof LocalFailure && httpError instanceof NotOverHttp) return failure;
  const several = failures.length > 1;
  const toolOnlyMessage = several
    ? 'this command needs the node tool, which could not be run on any node'
    : `this command needs the node tool, which could not be run on ${node}`;
  const bothFailedMessage = `${several ? 'no node answers' : `${node} does not answer`} over HTTP or through the node tool`;
  const [message, aboutHttp] = isGuestRefused(httpError)
    ? [
        httpError.message,
        `${httpError.hint}\nrabbitctl also tried the node tool, which needs no RabbitMQ user, but that failed too.`,
      ]
    : httpError instanceof NotOverHttp
      ? [toolOnlyMessage, `Reason: ${httpError.message}`]
      : [bothFailedMessage, `HTTP: ${httpError.message}`];
  const hint = [
    aboutHttp,
    ...(httpError instanceof PartlyOverHttp
      ? ['Add --api-only to get the part of the answer that the HTTP API provides.']
      : []),
    ...failures.flatMap(([name, error]) => [
      `Node tool${several ? ` on ${name}` : ''}: ${error instanceof Error ? error.message : error}`,
      ...(error instanceof CliError && error.hint !== undefined ? [error.hint] : []),
    ]),
  ];
  return new Unavailable(message, {
    hint: hint.join('\n'),
    exitCode: failure.exitCode,
    cause: failure,
  });
}

/** Runs a node tool and passes its output through. Loads the SSH code on start. */
export function passThroughTool(
  node: Node,
  tool: string,
  argv: readonly string[],
  options: ExecOptions & { readonly isEndless?: boolean },
): PassThroughResult {
  return {
    kind: 'passed',
    start: async (sink) => {
      const { streamTool } = await import('../../cluster/tool-call.ts');
      return streamTool(node, tool, argv, options).start(sink);
    },
  };
}

/** Explains a node tool's exit code 64 if its version may lack the command. Otherwise returns undefined. */
export async function explainMissingCommand(name: string, node: Node): Promise<string | undefined> {
  const versionRange = describeVersionRange(name);
  if (versionRange === undefined) return undefined;
  const version = await tryGetVersion(node);
  if (version === undefined) return `RabbitMQ has ${name} ${versionRange}.`;
  return hasCommand(version, name)
    ? undefined
    : `${node.name} runs RabbitMQ ${version}; ${name} is available ${versionRange}.`;
}

/** Returns undefined on failure: only HTTP gives the version cheaply, and the node tool ran without HTTP. */
async function tryGetVersion(node: Node): Promise<string | undefined> {
  try {
    return (await node.version()).rabbitmq;
  } catch (error) {
    if (error instanceof CliError) return undefined;
    throw error;
  }
}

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
