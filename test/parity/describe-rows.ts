import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { compareVersions, seriesOf } from '../../src/versions/capabilities.ts';
import { Operator } from '../hosts/operator.ts';
import { outputOf } from '../hosts/states.ts';
import type { Lab } from '../lab/lab.ts';
import { reportToStderr } from '../lab/report.ts';
import { runsTier } from '../runner/tiers.ts';
import { Bench, type Outcome } from './bench.ts';
import { checkOutcome, checkThroughLink, type Shown } from './check-outcome.ts';
import {
  answersAlike,
  keysOf,
  type RecordedRow,
  record,
  recorded,
  recordedAnswer,
  recordedRow,
  recordedSide,
  recordedVersions,
  recordings,
} from './recorded.ts';
import type { Row } from './row.ts';
import { nameOf } from './row-name.ts';
import { rowsOfTier } from './rows-of-tier.ts';
import { type OpenLab, paritySuites, type Suite } from './suites.ts';

declare module 'vitest' {
  export interface TaskMeta {
    /** The outcome of a row, which the reporter counts. */
    parity?: RecordedRow['outcome'] | 'failed';
    /** The index of the documented difference that the row showed. */
    difference?: number;
  }
}

/** Starts a new VM of the tool for each row. */
const startsEach = process.env.RABBITCTL_PARITY_ALONE === '1';
/** Runs only the rows whose names match, to repeat a failure. The recordings of other rows are kept. */
const only = process.env.RABBITCTL_PARITY_ROWS;
/** Writes the answers of the node tools to `recorded/`. */
const isRecording = process.env.RABBITCTL_PARITY_RECORD === '1';
/** How long a suite waits for its lab, in ms. */
const labTimeout = 3_600_000;

/** How rabbitctl is called. Without a login, guest is deleted too, so the node tool gives most answers. */
type Way = 'rabbitctl' | 'links' | 'links-without-login';
const ways = (process.env.RABBITCTL_PARITY_WAYS?.split(',') ??
  (runsTier('all') ? ['rabbitctl', 'links', 'links-without-login'] : ['rabbitctl'])) as readonly Way[];

export interface RowsOptions {
  /** The rows may share a VM: a running tool sees every change that they make. */
  readonly batched?: true;
  /** Versions other than 4.0.5 run only in the sweep. */
  readonly slow?: true;
  /** Prepares the hosts of one suite and returns a cleanup function. */
  readonly prepare?: (lab: Lab, hosts: { readonly isOwn: boolean }) => Promise<() => Promise<void>>;
}

/** `reads` change nothing and run first, several at a time. `writes` then run in order, one at a time. */
export interface RowGroups {
  readonly reads?: readonly Row[];
  readonly writes?: readonly Row[];
}

/**
 * Defines one test per row and suite; `rowsOfTier` selects the rows. The suites run concurrently, and each test waits
 * only for its own row.
 */
export function describeRows(title: string, groups: RowGroups, options: RowsOptions = {}): void {
  for (const way of ways) {
    if (way === 'rabbitctl') describeWay(title, groups, options, way);
    else describe(`through the ${way}`, () => describeWay(title, groups, options, way));
  }
}

function describeWay(title: string, groups: RowGroups, options: RowsOptions, way: Way): void {
  const suites = paritySuites(way === 'rabbitctl' && runsTier(options.slow ? 'all' : 'ci'));
  const names = suites.map(({ name }) => name);
  // A suite may have none of these rows.
  const runs = suites
    .map((suite, index) => new SuiteRun(title, suite, names.slice(0, index), groups, { ...options, way }))
    .filter(({ rows }) => rows.length > 0);
  beforeAll(() => {
    for (const run of runs) run.start();
  });
  afterAll(() => Promise.all(runs.map((run) => run.end())));
  for (const run of runs) {
    const { name, version, reason } = run.suite;
    const heading = version ? `${title} (${name}, ${version})` : `${title} (${name}): skipped, this machine ${reason}`;
    describe.skipIf(!version)(heading, () => {
      // Other files may hold the lab for longer than a row may take. Each row reports a failure to open it.
      beforeAll(() => Promise.allSettled([run.skipReason]), labTimeout);
      for (const row of run.rows)
        test(nameOf(row), async ({ task, skip }) => {
          const skipReason = await run.skipReason;
          if (skipReason) skip(`this machine ${skipReason}`);
          if (way !== 'rabbitctl') return run.checkThroughLink(row);
          task.meta.parity = 'failed';
          const { outcome, difference } = await run.check(row);
          task.meta.parity = outcome;
          if (difference !== undefined) task.meta.difference = difference;
        });
    });
  }
}

