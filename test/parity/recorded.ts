import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { fileURLToPath } from 'node:url';
import { compareVersions } from '../../src/versions/capabilities.ts';
import type { Lab } from '../lab/lab.ts';
import type { Outcome, Side } from './bench.ts';
import type { Shown } from './check-outcome.ts';
import { formatterOf } from './compare.ts';
import type { Row } from './row.ts';
import { nameOf } from './row-name.ts';

/** The last recorded result of a row on one suite. Failed rows are not recorded. */
export interface RecordedRow {
  /** The compared part of the tool's output, without values that vary between labs and runs. */
  readonly tool: string;
  /** The name in rabbitctl: `plugins list`. */
  readonly command: string;
  /** `text` if the row has no `--formatter`. */
  readonly formatter: string;
  readonly outcome: 'equal' | 'documented difference' | 'exit code' | "the node's own tool";
  /** Our output and effects in a documented difference, where the tool cannot vouch for them. A long text is cut. */
  readonly ours?: string;
}

export interface Recorded {
  /** The RabbitMQ version. */
  readonly version: string;
  /** Keyed by the title of the test file and the name of the row. */
  readonly rows: Readonly<Record<string, RecordedRow>>;
}

/**
 * The results of the last `RABBITCTL_PARITY_RECORD=1 npm run test:parity` on a suite. A release that was never
 * recorded, such as the suite `4.4.3`, gets those of the newest version before it.
 */
export function recorded(suite: string): Recorded {
  const isRelease = /^\d+\.\d+\.\d+$/.test(suite);
  const earlier = () => recordings().findLast(({ version }) => compareVersions(version, suite) <= 0);
  return readRecording(suite) ?? (isRelease ? earlier() : undefined) ?? { version: '', rows: {} };
}

/** Every recording, oldest version first. */
export const recordings = (): readonly Recorded[] =>
  readdirSync(new URL('recorded', import.meta.url))
    .flatMap((file) => readRecording(basename(file, '.json')) ?? [])
    .toSorted((one, other) => compareVersions(one.version, other.version));

export const recordedVersions = (): readonly string[] => {
  versions ??= recordings().map(({ version }) => version);
  return versions;
};

let versions: readonly string[] | undefined;

function readRecording(suite: string): Recorded | undefined {
  const file = fileOf(suite);
  return existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : undefined;
}

/**
 * Returns a function that tells whether one of `others` already covers a row. That is so if the recorded output and
 * outcome are the same there, or if both suites fall back to the node tool. A fallback passes arguments and output
 * through in the same way on every version.
 */
export function answersAlike(suite: string, others: readonly string[]): (key: string) => boolean {
  const there = recorded(suite).rows;
  const known = others.map((other) => recorded(other).rows);
  return (key) => {
    const row = there[key];
    if (row === undefined) return false;
    const seen = known.flatMap((rows) => rows[key] ?? []);
    return seen.some(
      ({ tool, outcome }) =>
        (isOwnTool(row.outcome) || outcome === row.outcome) && (isOwnTool(outcome) || tool === row.tool),
    );
  };
}

const isOwnTool = (outcome: RecordedRow['outcome']): boolean => outcome === "the node's own tool";

/** The key of each row. Rows with the same name are numbered in order. */
export function keysOf(title: string, rows: readonly Row[]): ReadonlyMap<Row, string> {
  const seen = new Map<string, number>();
  return new Map(
    rows.map((row) => {
      const name = `${title}: ${nameOf(row)}`;
      const times = (seen.get(name) ?? 0) + 1;
      seen.set(name, times);
      return [row, times === 1 ? name : `${name} (${times})`];
    }),
  );
}

