import { type Readable, Transform, type TransformCallback } from 'node:stream';
import { Unavailable } from '../errors.ts';
import { hideSecrets } from '../text/hide-secrets.ts';
import { MarkedOutput, markedArgv, newMark, type ProcessIds } from './marks.ts';
import { isWindowsRefusal, windowsBrokerHint } from './windows.ts';

/** stdout and stderr of one command, without what a login shell, its files, PAM or a container engine print around them. */
export class CommandOutputFilter {
  readonly stdout: MarkedStream;
  readonly stderr: MarkedStream;
  readonly #mark = newMark();

  /** `debug` receives the discarded text. */
  constructor(hostName: string, debug?: (line: string) => void) {
    const report = (stream: string) => (when: string, text: string) =>
      debug?.(`${hostName}: discarded ${stream} from ${when}: ${JSON.stringify(hideSecrets(text))}`);
    this.stdout = new MarkedStream(this.#mark, report('stdout'));
    this.stderr = new MarkedStream(this.#mark, report('stderr'));
  }

  /** Wraps `argv` so that its output carries this instance's mark. */
  argvFor(argv: readonly string[]): string[] {
    return markedArgv(argv, this.#mark);
  }

  /** Reads from the remote streams. */
  readFrom(stdout: Readable, stderr: Readable): void {
    for (const [from, to] of [[stdout, this.stdout] as const, [stderr, this.stderr] as const]) {
      from.pipe(to);
      from.once('error', (error) => to.destroy(error));
    }
  }

  onBegun(listener: () => void): void {
    this.stderr.once('begun', listener);
  }

  /** Returns the command's pids, or undefined if they do not arrive within two seconds. */
  waitForIds(): Promise<ProcessIds | undefined> {
    const { stderr } = this;
    if (stderr.ids !== undefined || stderr.readableEnded) return Promise.resolve(stderr.ids);
    return new Promise((resolve) => {
      const timer = setTimeout(() => resolve(undefined), 2000);
      const report = () => {
        clearTimeout(timer);
        resolve(stderr.ids);
      };
      stderr.once('begun', report);
      stderr.once('end', report);
    });
  }

  /**
   * Call this after the remote process has exited.
   * @throws Unavailable if the command never started: the exit code then belongs to another program.
   */
  assertStarted(hostName: string, advice: string): void {
    if (this.stderr.ids !== undefined) return;
    const hint =
      `${this.noiseBefore.trim()}\n${isWindowsRefusal(this.noiseBefore) ? windowsBrokerHint : advice}`.trim();
    throw new Unavailable(`the command was not started on ${hostName}`, { reached: false, hint });
  }

  /** Foreign output from before the command started. */
  get noiseBefore(): string {
    return `${this.stdout.noiseBefore}${this.stderr.noiseBefore}`;
  }
}

/** A MarkedOutput as a stream; emits `begun`. */
class MarkedStream extends Transform {
  readonly #output: MarkedOutput;
  readonly #leftOut: (when: string, text: string) => void;

  constructor(mark: string, onDiscard: (when: string, text: string) => void) {
    super();
    this.#output = new MarkedOutput(mark);
    this.#leftOut = onDiscard;
  }

  get ids(): ProcessIds | undefined {
    return this.#output.ids;
  }

  get noiseBefore(): string {
    return this.#output.noise.before;
  }

  override _transform(chunk: Buffer, _encoding: BufferEncoding, done: TransformCallback): void {
    const hadBegun = this.ids !== undefined;
    const commandBytes = this.#output.take(chunk);
    if (!hadBegun && this.ids !== undefined) {
      this.#tell('before the command started', this.noiseBefore);
      this.emit('begun');
    }
    done(null, commandBytes);
  }

  override _flush(done: TransformCallback): void {
    const rest = this.#output.rest();
    this.#tell('after the command ended', this.#output.noise.after);
    done(null, rest);
  }

  #tell(when: string, text: string): void {
    if (text !== '') this.#leftOut(when, text);
  }
}
