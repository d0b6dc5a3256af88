import type { ExecOptions, Host, Output } from './host.js';
import { MarkedOutput } from './marks.js';
import { SampledOutput, samplePrefix } from './pam-sample.js';
import { filteringSudo, modulesCode, modulesPrefix, plainSudo, sudoMarkPrefix } from './sudo-scripts.js';

const firstLinePrefixes = [sudoMarkPrefix, samplePrefix, modulesPrefix];

/** The PAM modules that may print, for each host that has reported some. */
const printingModules = new WeakMap<Host, string>();

/**
 * `host.run` for a script that includes `plainSudo`: stdout has only the program's own output. If PAM's text cannot be
 * told from that output, stderr gets a warning.
 */
export async function runPastSudo(host: Host, argv: readonly string[], options: ExecOptions): Promise<Output> {
  let modules = printingModules.get(host);
  if (modules === undefined) {
    const output = await runFiltered(host, argv, options);
    modules = modulesIn(output.stdout, output.code);
    if (modules === undefined) return output;
    printingModules.set(host, modules);
  }
  const functions = filteringSudo(modules);
  const filtering = argv.map((word, at) => (at === 2 ? word.replace(plainSudo, () => functions) : word));
  return runFiltered(host, filtering, options);
}

/** The modules that `plainSudo` reports, if it ended the script. */
const modulesIn = (stdout: string, code: number): string | undefined =>
  code === modulesCode ? new RegExp(`^${modulesPrefix}([\\w,-]+)$`).exec(stdout)?.[1] : undefined;

/** A report of modules is returned as stdout, also if the output is streamed. */
async function runFiltered(host: Host, argv: readonly string[], options: ExecOptions): Promise<Output> {
  const filter = new SudoFilter();
  const warning = `warning: stdout may contain text from a PAM module of sudo on ${host.name}. To leave it out, log in as rabbitmq or root (ssh.user), or allow sh in the sudoers file.\n`;
  const { onOutput } = options;
  if (onOutput === undefined) {
    const output = await host.run(argv, options);
    if (!firstLinePrefixes.some((prefix) => output.stdout.startsWith(prefix))) return output;
    const stdout = Buffer.concat([filter.take(Buffer.from(output.stdout)), filter.rest()]).toString();
    // sudo refuses with exit code 1, and callers recognise the refusal by an unchanged stderr.
    const warns = !filter.isExact && stdout !== '' && output.code !== 1;
    return { ...output, stdout, stderr: warns ? warning + output.stderr : output.stderr };
  }
  let hasOutput = false;
  let hasWarned = false;
  const forward = async (bytes: Uint8Array) => {
    hasOutput ||= bytes.length > 0;
    const warns = hasOutput && !filter.isExact && !hasWarned;
    hasWarned ||= warns;
    await Promise.all([
      warns && onOutput('stderr', Buffer.from(warning)),
      bytes.length > 0 && onOutput('stdout', bytes),
    ]);
  };
  const output = await host.run(argv, {
    ...options,
    onOutput: (stream, chunk) => (stream === 'stdout' ? forward(filter.take(chunk)) : onOutput(stream, chunk)),
  });
  const rest = filter.rest();
  const stdout = Buffer.from(rest).toString();
  if (!hasOutput && modulesIn(stdout, output.code) !== undefined) return { ...output, stdout };
  await forward(rest);
  return output;
}

/** Passes a stream unchanged, unless its first line names a mark or holds a sample. */
class SudoFilter {
  /** The start of the stream, buffered while it may still be that first line. */
  #head: Buffer | undefined = Buffer.alloc(0);
  #inner: MarkedOutput | SampledOutput | undefined;

  get isExact(): boolean {
    return !(this.#inner instanceof SampledOutput) || this.#inner.isExact;
  }

  take(chunk: Uint8Array): Uint8Array {
    if (this.#head === undefined) return this.#inner?.take(chunk) ?? chunk;
    const head = Buffer.concat([this.#head, chunk]);
    this.#head = undefined;
    const start = head.toString('latin1', 0, modulesPrefix.length);
    if (!firstLinePrefixes.some((prefix) => prefix.startsWith(start.slice(0, prefix.length)))) return head;
    const end = head.indexOf('\n');
    if (end === -1) {
      this.#head = head;
      return Buffer.alloc(0);
    }
    const line = head.toString('latin1', 0, end);
    // A report of modules has no line end.
    if (line.startsWith(modulesPrefix)) return head;
    this.#inner = line.startsWith(samplePrefix) ? new SampledOutput(line) : new MarkedOutput(line);
    return this.take(head.subarray(end + 1));
  }

  rest(): Uint8Array {
    return this.#head ?? this.#inner?.rest() ?? Buffer.alloc(0);
  }
}
