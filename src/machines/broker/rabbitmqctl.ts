import {
  CheckFailed,
  type CliError,
  MissingNodeTool,
  MissingProgram,
  NotPermitted,
  Unavailable,
} from '../../errors.ts';
import type { PassThroughResult, Sink } from '../../format/result.ts';
import type { Host, Output } from '../../ssh/host.ts';
import { commandName } from '../../ssh/redact.ts';
import { runPastSudo, type SudoOptions } from '../../ssh/sudo/run-past-sudo.ts';
import { noRootInContainer, requiresTty, ttyRequired } from '../../ssh/sudo.ts';
import { toCopy } from '../../text/advice.ts';
import {
  pluginChangeScript,
  startErrorPattern,
  startFailureCode,
  startFailurePrefix,
  toolScript,
} from './tool-script.ts';

export interface ToolOptions extends SudoOptions {
  /** false: run the tool as the user who logged in. Default true: as the user rabbitmq. */
  readonly sudo?: boolean;
}

/** Returns the argv that runs a node tool on its machine in one round trip. Run it with `runPastSudo`. */
export function toolArgv(tool: string, args: readonly string[], sudo = true, use?: 'check'): string[] {
  const mode = sudo ? 'sudo' : 'plain';
  const script = changesPlugins(tool, args) ? pluginChangeScript : toolScript;
  return ['sh', '-c', script, 'rabbitctl', use === undefined ? mode : `${use} ${mode}`, tool, ...args];
}

const changesPlugins = (tool: string, args: readonly string[]): boolean =>
  tool === 'rabbitmq-plugins' && /^(enable|disable|set)$/.test(args.find((word) => pluginCommands.test(word)) ?? '');

const pluginCommands = /^(enable|disable|set|list|is_enabled|directories|help)$/;

const pluginFileHint = ({ name: host, container }: Host): string =>
  container
    ? `That file is read-only in ${host}. Change the plugins where the container is defined.\n`
    : `The user that ran the tool on ${host} cannot write to the directory of that file. With RabbitMQ's own packages, only root can.
Log in as root (ssh.user), or allow it in /etc/sudoers.d on the host: ${toCopy('USER ALL=(ALL) NOPASSWD: ALL')}
`;

/**
 * Runs a node tool (`rabbitmqctl`, `rabbitmq-diagnostics`…) and returns its exit code unchanged.
 * @throws NotPermitted (sudo), Unavailable (no such tool, no sudo), and the errors of Host.run
 */
export async function runTool(
  host: Host,
  tool: string,
  args: readonly string[],
  { sudo, ...options }: ToolOptions = {},
): Promise<Output> {
  const output = await runPastSudo(host, toolArgv(tool, args, sudo), { toleratesText: true, ...options });
  const startError = findStartError(output.stderr, output.code);
  if (startError !== undefined) throw explainStartError(host, tool, startError);
  return output;
}

/** Returns a Result that streams a node tool's output unchanged, also on a terminal. `start` throws like `runTool`. */
export function passTool(
  host: Host,
  tool: string,
  args: readonly string[],
  options: ToolOptions = {},
): PassThroughResult {
  return {
    kind: 'passed',
    async start(sink) {
      const { sudo, ...rest } = options;
      const held = new StartErrorBuffer(sink);
      const isPluginChange = changesPlugins(tool, args);
      let pluginErrors = '';
      const onOutput: Sink = (stream, chunk) => {
        if (isPluginChange && stream === 'stderr') pluginErrors += Buffer.from(chunk);
        return held.take(stream, chunk);
      };
      if (rest.terminal) {
        await checkStart(host, tool, args, options);
        return (await runPastSudo(host, toolArgv(tool, args, sudo), { ...rest, isUnfiltered: true })).code;
      }
      // on-node cannot declare whether the user's command ends.
      const isEndless = rest.isEndless ?? (args.includes('log_tail_stream') || args.includes('consume_event_stream'));
      const { code } = await runPastSudo(host, toolArgv(tool, args, sudo), { ...rest, onOutput, isEndless });
      const startError = findStartError(held.text, code);
      if (startError !== undefined) throw explainStartError(host, tool, startError);
      await held.release();
      if (/enabled.plugins.file.*eacces/i.test(pluginErrors)) await sink('stderr', Buffer.from(pluginFileHint(host)));
      return code;
    },
  };
}

/**
 * Checks without a terminal that the tool can start. On a terminal, sudo's messages cannot be separated from the tool's
 * output.
 */
async function checkStart(
  host: Host,
  tool: string,
  args: readonly string[],
  { sudo = true, signal, deadline, env }: ToolOptions,
): Promise<void> {
  const { stderr, code } = await host.run(toolArgv(tool, args, sudo, 'check'), {
    ...(signal === undefined ? {} : { signal }),
    ...(deadline === undefined ? {} : { deadline }),
    ...(env === undefined ? {} : { env }),
  });
  const startError = findStartError(stderr, code);
  if (startError !== undefined) throw explainStartError(host, tool, startError);
}

/**
 * Runs a node tool and parses its JSON output.
 * @throws CheckFailed with the tool's exit code and its stderr as the hint; Unavailable if the output is not JSON; the
 * errors of `runTool`
 */