/** Replaces the recordings of these rows. With `isWhole`, also removes all other rows with this title. */
export function record(
  suite: string,
  version: string,
  title: string,
  isWhole: boolean,
  rows: Readonly<Record<string, RecordedRow>>,
): void {
  const others = Object.entries(readRecording(suite)?.rows ?? {}).filter(
    ([key]) => !Object.hasOwn(rows, key) && !(isWhole && key.startsWith(`${title}: `)),
  );
  const sorted = [...others, ...Object.entries(rows)].toSorted(([one], [other]) => (one < other ? -1 : 1));
  mkdirSync(fileURLToPath(new URL('recorded', import.meta.url)), { recursive: true });
  writeFileSync(fileOf(suite), textOf({ version, rows: Object.fromEntries(sorted) }));
}

/** Writes one row per line, so that a diff shows the rows that changed. */
export function textOf({ version, rows }: Recorded): string {
  const lines = Object.entries(rows).map(([key, row]) => `  ${JSON.stringify(key)}: ${JSON.stringify(row)}`);
  return `{\n "version": ${JSON.stringify(version)},\n "rows": {\n${lines.join(',\n')}\n }\n}\n`;
}

export function recordedRow(row: Row, lab: Lab, { tool, ours }: Outcome, { outcome, isUnproven }: Shown): RecordedRow {
  return {
    tool: recordedAnswer(lab, tool),
    command: commandOf(row),
    formatter: formatterOf(row.argv) || 'text',
    outcome,
    ...(isUnproven && { ours: recordedSide(row, lab, ours) }),
  };
}

export function recordedSide({ recordsOnly }: Row, lab: Lab, { printed, effect }: Side): string {
  const kept = recordsOnly === undefined ? printed : (printed.match(recordsOnly) ?? []).join('\n');
  // The width of a table depends on the length of the hosts' names, and a password's hash on its salt.
  const text = normalised(lab, `${kept}\n${effect}`)
    .replace(/([ ─])\1+/g, '$1')
    .replace(/"password_hash": ".+"/g, '"password_hash": HASH')
    .trim();
  // Rows were sorted while they still had their random values.
  return text.length > 300 ? `${text.slice(0, 200)} … ${hashOf(text.split('\n').toSorted().join('\n'))}` : text;
}

/** Hashes the output without the parts that depend on the lab, its version or the run. */
export function recordedAnswer(lab: Lab, { printed }: { readonly printed: string }): string {
  return hashOf(normalised(lab, printed));
}

function normalised({ hosts, version }: Lab, printed: string): string {
  const named = hosts.reduce((text, { name }, index) => text.replaceAll(name, `HOST${index + 1}`), printed);
  return randomValues.reduce((text, [what, name]) => text.replaceAll(what, name), named.replaceAll(version, 'VERSION'));
}

const hashOf = (text: string): string => createHash('sha256').update(text).digest('base64url').slice(0, 12);

/** Random values chosen by the broker or the kernel. */
const randomValues: readonly (readonly [RegExp, string])[] = [
  [/(amq\.gen|cluster-id)-[\w-]{22}/g, '$1-NAME'],
  [/[.<]\d+\.\d+\.\d+>/g, '.PID>'],
  [/\b1\d{9}(\d{3})?\b/g, 'TIME'],
  [/\b(\d+\.){3}\d+\b/g, 'ADDRESS'],
  // Client ports: Linux assigns 32768 to 60999.
  [/\b[3-6]\d{4}\b/g, 'PORT'],
];

/** The row's command as rabbitctl names it: `plugins list`. Global options may precede it. */
export function commandOf({ topic, argv }: Row): string {
  const name = argv.find((word) => commands.has(word)) ?? '';
  return topic === undefined ? name : `${topic} ${name}`;
}

const commands = new Set(
  readdirSync(fileURLToPath(new URL('../../src/commands', import.meta.url)), { recursive: true, encoding: 'utf8' }).map(
    (file) => basename(file, '.ts'),
  ),
);

const fileOf = (suite: string): string => fileURLToPath(new URL(`recorded/${suite}.json`, import.meta.url));
