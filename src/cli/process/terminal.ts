import type { Writable } from 'node:stream';
import { onAbort } from '../../async/on-abort.ts';
import { isToolNotice } from '../../cluster/tool-notice.ts';
import { DataError, Interrupted, UsageError } from '../../errors.ts';
import type { OutStream } from '../../format/outlet.ts';
import { folded } from '../../format/prose.ts';
import { hideSecrets } from '../../text/hide-secrets.ts';
import { decodeLines } from '../../text/text-lines.ts';
import type { FullScreen, FullScreenEvents } from './full-screen.ts';
import type { CliProcess, Screen } from './process.ts';

/** Which of rabbitctl's own lines reach stderr. `quiet` omits the notice about asking the node tool. */
export type NoteLevel = 'all' | 'quiet' | 'none';

/** Handles all user input, from prompts or a pipe. */
export class Terminal {
  readonly #proc: CliProcess;
  #asking = false;
  /** Serialises prompts: several hosts may prompt at once and would share the keystrokes. */
  #questions: Promise<unknown> = Promise.resolve();
  #lines: NextLine | undefined;
  /** stderr lines buffered in full-screen mode. */
  #bufferedNotes: string[] | undefined;
  #data: Promise<Uint8Array> | undefined;

  readonly #notes: NoteLevel;

  constructor(proc: CliProcess, notes: NoteLevel = 'all') {
    this.#proc = proc;
    this.#notes = notes;
  }

  /** True if the user can see and answer prompts. */
  get interactive(): boolean {
    return this.#stdinIsTerminal && this.#proc.stderr.isTTY === true;
  }

