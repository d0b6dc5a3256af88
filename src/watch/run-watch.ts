import { systemClock } from '../async/clock.ts';
import { onAbort } from '../async/on-abort.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { Interrupted } from '../errors.ts';
import type { StreamColours } from '../format/colours.ts';
import type { Result, Sink } from '../format/result.ts';
import { type Canvas, LiveView } from './live-view.ts';
import { recordLine, type WatchRecord } from './record.ts';
import { Recording } from './recording.ts';
import { checkReportPath, ReportWriter } from './report-writer.ts';
import { Sampler } from './sampler.ts';

/** The part of the command context that `watch` uses. */
export interface WatchContext {
  readonly cluster: Cluster;
  readonly flags: WatchFlags;
  readonly outputFormat: 'text' | 'json' | 'erlang';
  readonly colour: StreamColours;
  readonly signal: AbortSignal;
  fullScreen(events: CanvasEvents): Promise<FullScreenCanvas | undefined>;
  note(line: string): void;
}

export interface WatchFlags {
  /** Sampling interval in ms. */
  readonly interval: number;
  readonly for: number | undefined;
  readonly record: string | undefined;
  readonly replay: string | undefined;
  readonly speed: number | undefined;
  readonly report: string | undefined;
}

/** The terminal in full-screen mode. */
interface FullScreenCanvas extends Canvas {
  /** True if keyboard input is available. */
  readonly keyboard: boolean;
  close(): void;
}

interface CanvasEvents {
  typed(text: string): void;
  resized(): void;
  gone(): void;
}

/** Watches until the time is up, the recording ends or the user quits. */
export function runWatch(context: WatchContext): Result {
  return { kind: 'passed', verbatim: true, writesFiles: true, start: (sink) => new Watch(context).run(sink) };
}

class Watch {
  readonly #context: WatchContext;
  readonly #stop = new AbortController();
  readonly #signal: AbortSignal;
  readonly #sampler: Sampler;
  #view: LiveView | undefined;
  #terminalLost = false;

  constructor(context: WatchContext) {
    const { cluster, flags, signal } = context;
    this.#context = context;
    this.#signal = AbortSignal.any([signal, this.#stop.signal]);
    const until = flags.for === undefined ? undefined : systemClock.now() + flags.for;
    this.#sampler = new Sampler(cluster, { interval: flags.interval, clock: systemClock, signal: this.#signal, until });
  }

  /** Resolves to the exit code. Throws Interrupted after Ctrl-C; what was recorded until then is kept, and reported. */
  async run(sink: Sink): Promise<number> {
    const { flags, signal, note } = this.#context;
    const recording = flags.record === undefined ? undefined : await Recording.open(flags.record);
    let report: ReportWriter | undefined;
    try {
      report = flags.report === undefined ? undefined : new ReportWriter(await checkReportPath(flags.report, flags));
      await this.#show(sink, async (record) => {
        await recording?.add(record);
        report?.add(record);
      });
    } finally {
      await recording?.close();
      if (await report?.write()) note(`Report written to ${flags.report}`);
    }
    if (signal.aborted || this.#stop.signal.reason === 'interrupt') throw new Interrupted('interrupted');
    return 0;
  }

  async #show(sink: Sink, store: (record: WatchRecord) => Promise<void>): Promise<void> {
    const records = this.#records();
    // Fetch the first record before entering full-screen mode, so that login errors and password prompts appear on the
    // normal screen.
    const next = () => untilAborted(records.next(), this.#signal);
    const first = await next();
    if (first.done) return;
    const canvas = await this.#canvas();
    const view = canvas && this.#open(canvas);
    // Redraw every second, so that stale data is marked even if no record arrives.
    const stopClock = view === undefined ? undefined : systemClock.every(1000, () => view.draw());
    try {
      for (let current: NextRecord = first; !current.done; current = await next()) {
        await store(current.value);
        view?.show(current.value);
        if (view === undefined && !this.#onlyReport) await sink('stdout', Buffer.from(recordLine(current.value)));
      }
      // Keep the view open after the recording ends.
      if (view !== undefined && canvas?.keyboard && !this.#terminalLost && this.#context.flags.replay !== undefined) {
        view.end();
        await untilAborted(new Promise<never>(() => {}), this.#signal);
      }
      await view?.drawn();
    } finally {
      stopClock?.();
      view?.close();
      canvas?.close();
      // An abandoned request may still be in flight.
      records.return().catch(() => {});
    }
  }

  async *#records(): AsyncGenerator<WatchRecord, void> {
    const { replay: file, speed } = this.#context.flags;
    if (file === undefined) return yield* this.#sampler.records();
    const { replay } = await import('./replay.ts');
    const options = { clock: systemClock, signal: this.#signal };
    yield* replay({ file, speed: this.#onlyReport ? 0 : (speed ?? 1), ...options });
  }

  /** True when converting a recording to a report without --speed; nothing is displayed then. */
  get #onlyReport(): boolean {
    const { replay: file, report, speed } = this.#context.flags;
    return file !== undefined && report !== undefined && speed === undefined;
  }

  async #canvas(): Promise<FullScreenCanvas | undefined> {
    const { outputFormat, flags, fullScreen } = this.#context;
    if (outputFormat !== 'text' || this.#onlyReport) return undefined;
    const view = () => this.#view;
    return fullScreen({
      typed: (text) => view()?.typed(text),
      resized: () => view()?.resized(),
      // In another session (setsid), closing the terminal sends no signal. Continue only if there are files to write.
      gone: () => {
        this.#terminalLost = true;
        if (flags.record === undefined && flags.report === undefined) this.#stop.abort('interrupt');
      },
    });
  }

  #open(canvas: Canvas): LiveView {
    const { colour, flags } = this.#context;
    const { replay: file, speed } = flags;
    this.#view = new LiveView(canvas, {
      clock: systemClock,
      colour: colour.stdout,
      replay: file === undefined ? undefined : { file, speed: speed ?? 1 },
      api: file === undefined ? () => this.#sampler.api : undefined,
      sort: (by) => {
        this.#sampler.sort = by;
      },
      quit: (how) => this.#stop.abort(how),
    });
    return this.#view;
  }
}

type NextRecord = IteratorResult<WatchRecord, void>;

/** Resolves to the next record, or to `done` on abort. Removes its listener, because the signal may live for days. */
function untilAborted(pending: Promise<NextRecord>, signal: AbortSignal): Promise<NextRecord> {
  return new Promise((resolve, reject) => {
    const end = () => resolve({ done: true, value: undefined });
    if (signal.aborted) end();
    onAbort(signal, end);
    pending.then(resolve, reject).finally(() => signal.removeEventListener('abort', end));
  });
}
