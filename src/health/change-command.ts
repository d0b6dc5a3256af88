import { clockTime } from '../format/time-text.js';
import { visibleLines } from '../format/visible.js';
import { localHost } from '../ssh/local.js';
import { recordLine } from '../watch/record.js';
import type { HealthState } from './state.js';

interface ChangeCommandOptions {
  readonly signal: AbortSignal;
  /** Time limit of one call in ms. */
  readonly deadline?: number;
  note(line: string): void;
}

interface Call {
  readonly state: HealthState;
  readonly attempt: number;
}

const maxAttempts = 3;
const maxWaiting = 10;
/** Limits the summary in the environment, and the output that is kept of one call. */
const maxText = 4000;

/** Runs the command of --on-change: one call at a time, in the order of the changes, without delaying the checks. */
export class ChangeCommand {
  readonly #waiting: Call[] = [];
  #failed: Call | undefined;
  #working: Promise<void> | undefined;

  constructor(
    private readonly command: string,
    private readonly options: ChangeCommandOptions,
  ) {}

  /** Takes every check. One without a change repeats the last call if that has failed. */
  notify(state: HealthState): void {
    const call = state.record.health.changed ? { state, attempt: 1 } : this.#failed;
    this.#failed = undefined;
    if (call === undefined) return;
    this.#waiting.push(call);
    const dropped = this.#waiting.length > maxWaiting ? this.#waiting.shift() : undefined;
    if (dropped !== undefined) this.options.note(`--on-change is too slow: skipped ${describe(dropped)}`);
    this.#working ??= this.#work();
  }

  /** Resolves when no call runs or waits. */
  async finished(): Promise<void> {
    await this.#working;
  }

  async #work(): Promise<void> {
    const { signal, note } = this.options;
    for (let call = this.#waiting.shift(); call !== undefined; call = this.#waiting.shift()) {
      const failure = await this.#run(call.state);
      if (signal.aborted) break;
      if (failure === undefined) continue;
      note(`--on-change failed for ${describe(call)} (attempt ${call.attempt} of ${maxAttempts}): ${failure}`);
      // An old alert must not arrive after a newer one.
      if (call.attempt < maxAttempts && this.#waiting.length === 0)
        this.#failed = { ...call, attempt: call.attempt + 1 };
    }
    this.#working = undefined;
  }

  /** Resolves to the reason if the call fails. */
  async #run({ record, previousLevel, summary }: HealthState): Promise<string | undefined> {
    const { signal, note, deadline = 60_000 } = this.options;
    let output = Buffer.alloc(0);
    try {
      const { code } = await localHost().run(['sh', '-c', this.command], {
        ...{ signal, deadline, input: recordLine(record) },
        env: {
          RABBITCTL_HEALTH_CLUSTER: record.cluster,
          RABBITCTL_HEALTH_LEVEL: record.health.level,
          RABBITCTL_HEALTH_PREVIOUS: previousLevel ?? '',
          RABBITCTL_HEALTH_SUMMARY: summary.slice(0, maxText),
        },
        onOutput: (_, chunk) => {
          output = Buffer.concat([output, chunk]).subarray(-maxText);
        },
      });
      return code === 0 ? undefined : `exit code ${code}`;
    } catch (error) {
      return error instanceof Error ? error.message : String(error);
    } finally {
      const text = output.toString().trimEnd();
      if (text !== '') note(visibleLines(text));
    }
  }
}

const describe = ({ state: { record } }: Call): string =>
  `the change to ${record.health.level} at ${clockTime(record.time)}`;
