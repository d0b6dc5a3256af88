import { createReadStream } from 'node:fs';
import type { Clock } from '../async/clock.ts';
import { DataError } from '../errors.ts';
import { fileError } from '../system/file-error.ts';
import { isJson } from '../text/hide-secrets.ts';
import { decodeLines } from '../text/text-lines.ts';
import type { WatchRecord } from './record.ts';
import { findInvalidField } from './record-schema.ts';

/**
 * Yields the records of a file in order. Ignores a truncated last line after a record, as left by a killed recorder.
 * Throws DataError with the line number for an invalid record.
 */
export async function* readRecording(path: string): AsyncGenerator<WatchRecord, void> {
  let pending: { readonly text: string; readonly number: number } | undefined;
  let number = 0;
  let isOnlyLine = true;
  try {
    for await (const text of decodeLines(createReadStream(path), { name: path, mayBeTorn: true })) {
      number++;
      if (text.trim() === '') continue;
      if (pending !== undefined) yield parseRecord(path, pending);
      isOnlyLine = pending === undefined;
      pending = { text, number };
    }
  } catch (error) {
    if (error instanceof DataError) throw error;
    throw fileError(error, path, 'read');
  }
  if (pending === undefined) throw new DataError(`--replay: ${path} is empty`);
  if (isOnlyLine || isJson(pending.text)) yield parseRecord(path, pending);
}

function parseRecord(path: string, { text, number }: { readonly text: string; readonly number: number }): WatchRecord {
  const record = isJson(text) ? (JSON.parse(text) as { readonly version?: unknown } | null) : undefined;
  const invalidField = record?.version === 1 ? findInvalidField(record) : 'version';
  if (invalidField === undefined) return record as WatchRecord;
  const isNewer = typeof record?.version === 'number' && record.version > 1;
  throw new DataError(`--replay: line ${number} of ${path} is not a valid rabbitctl watch record`, {
    hint: isNewer
      ? `It has format version ${record.version}: a newer rabbitctl wrote it.`
      : record === undefined
        ? 'The line is not JSON. Name a file that watch --record FILE wrote.'
        : `The field ${invalidField} does not match the format of watch --record FILE.`,
  });
}

export interface ReplayOptions {
  readonly file: string;
  /** Speed factor; 0 means no waiting. */
  readonly speed: number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** Maximum wait between two records in ms. Skips gaps in the recording. */
const maxGapMs = 10_000;

/** Plays a recording with its original timing until the signal aborts. Throws DataError for an invalid recording. */
export async function* replay({ file, speed, clock, signal }: ReplayOptions): AsyncGenerator<WatchRecord, void> {
  let previousTime: number | undefined;
  for await (const record of readRecording(file)) {
    const time = Date.parse(record.time);
    const gap = previousTime === undefined || speed === 0 ? 0 : (time - previousTime) / speed;
    if (gap > 0) await clock.sleep(Math.min(gap, maxGapMs), signal).catch(() => {});
    if (signal.aborted) return;
    previousTime = time;
    yield record;
  }
}
