import type { ExecOptions, Host, Output } from './host.js';
import { MarkedOutput } from './marks.js';
import { filteringSudo, modulesCode, modulesPrefix, plainSudo, samplePrefix, sudoMarkPrefix } from './sudo-scripts.js';

const firstLinePrefixes = [sudoMarkPrefix, samplePrefix, modulesPrefix];

/** The PAM modules that may print, for each host that has reported some. */
const printingModules = new WeakMap<Host, string>();

/**
 * `host.run` for a script that includes `plainSudo`: stdout has only the program's own output. If PAM's text cannot be
 * told from that output, stderr gets a warning.
 */
export async function runPastSudo(host: Host, argv: readonly string[], options: ExecOptions): Promise<Output> {
  let modules = printingModules.get(host);
  let { deadline } = options;
  if (modules === undefined) {
    const output = await runFiltered(host, argv, options);
    modules = modulesIn(output.stdout, output.code);
    if (modules === undefined) return output;
    printingModules.set(host, modules);
    deadline &&= Math.max(1, Math.round(deadline - output.seconds * 1000));
  }
  const functions = filteringSudo(modules);
  const filtering = argv.map((word, at) => (at === 2 ? word.replace(plainSudo, () => functions) : word));
  return runFiltered(host, filtering, deadline === undefined ? options : { ...options, deadline });
}

/** The modules that `plainSudo` reports, if it ended the script. */
const modulesIn = (stdout: string, code: number): string | undefined =>
  code === modulesCode ? new RegExp(`^${modulesPrefix}([\\w,+-]+)$`).exec(stdout)?.[1] : undefined;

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

/** The output of the two commands that take a sample: `kill -l 9` and `TOOL --version`. */
const probeOutputs = [/KILL\n/, /^\d+\.\d+\.\d+(?:[-+~]\S*)?\n/m];

/** A word with a digit, such as a time, a pid or a session id. It may change from run to run. */
const changingWord = /([^ \n]*\d[^ \n]*)/;

/** Bytes by which such words may make the text longer than its sample. */
const slack = 64;

/** Removes the text that PAM prints before and after a command, given a sample of that text around a harmless command. */
class SampledOutput {
  /** False if there is no sample or the stream differs from it. The text then stays, so that no output is lost. */
  isExact: boolean;
  readonly #before: string;
  readonly #after: string;
  /** Buffered bytes, as Latin-1. */
  #held = '';
  #hasBegun = false;
  #isAtLineStart = true;

  /** @param line the line that starts with `samplePrefix` */
  constructor(line: string) {
    const sample = Buffer.from(line.slice(samplePrefix.length), 'base64').toString('latin1');
    const parts = probeOutputs.map((own) => sample.split(own)).find(({ length }) => length === 2);
    this.isExact = parts !== undefined;
    this.#before = parts?.[0] ?? '';
    this.#after = parts?.[1] ?? '';
  }

  /** The command's bytes in this chunk. */
  take(chunk: Uint8Array): Uint8Array {
    this.#held += Buffer.from(chunk).toString('latin1');
    if (!this.#hasBegun) {
      const start = new RegExp(`^${patternOf(this.#before)}`).exec(this.#held.slice(0, this.#before.length + slack));
      if (start === null && this.#held.length < this.#before.length + slack) return this.#release(0);
      this.#hasBegun = true;
      this.isExact &&= start !== null;
      this.#held = this.#held.slice(start?.[0].length);
    }
    return this.#release(possibleStart(this.#held, this.#after));
  }

  /** Flushes the buffer at the end of the stream. */
  rest(): Uint8Array {
    const end = this.#held.search(new RegExp(`${patternOf(this.#after)}$`));
    this.isExact &&= this.#hasBegun && end >= 0;
    const rest = this.#release(end < 0 ? this.#held.length : end);
    // A longer first word would leave its start in the output.
    if (this.#after.search(changingWord) === 0) this.isExact &&= this.#isAtLineStart;
    return rest;
  }

  #release(length: number): Uint8Array {
    const released = this.#held.slice(0, length);
    this.#held = this.#held.slice(length);
    if (released !== '') this.#isAtLineStart = released.endsWith('\n');
    return Buffer.from(released, 'latin1');
  }
}

/** Returns the first offset at which `text` may begin and reach the end of the stream, or `seen.length`. */
function possibleStart(seen: string, text: string): number {
  if (text === '') return seen.length;
  const [fixed = ''] = text.split(changingWord);
  const firstLine = new RegExp(`^${patternOf(text.slice(0, text.indexOf('\n') + 1))}`);
  const mayBegin = (tail: string) =>
    tail.includes('\n') ? text.includes('\n') && firstLine.test(tail) : fixed.startsWith(tail.slice(0, fixed.length));
  let at = Math.max(0, seen.length - text.length - slack);
  while (!mayBegin(seen.slice(at))) at++;
  return at;
}

/** A changing word at either end keeps its length, so that it cannot absorb output of the command. */
function patternOf(text: string): string {
  const parts = text.split(changingWord);
  const patterns = parts.map((part, at) => {
    if (at % 2 === 0) return part.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
    const isAtEnd = (at === 1 && parts[0] === '') || (at === parts.length - 2 && parts.at(-1) === '');
    return isAtEnd ? `[^ \\n]{${part.length}}` : '[^ \\n]+';
  });
  return patterns.join('');
}