/** Runs the rows of one suite. */
class SuiteRun {
  readonly #title: string;
  readonly suite: Suite;
  readonly rows: readonly Row[];
  /** The number of hosts that the rows need. */
  readonly #hosts: number;
  readonly #reads: readonly Row[];
  readonly #writes: readonly Row[];
  readonly #options: RowsOptions & { readonly way: Way };
  readonly #opened = promiseWithResolvers<OpenLab | undefined>();
  readonly #outcomes = new Map<Row, Promise<Outcome>>();
  readonly #keys: ReadonlyMap<Row, string>;
  readonly #known: Readonly<Record<string, RecordedRow>>;
  readonly #passed: Record<string, RecordedRow> = {};
  #finished: Promise<void> = Promise.resolve();

  /** `earlier` names the suites before this one in the run. Rows with the same recorded result there can be skipped. */
  constructor(
    title: string,
    suite: Suite,
    earlier: readonly string[],
    groups: RowGroups,
    options: RowsOptions & { readonly way: Way },
  ) {
    const { reads = [], writes = [] } = groups;
    this.#title = title;
    this.suite = suite;
    this.#options = options;
    // Some rows need guest, or count the logins, including that of guest.
    const fits = (row: Row) =>
      options.way !== 'links-without-login' || !/guest|track_auth_attempt/.test(JSON.stringify(row));
    const isAsked = (row: Row) => fits(row) && applies(row, suite.version) && new RegExp(only ?? '').test(nameOf(row));
    const [allReads, allWrites] = [reads.filter(isAsked), writes.filter(isAsked)];
    this.#keys = keysOf(title, [...allReads, ...allWrites]);
    const alike = answersAlike(suite.name, earlier);
    const known = recorded(suite.name).rows;
    this.#known = known;
    const facts = {
      suite: suite.name,
      differs: (row: Row) => !alike(this.#keys.get(row) ?? '') && hostsFor(row) <= suite.shared,
      fallsBack: (row: Row) => known[this.#keys.get(row) ?? '']?.outcome === "the node's own tool",
      isDocumented: (row: Row) => known[this.#keys.get(row) ?? '']?.outcome === 'documented difference',
    };
    this.#reads = rowsOfTier(allReads, { ...facts, areReads: true });
    this.#writes = rowsOfTier(allWrites, { ...facts, areReads: false });
    this.rows = [...this.#reads, ...this.#writes];
    this.#hosts = Math.max(1, ...this.rows.map(hostsFor));
  }

  /** Resolves to the reason why the rows must be skipped, if there is one. */
  get skipReason(): Promise<string | undefined> {
    const { name, version } = this.suite;
    return this.#opened.promise.then((opened) => {
      if (opened === undefined) return `finds no ${name} on Debian's mirror`;
      const { version: has, hosts } = opened.lab;
      // Debian's testing moves from patch to patch.
      if (seriesOf(has) !== seriesOf(version ?? ''))
        return `gets RabbitMQ ${has} from ${name}, but the recordings are of ${version}`;
      return hosts.length < this.#hosts ? `has fewer than ${this.#hosts} hosts of ${name}` : undefined;
    });
  }

  /** Runs all rows as early as possible, and releases the hosts after the last one. */
  start(): void {
    if (this.suite.version === undefined) return;
    this.#finished = this.#openAndRun();
    this.#finished.catch(this.#opened.reject);
  }

  async #openAndRun(): Promise<void> {
    const opened = await this.suite.open(this.#hosts);
    this.#opened.resolve(opened);
    if (opened === undefined) return;
    try {
      if ((await this.skipReason) === undefined) await this.#run(opened);
    } finally {
      await opened.end();
    }
  }

  async #run({ lab, isOwn }: OpenLab): Promise<void> {
    const { way } = this.#options;
    const anonymous = way === 'links-without-login';
    const links = way === 'rabbitctl' ? undefined : new Operator(lab, { hosts: lab.hosts, anonymous });
    const bench = new Bench(lab, {
      links,
      batched: this.#options.batched === true && !startsEach,
      matchesRecording: (row, tool) => this.#known[this.#keys.get(row) ?? '']?.tool === recordedAnswer(lab, tool),
    });
    const prepared = (this.#options.prepare?.(lab, { isOwn }) ?? Promise.resolve(async () => {})).then(async (end) => {
      if (links) outputOf('install-links', await links.run('install-links', links.home));
      if (anonymous) await Promise.all(lab.hosts.map((host) => host.ctl('delete_user', 'guest')));
      return end;
    });
    this.#queue(this.#reads, prepared, 3, (row) => bench.read(row));
    const readsDone = Promise.allSettled([prepared, ...this.#outcomes.values()]).then(() => prepared);
    this.#queue(this.#writes, readsDone, 1, (row) => bench.write(row));
    await Promise.allSettled(this.#outcomes.values());
    const { anew } = bench;
    if (anew > 0) reportToStderr(`  ${this.#title} (${lab.suite}): the tool was started anew for ${anew} rows`);
    await bench.end();
    const end = await prepared;
    await end();
    links?.leave();
    if (anonymous) await lab.reset();
  }

  async checkThroughLink(row: Row): Promise<void> {
    const outcome = await (this.#outcomes.get(row) ?? Promise.reject(new Error('this row was not run')));
    const opened = await this.#opened.promise;
    checkThroughLink(row, opened?.lab.version ?? '', outcome, this.#options.way === 'links');
    // Without a login the lab has other users than in the recording, and the node tool gives most answers.
    const own = this.#options.way === 'links' ? this.#known[this.#keys.get(row) ?? '']?.ours : undefined;
    if (own !== undefined && opened !== undefined && outcome.ours.printed !== outcome.tool.printed)
      expect(recordedSide(row, opened.lab, outcome.ours)).toBeOneOf(this.#reviewed(row, opened.lab));
  }

  async check(row: Row): Promise<Shown> {
    const opened = await this.#opened.promise;
    if (opened === undefined) throw new Error('no hosts');
    const outcome = await (this.#outcomes.get(row) ?? Promise.reject(new Error('this row was not run')));
    const shown = checkOutcome(row, opened.lab.version, outcome);
    const key = this.#keys.get(row) ?? '';
    const now = recordedRow(row, opened.lab, outcome, shown);
    if (!isRecording && now.ours !== undefined) {
      const advice = `this row differs from the tool on purpose. If this is right, set RABBITCTL_PARITY_RECORD=1:\n${outcome.ours.printed}`;
      expect(now.ours, advice).toBeOneOf(this.#reviewed(row, opened.lab));
    }
    this.#passed[key] = now;
    return shown;
  }

  /** Our recorded output. A patch without a recording may have a backport, so that of any version will do there. */
  #reviewed(row: Row, { version }: Lab): (string | undefined)[] {
    const sources = recordedVersions().includes(version) ? [this.#known] : recordings().map(({ rows }) => rows);
    return sources.map((rows) => rows[this.#keys.get(row) ?? '']?.ours);
  }

  async end(): Promise<void> {
    if (this.suite.version === undefined) return;
    await this.#finished;
    const opened = await this.#opened.promise;
    if (isRecording && this.#options.way === 'rabbitctl' && opened !== undefined)
      record(opened.lab.suite, opened.lab.version, this.#title, runsTier('all') && only === undefined, this.#passed);
  }

  /** Runs `wide` rows at a time: each row waits for the one `wide` places before it. */
  #queue(rows: readonly Row[], first: Promise<unknown>, wide: number, run: (row: Row) => Promise<Outcome>): void {
    const lanes: Promise<unknown>[] = Array.from({ length: wide }, () => first);
    rows.forEach((row, index) => {
      const before = lanes[index % wide] ?? first;
      // A failed row does not stop the next one, but a failed preparation does.
      const outcome = before.catch(() => first).then(() => run(row));
      outcome.catch(() => {});
      this.#outcomes.set(row, outcome);
      lanes[index % wide] = outcome;
    });
  }
}

function promiseWithResolvers<T>() {
  let resolve: (value: T) => void = () => {};
  let reject: (error: unknown) => void = () => {};
  const promise = new Promise<T>((done, failed) => {
    resolve = done;
    reject = failed;
  });
  promise.catch(() => {});
  return { promise, resolve, reject };
}

/** Searches the whole row, because its steps may use other hosts. */
const hostsFor = (row: Row): number => (/HOST[23]|"host":[23]/.test(JSON.stringify(row)) ? 3 : 1);

function applies({ since, until }: Row, version: string | undefined): boolean {
  if (version === undefined) return true;
  return (
    (since === undefined || compareVersions(version, since) >= 0) &&
    (until === undefined || compareVersions(version, until) < 0)
  );
}
