import { NotPermitted, OutputWithheld } from '../errors.js';
import type { ExecOptions, Host, Output } from './host.js';
import { MarkedOutput } from './marks.js';
import {
  filteringSudo,
  modulesCode,
  modulesPrefix,
  plainSudo,
  refusalWord,
  samplePrefix,
  sudoMarkPrefix,
} from './sudo-scripts.js';

/** What the caller does with a program's stdout. */
interface OutputUse {
  /** The program may run until it is cancelled, so its output cannot wait for the end of the stream. */
  readonly isEndless?: boolean | undefined;
  /** The caller only parses stdout or ignores it, so text that cannot be removed may stay. */
  readonly toleratesText?: boolean | undefined;
}

export type SudoOptions = ExecOptions & OutputUse;

const firstLinePrefixes = [sudoMarkPrefix, samplePrefix, modulesPrefix];

/** The PAM modules that may print, for each host that has reported some. */
const printingModules = new WeakMap<Host, string>();

/**
 * `host.run` for a script that includes `plainSudo`: stdout has only the program's own output. The exception is a
 * machine that allows no check for sudo's text: stderr then gets a warning, unless `host.needsExactOutput` refuses it.
 * @throws NotPermitted (that refusal), OutputWithheld, and the errors of Host.run
 */
export async function runPastSudo(host: Host, argv: readonly string[], options: SudoOptions): Promise<Output> {
  const exact = host.needsExactOutput ? 'exact=1\n' : '';
  const using = (functions: string) =>
    argv.map((word, at) => (at === 2 ? word.replace(plainSudo, () => functions + exact) : word));
  let modules = printingModules.get(host);
  let { deadline } = options;
  if (modules === undefined) {
    const output = await runFiltered(host, exact === '' ? argv : using(plainSudo), options);
    modules = modulesIn(output.stdout, output.code);
    if (modules === undefined) return output;
    printingModules.set(host, modules);
    deadline &&= Math.max(1, Math.round(deadline - output.seconds * 1000));
  }
  return runFiltered(host, using(filteringSudo(modules)), deadline === undefined ? options : { ...options, deadline });
}

/** The modules that `plainSudo` reports, if it ended the script. */
const modulesIn = (stdout: string, code: number): string | undefined =>
  code === modulesCode ? new RegExp(`^${modulesPrefix}([\\w,+-]+)$`).exec(stdout)?.[1] : undefined;

/** A report of modules is returned as stdout, also if the output is streamed. */
async function runFiltered(host: Host, argv: readonly string[], options: SudoOptions): Promise<Output> {
  const { isEndless, toleratesText, ...execOptions } = options;
  const { onOutput } = options;
  const filter = new SudoFilter({ isEndless, toleratesText });
  if (onOutput === undefined) {
    const output = await host.run(argv, execOptions);
    if (!firstLinePrefixes.some((prefix) => output.stdout.startsWith(prefix))) return output;
    const stdout = Buffer.concat([filter.take(Buffer.from(output.stdout)), filter.rest()]).toString();
    assertUsable(host, filter.state, output.code);
    return { ...output, stdout, stderr: warningOf(host, filter.state, output.code) + output.stderr };
  }
  let hasOutput = false;
  let hasWarned = false;
  const forward = async (bytes: Uint8Array, code?: number) => {
    hasOutput ||= bytes.length > 0;
    const warning = hasWarned ? '' : warningOf(host, filter.state, code);
    hasWarned ||= warning !== '';
    await Promise.all([
      warning !== '' && onOutput('stderr', Buffer.from(warning)),
      bytes.length > 0 && onOutput('stdout', bytes),
    ]);
  };
  const output = await host.run(argv, {
    ...execOptions,
    onOutput: (stream, chunk) => (stream === 'stdout' ? forward(filter.take(chunk)) : onOutput(stream, chunk)),
  });
  const rest = filter.rest();
  const stdout = Buffer.from(rest).toString();
  if (!hasOutput && modulesIn(stdout, output.code) !== undefined) return { ...output, stdout };
  await forward(rest, output.code);
  assertUsable(host, filter.state, output.code);
  return output;
}

/**
 * - `unchecked`: output has passed that may contain sudo's text.
 * - `withheld`: the stream differs from the sample, so the filter dropped it.
 * - `refused`: the script did not run the program.
 */
type FilterState = 'exact' | 'unchecked' | 'withheld' | 'refused';

const remedy = 'Log in as rabbitmq or root (ssh.user), or allow sh in the sudoers file.';