  get #stdinIsTerminal(): boolean {
    return this.#proc.stdinIsTerminal ?? this.#proc.stdin.isTTY === true;
  }

  /** True while a prompt is showing; nothing else may be printed then. */
  get asking(): boolean {
    return this.#asking;
  }

  /** True for a script that calls rabbitctl by a node tool's name. */
  get hidesNotes(): boolean {
    return this.#notes === 'none';
  }

  note(line: string): void {
    if (this.hidesNotes || (this.#notes === 'quiet' && isToolNotice(line))) return;
    if (this.#bufferedNotes === undefined) this.#proc.stderr.write(`${hideSecrets(line)}\n`);
    // Limit the buffer: --debug writes lines continuously.
    else if (this.#bufferedNotes.push(line) > 1000) this.#bufferedNotes.shift();
  }

  /** Enters full-screen mode if there is a terminal. Notes are buffered until it closes. */
  async fullScreen(events: FullScreenEvents): Promise<FullScreen | undefined> {
    const { openFullScreen } = await import('./full-screen.ts');
    // The user may be typing a passphrase.
    await this.#questions.catch(() => {});
    const screen = openFullScreen(this.#proc, events);
    if (screen === undefined) return undefined;
    this.#bufferedNotes = [];
    return {
      ...screen,
      close: () => {
        screen.close();
        const held = this.#bufferedNotes ?? [];
        this.#bufferedNotes = undefined;
        for (const line of held) this.note(line);
      },
    };
  }

  /**
   * Reads a secret from a prompt without echo, or the next line of a pipe. Throws DataError with the node tool's exit
   * code if there is none.
   */
  async readSecret(prompt: string, exitCodeIfEmpty = 65): Promise<string> {
    if (this.interactive) return this.#ask(prompt, false);
    if (this.#stdinIsTerminal) {
      throw new UsageError('cannot prompt for a secret: stderr is not a terminal', {
        hint: 'Pass it on stdin through a pipe, or leave stderr on the terminal.',
      });
    }
    const line = await this.nextLine();
    if (line === undefined)
      throw new DataError('no password on stdin', {
        hint: 'Pass it on the first line of stdin.',
        exitCode: exitCodeIfEmpty,
      });
    return line;
  }

  async confirm(question: string): Promise<boolean> {
    if (!this.interactive) {
      throw new UsageError('confirmation is required, but there is no terminal', {
        hint: `${question}\nAdd --yes to confirm. Nothing was changed.`,
      });
    }
    return /^y(es)?$/i.test((await this.#ask(`${folded(`${question} [y/N]`)} `, true)).trim());
  }

  /** Reads a line from the terminal, which must be interactive. */
  readLine(prompt: string, echo: boolean): Promise<string> {
    return this.#ask(prompt, echo);
  }

  /** Lines of stdin, one at a time; undefined at its end. */
  nextLine(): Promise<string | undefined> {
    this.#lines ??= stdinLines(this.#proc);
    return this.#lines();
  }

  /**
   * Returns all of stdin as data. `usedForPassword` means that the first line was read as a password, which may have consumed
   * more. With `shared`, each caller gets the full data.
   */
  data(usedForPassword: boolean, shared = false): AsyncIterable<Uint8Array> {
    if (usedForPassword)
      throw new UsageError('stdin cannot supply both a password and data', { hint: 'Use --password-file.' });
    if (this.#stdinIsTerminal) {
      throw new UsageError('no data on stdin', { hint: 'Send the data through a pipe, or name a file.' });
    }
    const { stdin } = this.#proc;
    if (!shared) return stdin as AsyncIterable<Uint8Array>;
    this.#data ??= import('node:stream/consumers').then(({ buffer }) => buffer(stdin));
    return yieldOnce(this.#data);
  }

  #ask(prompt: string, echo: boolean): Promise<string> {
    if (this.#bufferedNotes !== undefined)
      throw new UsageError(`cannot prompt in full-screen mode: ${prompt.trim()}`, {
        hint: 'Use an SSH agent, or a file or command for the password.',
      });
    const answer = this.#questions.then(() => this.#askNow(prompt, echo));
    // Ctrl-C also cancels the queued prompts; a failure of one host does not.
    this.#questions = answer.catch((error: unknown) => {
      if (error instanceof Interrupted) throw error;
    });
    this.#questions.catch(() => {});
    return answer;
  }

  async #askNow(prompt: string, echo: boolean): Promise<string> {
    const { Writable: Sink } = await import('node:stream');
    const silence = new Sink({ write: (_chunk, _encoding, done) => done() });
    const { createInterface } = await import('node:readline');
    const lines = createInterface({
      input: this.#proc.stdin,
      output: echo ? (this.#proc.stderr as Writable & OutStream) : silence,
      terminal: true,
      // readline writes the line again after a backspace.
      prompt: prompt.slice(prompt.lastIndexOf('\n') + 1),
      signal: this.#proc.signal,
    });
    this.#asking = true;
    // Ignore input typed before the prompt appeared: a stray yes could be destructive.
    let acceptsInput = !(echo && 'setRawMode' in this.#proc.stdin);
    try {
      return await new Promise<string>((resolve, reject) => {
        lines.on('line', (line) => acceptsInput && resolve(line));
        // Show the prompt only once echo is off, because the user may type immediately.
        const ask = () => {
          acceptsInput = true;
          this.#proc.stderr.write(prompt);
        };
        if (acceptsInput) ask();
        else setTimeout(ask, 50);
        lines.once('SIGINT', () => reject(new Interrupted('interrupted')));
        lines.once('close', () => reject(new Interrupted('no answer was entered')));
      });
    } finally {
      this.#asking = false;
      lines.close();
      if (!echo) this.#proc.stderr.write('\n');
    }
  }
}

async function* yieldOnce(data: Promise<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield await data;
}

/** Returns stderr as a Screen, or undefined if it is not a terminal or is a dumb one. */
export function screenOf({ stderr, env }: CliProcess): Screen | undefined {
  if (stderr.isTTY !== true || env.TERM === 'dumb') return undefined;
  return { columns: () => stderr.columns || 80, rows: () => stderr.rows || 24 };
}

/** Resolves to the next line, or to undefined at the end of stdin and after Ctrl-C. Rejects with DataError. */
type NextLine = () => Promise<string | undefined>;

/** Hands out the lines of stdin in the order of the calls. After an invalid line, every call fails with its error. */
function stdinLines({ stdin, signal }: Pick<CliProcess, 'stdin' | 'signal'>): NextLine {
  const lines = decodeLines(stdin, { name: 'stdin' });
  const interrupted = new Promise<undefined>((resolve) => {
    if (signal.aborted) resolve(undefined);
    onAbort(signal, () => resolve(undefined));
  });
  const read = () => lines.next().then((next) => (next.done ? undefined : next.value));
  let last: Promise<string | undefined> = Promise.resolve(undefined);
  return () => {
    last = last.then(() => Promise.race([interrupted, read()]));
    // The password is requested early, and awaited only if the command logs in.
    last.catch(() => {});
    return last;
  };
}