export async function toolJson(
  host: Host,
  tool: string,
  args: readonly string[],
  options: ToolOptions = {},
): Promise<unknown> {
  const output = await runTool(host, tool, ['--quiet', '--formatter', 'json', ...args], options);
  const stderr = output.stderr.trim();
  const command = commandName([tool, ...args]);
  if (output.code !== 0) {
    throw new CheckFailed(`${command} on ${host.name} failed with code ${output.code}`, {
      exitCode: output.code,
      ...(stderr === '' ? {} : { hint: stderr }),
    });
  }
  const value = parseToolJson(output.stdout);
  if (value !== undefined) return value;
  throw new Unavailable(`${command} on ${host.name} did not return JSON`, {
    reached: true,
    hint: stderr || output.stdout.slice(0, 500).trim(),
  });
}

/** Buffers stderr from sudo or `toolScript` until it is clear whether the tool runs. */
class StartErrorBuffer {
  text = '';
  readonly #sink: Sink;
  #passing = false;
  #held: Uint8Array[] = [];

  constructor(sink: Sink) {
    this.#sink = sink;
  }

  async take(stream: 'stdout' | 'stderr', chunk: Uint8Array): Promise<void> {
    if (stream === 'stderr' && !this.#passing) {
      this.#held.push(chunk);
      this.text = Buffer.concat(this.#held).toString();
      // An incomplete line may still turn out to be sudo's, and a sudo warning may precede the tool's output.
      const lines = this.text.split('\n');
      const rest = lines.pop() ?? '';
      if (lines.every((line) => startErrorPattern.test(line)) && rest.length < 200) return;
      return this.release();
    }
    await this.release();
    await this.#sink(stream, chunk);
  }

  async release(): Promise<void> {
    this.#passing = true;
    this.text = '';
    const held = this.#held;
    this.#held = [];
    // Submit all chunks at once and in order, so that new output cannot overtake them.
    await Promise.all(held.map((chunk) => this.#sink('stderr', chunk)));
  }
}

/** Returns why the tool never ran, or undefined if it did. Both sudo and the tool may exit with 1, so stderr decides. */
function findStartError(stderr: string, code: number): string | undefined {
  if (code !== 1 && code !== startFailureCode) return undefined;
  const lines = stderr.trim().split('\n');
  const last = lines.at(-1) ?? '';
  if (!lines.every((line) => startErrorPattern.test(line))) return undefined;
  return code === startFailureCode && !last.startsWith(startFailurePrefix) ? undefined : last;
}

function explainStartError(target: Host, tool: string, startError: string): CliError {
  const host = target.name;
  if (target.container !== undefined && startError.endsWith('sudo-missing')) return noRootInContainer(target.container);
  const tags = /environment variable/.test(startError) ? 'NOPASSWD:SETENV:' : 'NOPASSWD:';
  const sudoersHint = `Allow it in /etc/sudoers.d on the host: ${toCopy(`USER ALL=(rabbitmq) ${tags} /usr/lib/rabbitmq/bin/*, /usr/bin/kill`)}\nOr log in as a user with that permission (ssh.user), or as rabbitmq.`;
  switch (startError) {
    case `${startFailurePrefix} tool-missing`:
      return new MissingNodeTool(`${host} has no ${tool}: its RabbitMQ version does not include that tool`, {
        hint: 'Older versions have fewer tools: rabbitmq-streams was added in 3.9.',
      });
    case `${startFailurePrefix} rabbitmq-missing`:
      return new MissingNodeTool(`${host} has no ${tool}: not found in /usr/lib/rabbitmq/bin or in PATH`, {
        hint: target.container
          ? "Does the exec prefix name RabbitMQ's container?"
          : 'Is RabbitMQ installed on that machine, or does it run in a container (exec = ["docker", "exec", "-i", NAME])?\nFor an unpacked archive, set RABBITMQ_HOME there to the directory that contains sbin.',
      });
    case `${startFailurePrefix} sudo-missing`:
      return new MissingProgram(`${host} has no sudo, and ${tool} must run as the user rabbitmq`, {
        hint: 'Log in as root or as rabbitmq (ssh.user), or install sudo there.',
      });
    case `${startFailurePrefix} no-password-beside-options`:
      return new Unavailable(`${tool} on ${host} reads a password from stdin only when it has no options`, {
        hint: 'Omit --formatter, or configure a login for HTTP. A user name that starts with a dash always needs that login.',
      });
  }
  if (requiresTty(startError)) return ttyRequired(host, startError);
  if (/password|terminal/.test(startError)) {
    return new NotPermitted(`sudo on ${host} requires a password to run ${tool}`, {
      hint: `${startError}\n${sudoersHint}`,
    });
  }
  return new NotPermitted(`sudo on ${host} does not allow ${tool}`, { hint: `${startError}\n${sudoersHint}` });
}

/**
 * Parses the JSON in a node tool's output; undefined if there is none. 3.x may print log and warning lines before it,
 * and lists have one element per line.
 */
export function parseToolJson(stdout: string): unknown {
  for (let start = 0; start >= 0 && start < stdout.length; start = nextLine(stdout, start)) {
    if (!/^\s*[[{"\dtfn-]/.test(stdout.slice(start, start + 20))) continue;
    try {
      return JSON.parse(stdout.slice(start)) as unknown;
    } catch {
      // a line of the log that looks like JSON, such as "[warning] …"
    }
  }
  return undefined;
}

function nextLine(text: string, from: number): number {
  const end = text.indexOf('\n', from);
  return end < 0 ? text.length : end + 1;
}