function warningOf({ name }: Host, state: FilterState, code: number | undefined): string {
  // sudo refuses with exit code 1, and callers recognise the refusal by an unchanged stderr.
  if (code === 1) return '';
  if (state === 'unchecked') return `warning: stdout may contain text from sudo or PAM on ${name}. ${remedy}\n`;
  if (state !== 'withheld') return '';
  return `warning: stdout is withheld, because sudo or PAM on ${name} mixed text into it. ${remedy}\n`;
}

/** A program that failed keeps its exit code and stderr. One that succeeded must not appear to have printed nothing. */
function assertUsable({ name }: Host, state: FilterState, code: number): void {
  if (state === 'refused') {
    const message = `the command did not run: exact_output is set, and sudo on ${name} could mix text into its output`;
    throw new NotPermitted(message, { hint: remedy });
  }
  if (state !== 'withheld' || code !== 0) return;
  throw new OutputWithheld(`the command succeeded on ${name}, but its output is withheld`, { hint: remedy });
}

/** Passes a stream unchanged, unless its first line names a mark or holds a sample. */
class SudoFilter {
  /** The start of the stream, buffered while it may still be that first line. */
  #head: Buffer | undefined = Buffer.alloc(0);
  #inner: MarkedOutput | SampledOutput | undefined;
  readonly #use: OutputUse;

  constructor(use: OutputUse) {
    this.#use = use;
  }

  get state(): FilterState {
    return this.#inner instanceof SampledOutput ? this.#inner.state : 'exact';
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
    this.#inner = line.startsWith(samplePrefix)
      ? new SampledOutput(line.slice(samplePrefix.length), this.#use)
      : new MarkedOutput(line);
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

/** Bytes at the end of a stream that wait for the comparison with the sample's closing text. */
const heldBytes = 65_536;

/** Removes the text that sudo prints before and after a command, given a sample of that text around a harmless command. */
class SampledOutput {
  state: FilterState = 'exact';
  readonly #before: string;
  readonly #after: string;
  readonly #use: OutputUse;
  readonly #hasSample: boolean;
  /** False if the stream, or the sample itself, has text that cannot be located. */
  #matches: boolean;
  /** Buffered bytes, as Latin-1. */
  #held = '';
  #hasBegun = false;
  #lastReleased = '\n';

  constructor(base64Sample: string, use: OutputUse) {
    if (base64Sample === refusalWord) this.state = 'refused';
    const sample = Buffer.from(base64Sample, 'base64').toString('latin1');
    const parts = probeOutputs.map((own) => sample.split(own)).find(({ length }) => length === 2);
    // A single word may be a version in a form of its own.
    this.#hasSample = parts !== undefined || /\s/.test(sample.trimEnd());
    this.#matches = parts !== undefined || !this.#hasSample;
    this.#before = parts?.[0] ?? '';
    this.#after = parts?.[1] ?? '';
    this.#use = use;
  }

  /** The command's bytes in this chunk. */
  take(chunk: Uint8Array): Uint8Array {
    this.#held += Buffer.from(chunk).toString('latin1');
    if (!this.#hasBegun) {
      const start = new RegExp(`^${patternOf(this.#before)}`).exec(this.#held.slice(0, this.#before.length + slack));
      if (start === null && this.#held.length < this.#before.length + slack) return this.#release(0);
      this.#hasBegun = true;
      this.#matches &&= start !== null;
      this.#held = this.#held.slice(start?.[0].length);
    }
    if (this.#after === '' || !this.#matches) return this.#release(this.#held.length);
    if (this.#use.isEndless) return this.#release(possibleStart(this.#held, this.#after));
    return this.#release(Math.max(0, this.#held.length - this.#after.length - heldBytes));
  }

  /** Flushes the buffer at the end of the stream. */
  rest(): Uint8Array {
    const from = Math.max(0, this.#held.length - this.#after.length - slack);
    const found = this.#held.slice(from).search(new RegExp(`${patternOf(this.#after)}$`));
    const end = from + found;
    // A longer first word would leave its start in the output.
    const isWhole = this.#after.search(changingWord) !== 0 || (this.#held[end - 1] ?? this.#lastReleased) === '\n';
    this.#matches &&= this.#hasBegun && found >= 0 && isWhole;
    return this.#release(this.#matches ? end : this.#held.length);
  }

  #release(length: number): Uint8Array {
    const released = this.#held.slice(0, length);
    this.#held = this.#held.slice(length);
    this.#lastReleased = released.at(-1) ?? this.#lastReleased;
    const passes = this.#matches || this.#use.toleratesText;
    if (released !== '' && !(this.#matches && this.#hasSample)) this.state = passes ? 'unchecked' : 'withheld';
    return Buffer.from(passes ? released : '', 'latin1');
  }
}

/** Returns the first offset at which `text` may begin and reach the end of the stream, or `seen.length`. */
function possibleStart(seen: string, text: string): number {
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
