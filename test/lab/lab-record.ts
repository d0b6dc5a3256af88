import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { labPlaces, labsDirectory } from './places.ts';

export interface HostRecord {
  /** `mq1`. */
  readonly name: string;
  /** `rabbit@mq1`. */
  readonly node: string;
  readonly address: string;
  readonly cookie: string;
}

/** The record of a lab on disk. It is written before anything starts, so that any process can clean up. */
export interface LabRecord {
  /** Distinguishes two labs with the same name. */
  readonly id: string;
  readonly prefix: string;
  readonly suite: string;
  readonly version: string;
  readonly base: string;
  readonly subnet: string;
  readonly tls: boolean;
  /** The administrator that exists in addition to guest. */
  readonly username: string;
  readonly password: string;
  readonly hosts: readonly HostRecord[];
  /** The lab ends with this process. Labs started by hand have no owner. */
  readonly owner?: ProcessIdentity;
}

/** Includes the start time, because pids are reused. */
export interface ProcessIdentity {
  readonly pid: number;
  readonly started: string;
}

export function writeRecord(record: LabRecord): void {
  const { directory, record: file } = labPlaces(record.prefix);
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  writeFileSync(file, `${JSON.stringify(record, null, 2)}\n`, { mode: 0o600 });
}

export function readRecord(prefix: string): LabRecord | undefined {
  try {
    return JSON.parse(readFileSync(labPlaces(prefix).record, 'utf8')) as LabRecord;
  } catch {
    return undefined;
  }
}

/** The records of all labs, running or left behind. */
export function allRecords(): LabRecord[] {
  try {
    return readdirSync(labsDirectory).flatMap((prefix) => readRecord(prefix) ?? []);
  } catch {
    return [];
  }
}

export function thisProcess(): ProcessIdentity {
  return { pid: process.pid, started: startOf(process.pid) ?? '' };
}

/** A lab is left behind if its owner process has died. */
export function isLeftBehind({ owner }: LabRecord): boolean {
  return owner !== undefined && !isRunning(owner);
}

export function isRunning({ pid, started }: ProcessIdentity): boolean {
  return startOf(pid) === started;
}

/** Reads the start time, field 22 of /proc/PID/stat. Field 2, in parentheses, may contain any character. */
function startOf(pid: number): string | undefined {
  try {
    const text = readFileSync(`/proc/${pid}/stat`, 'utf8');
    return text.slice(text.lastIndexOf(')') + 2).split(' ')[19];
  } catch {
    return undefined;
  }
}
