import { open, stat, writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { levels } from '../checks/finding.ts';
import { ConfigError, Defect, UsageError } from '../errors.ts';
import { fileError } from '../system/file-error.ts';
import { isWindows } from '../system/platform.ts';
import { objectKey } from '../text/object-key.ts';
import { percentUsed } from './format-numbers.ts';
import { gapTexts } from './gaps.ts';
import { type EventRecord, rateNames, type WatchRecord } from './record.ts';
import { reportPage } from './report-page.ts';

/** The data of a report. */
export interface WatchReportData {
  readonly first: WatchRecord;
  readonly last: WatchRecord;
  readonly records: number;
  /** Series by `health level`, `rate NAME`, `total NAME`, `memory NODE`, `disk NODE`, `fds NODE`, `http NODE`, `runs NODE`, `queue VHOST\0NAME`. */
  readonly slots: Slots;
  readonly nodes: readonly string[];
  readonly events: readonly EventRecord[];
  /** Each text about missing data, with the number of records that it applies to. */
  readonly gaps: ReadonlyMap<string, number>;
}

/** Number of queues to keep; the shorter ones are dropped. */
const maxQueues = 200;
const maxEvents = 1000;
const maxGaps = 100;

/** Collects records and writes the report page. */
export class ReportWriter {
  readonly #path: string;
  #watched: { first: WatchRecord; last: WatchRecord; slots: Slots } | undefined;
  #records = 0;
  readonly #nodes = new Set<string>();
  readonly #events: EventRecord[] = [];
  readonly #gaps = new Map<string, number>();

  constructor(path: string) {
    this.#path = path;
  }

  add(record: WatchRecord): void {
    const time = Date.parse(record.time);
    this.#watched ??= { first: record, last: record, slots: new Slots(time, record.interval * 1000) };
    const { slots } = this.#watched;
    this.#watched.last = record;
    this.#records++;
    this.#countGaps(record);
    this.#events.push(...record.events.slice(0, Math.max(0, maxEvents - this.#events.length)));
    if (record.health !== undefined) slots.add('health level', time, levels.indexOf(record.health.level));
    for (const name of rateNames) slots.add(`rate ${name}`, time, record.rates[name]);
    for (const [name, value] of Object.entries(record.totals)) slots.add(`total ${name}`, time, value);
    for (const node of record.nodes) {
      this.#nodes.add(node.name);
      slots.add(`memory ${node.name}`, time, percentUsed(node.memory));
      slots.add(`disk ${node.name}`, time, node.disk.free, 'smallest');
      slots.add(`fds ${node.name}`, time, percentUsed(node.file_descriptors));
      slots.add(`http ${node.name}`, time, node.http?.answers === true ? node.http.milliseconds : null);
      slots.add(`runs ${node.name}`, time, node.running === null ? null : node.running ? 1 : 0, 'smallest');
    }
    for (const queue of record.queues?.longest ?? []) slots.add(`queue ${objectKey(queue)}`, time, queue.messages);
    this.#forgetShort(slots);
  }

  /** False when there was nothing to report. Throws ConfigError when the file cannot be written. */
  async write(): Promise<boolean> {
    if (this.#watched === undefined) return false;
    const page = reportPage({
      ...this.#watched,
      records: this.#records,
      nodes: [...this.#nodes],
      events: this.#events,
      gaps: this.#gaps,
    });
    try {
      // Under Wine, Bun's writeFile needs an absolute path.
      await writeFile(isWindows ? resolve(this.#path) : this.#path, page);
    } catch (error) {
      throw new ConfigError(`--report: cannot write ${this.#path}: ${(error as Error).message}`, { cause: error });
    }
    return true;
  }

  #countGaps({ gaps = [], health }: WatchRecord): void {
    const checks = new Set(health?.not_checked.map(({ check }) => check));
    for (const text of [...gapTexts(gaps), ...(checks.size > 0 ? [`not checked: ${[...checks].join(', ')}`] : [])])
      if (this.#gaps.has(text) || this.#gaps.size < maxGaps) this.#gaps.set(text, (this.#gaps.get(text) ?? 0) + 1);
  }

  #forgetShort(slots: Slots): void {
    const queues = slots.names.filter((name) => name.startsWith('queue '));
    if (queues.length <= maxQueues * 2) return;
    const peaks = new Map(queues.map((name) => [name, slots.peak(name)]));
    const shortest = queues.toSorted((a, b) => (peaks.get(b) ?? 0) - (peaks.get(a) ?? 0)).slice(maxQueues);
    for (const name of shortest) slots.forget(name);
  }
}

/**
 * Checks up front that the --report path is writable, and returns it. The report overwrites its file, so the path must
 * not lead to a recording, even through links or `./`. Throws UsageError, FileError.
 */
export async function checkReportPath(
  path: string,
  { record, replay }: { readonly record: string | undefined; readonly replay: string | undefined },
): Promise<string> {
  for (const [name, recording] of Object.entries({ record, replay }))
    if (recording !== undefined && (await isSameFile(path, recording)))
      throw new UsageError(`--report would overwrite the --${name} file`);
  try {
    await (await open(path, 'a')).close();
    return path;
  } catch (error) {
    throw fileError(error, path, 'write');
  }
}

/** False if either path is missing or a device, because no data can be lost then. */
async function isSameFile(one: string, other: string): Promise<boolean> {
  const [a, b] = await Promise.all([one, other].map((path) => stat(path, { bigint: true }).catch(() => undefined)));
  return a?.isFile() === true && a.dev === b?.dev && a.ino === b.ino;
}

/** Maximum number of points that fit in a chart. */
const maxSlots = 600;

/** Which value of a slot counts as the worst and is kept. */
export type SlotAggregate = 'largest' | 'smallest';

interface Series {
  readonly keep: SlotAggregate;
  values: (number | null)[];
}

/** Time series in slots of equal length. When there are too many slots, adjacent pairs merge, so memory use stays bounded. */
export class Slots {
  readonly #series = new Map<string, Series>();
  #count = 0;

  readonly start: number;
  /** Slot length in ms. */
  public width: number;

  constructor(start: number, width: number) {
    this.start = start;
    this.width = width;
    // With NaN, the search for a slot would never end.
    if (!(Number.isFinite(start) && width > 0)) throw new Defect(`invalid slots: start ${start}, width ${width} ms`);
  }

  get count(): number {
    return this.#count;
  }

  get names(): readonly string[] {
    return [...this.#series.keys()];
  }

  /** `time`: ms since 1970, never before `start`. */
  add(name: string, time: number, value: number | null, keep: SlotAggregate = 'largest'): void {
    const at = this.#slotOf(time);
    const series = this.#series.getOrInsert(name, { keep, values: [] });
    series.values[at] = worse(series.values[at] ?? null, value, keep);
  }

  /** Returns one value per slot; null for a slot without samples. */
  series(name: string): readonly (number | null)[] {
    const values = this.#series.get(name)?.values ?? [];
    return Array.from({ length: this.#count }, (_, at) => values[at] ?? null);
  }

  peak(name: string): number {
    return this.series(name).reduce<number>((highest, value) => Math.max(highest, value ?? 0), 0);
  }

  forget(name: string): void {
    this.#series.delete(name);
  }

  #slotOf(time: number): number {
    if (!Number.isFinite(time)) throw new Defect(`no slot for the time ${time}`);
    for (;;) {
      const at = Math.max(0, Math.floor((time - this.start) / this.width));
      if (at < maxSlots) {
        this.#count = Math.max(this.#count, at + 1);
        return at;
      }
      this.#halve();
    }
  }

  #halve(): void {
    this.width *= 2;
    this.#count = Math.ceil(this.#count / 2);
    for (const series of this.#series.values()) {
      const { values, keep } = series;
      series.values = Array.from({ length: Math.ceil(values.length / 2) }, (_, at) =>
        worse(values[at * 2] ?? null, values[at * 2 + 1] ?? null, keep),
      );
    }
  }
}

function worse(one: number | null, other: number | null, keep: SlotAggregate): number | null {
  if (one === null || other === null) return one ?? other;
  return keep === 'largest' ? Math.max(one, other) : Math.min(one, other);
}
