import { type CliError, ConfigError, NotPermitted, Unavailable } from '../../errors.ts';
import type { PassThroughResult, Sink } from '../../format/result.ts';

/**
 * Enables failover between node tools. A tool that finds the application stopped has done nothing, so `start` hides its
 * output and rejects with Unavailable (`reached: false`, the tool's message as hint). An unreachable broker is treated
 * the same only with `repeatable`, because it may have died during the command. Other output passes through once it
 * goes beyond the banner.
 */
export function throwIfNodeDown(passed: PassThroughResult, node: string, repeatable: boolean): PassThroughResult {
  return {
    ...passed,
    start: async (sink) => {
      const buffered = new BufferedToolOutput(sink, repeatable);
      try {
        const code = await passed.start((stream, chunk) => buffered.take(stream, chunk));
        const down = code === 0 ? undefined : buffered.downReason;
        if (down !== undefined)
          throw new Unavailable(`${node} ${down}`, { node, reached: false, hint: buffered.stderr });
        await buffered.release();
        return code;
      } catch (error) {
        // When output goes to a file, a non-zero exit code arrives as an exception.
        const { downReason: down } = buffered;
        if (down !== undefined)
          throw new Unavailable(`${node} ${down}`, { node, reached: false, hint: buffered.stderr, cause: error });
        await buffered.release();
        throw error;
      }
    },
  };
}

/** True if the machine was not reached, or refused the login, the host key or sudo. */
export const neverStarted = (error: unknown): error is CliError =>
  error instanceof Unavailable ? !error.reached : error instanceof NotPermitted || error instanceof ConfigError;

class BufferedToolOutput {
  readonly #sink: Sink;
  readonly #repeatable: boolean;
  #chunks: (readonly ['stdout' | 'stderr', Uint8Array])[] = [];
  #passing = false;

  constructor(sink: Sink, repeatable: boolean) {
    this.#sink = sink;
    this.#repeatable = repeatable;
  }

  get stderr(): string {
    return this.#text('stderr').trim();
  }

  /** Matches the messages that all tool versions use: exit 64 comes before any action, 69 at any time. */
  get downReason(): string | undefined {
    const stderr = this.#passing ? '' : this.stderr;
    if (/requires the 'rabbit' app to be running/.test(stderr)) return 'has its application stopped';
    const unreached = this.#repeatable && /unable to perform an operation on node/.test(stderr);
    return unreached ? 'does not answer the node tool' : undefined;
  }

  async take(stream: 'stdout' | 'stderr', chunk: Uint8Array): Promise<void> {
    if (this.#passing) return this.#sink(stream, chunk);
    this.#chunks.push([stream, chunk]);
    const isBanner = /^(.*\.\.\.\n)*[^\n]{0,1000}$/.test(this.#text('stdout'));
    if (!isBanner || this.#text('stderr').length > 100_000) await this.release();
  }

  async release(): Promise<void> {
    this.#passing = true;
    const buffered = this.#chunks;
    this.#chunks = [];
    // Submit all chunks at once and in order, so that new output cannot overtake them.
    await Promise.all(buffered.map(([stream, chunk]) => this.#sink(stream, chunk)));
  }

  #text(wanted: 'stdout' | 'stderr'): string {
    return Buffer.concat(this.#chunks.flatMap(([stream, chunk]) => (stream === wanted ? [chunk] : []))).toString();
  }
}
