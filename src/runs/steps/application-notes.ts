import { existsSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { WatchedFlow } from '../../checks/applications/steady-flows.ts';
import type { Usage } from '../../checks/applications/usage.ts';
import { checkStored, NewerRecord, storedVersion } from '../../cluster/stored-runs/stored-version.ts';
import { DataError } from '../../errors.ts';
import { fileError } from '../../system/file-error.ts';
import { makePrivateDirectory } from '../../system/make-folder.ts';
import { writeAtomically } from '../../system/write-atomically.ts';
import type { Engine } from '../engine/engine.ts';
import { runDirectory } from '../records/journal.ts';
import type { CountedRefusal } from '../records/outages.ts';
import type { Plan } from '../records/plan.ts';

/** What a run has noted about the applications. It is stored beside the journal, and the parts of a way share it. */
export interface ApplicationNotes {
  /** The usage before the run, with the changes that the run made on purpose. */
  readonly expected: Usage;
  /** The usage at the last comparison. A run waits only once for a client that stays away. */
  readonly latest: Usage;
  /** The keys of the refusals that are older than the run, or that the operator has accepted. */
  readonly known: readonly string[];
  /** The refusals, as text, if the last comparison paused the run. */
  readonly pausedFor?: string | undefined;
  /** The nodes whose old refusals are in `known`. */
  readonly readNodes: readonly string[];
  /** The virtual hosts that a migration has kept clients out of. `until` is in ms, and absent if it stays closed. */
  readonly lockOuts: readonly { readonly vhost: string; readonly until?: number; readonly changesArguments?: true }[];
  /** When the notes were taken, in ms, and the keys of the refusals that were going on then. */
  readonly since?: number;
  readonly ongoing?: readonly string[];
  /** The other refusals since then. */
  readonly refused?: readonly CountedRefusal[];
}

/** The steady flows of messages, stored like `ApplicationNotes`. All times are in ms. */
export interface FlowNotes {
  readonly flows: readonly WatchedFlow[];
  /** The interval of the samples. */
  readonly interval: number;
  /** The time up to which the flows are measured. */
  readonly lookedAt: number;
  /** When the last judged step had done its harm, and when the run found the flows back. */
  readonly stoppedAt: number;
  readonly judgedAt: number;
  /** The step that disturbs the flows of one virtual host or of all, until the run has judged it. */
  readonly open?:
    | {
        readonly step: string;
        readonly vhost?: string | undefined;
        readonly notedAt: number;
        /** When its first attempt began. */
        readonly beganAt?: number | undefined;
        readonly stoppedAt?: number;
      }
    | undefined;
  /** What the run could not measure at some step. */
  readonly unknown?: string;
}

export const loadFlowNotes = (engine: Engine): FlowNotes | undefined => readNotes(fileOf(engine, flowsFile));

export const saveFlowNotes = (engine: Engine, notes: FlowNotes): void => writeNotes(fileOf(engine, flowsFile), notes);

/** Returns undefined if this machine has no notes of the run. Throws FileError, or DataError for a damaged file. */
export const loadNotes = (engine: Engine): ApplicationNotes | undefined => readNotes(fileOf(engine));

/** Throws FileError. */
export const saveNotes = (engine: Engine, notes: ApplicationNotes): void => writeNotes(fileOf(engine), notes);

/** Returns both kinds of notes from the directory of a run. Throws like `loadNotes`. */
export const loadNotesIn = (directory: string) => ({
  applications: readNotes<ApplicationNotes>(join(directory, applicationsFile)),
  flows: readNotes<FlowNotes>(join(directory, flowsFile)),
});

/** Like `loadNotes`, for any file of notes. */
export function readNotes<Notes>(file: string): Notes | undefined {
  try {
    const shape = { origin: file, fields: {}, hint: 'Delete it, then resume.' };
    return existsSync(file) ? checkStored<Notes>(readFileSync(file, 'utf8'), shape) : undefined;
  } catch (error) {
    throw error instanceof DataError ? error : fileError(error, file, 'read');
  }
}

export function writeNotes(file: string, notes: object): void {
  try {
    makePrivateDirectory(dirname(file));
    writeAtomically(file, JSON.stringify({ ...notes, version: storedVersion }));
  } catch (cause) {
    throw fileError(cause, file, 'write');
  }
}

/** Throws NewerRecord, before a continued run writes anything. Other faults stop only the step that needs the notes. */
export function refuseNewerNotes(state: string, run: string, plan: Plan): void {
  for (const name of [nameOf({ run, plan }), nameOf({ run, plan }, flowsFile), consumersFile]) {
    try {
      readNotes(join(runDirectory(state, run), name));
    } catch (error) {
      if (error instanceof NewerRecord) throw error;
    }
  }
}

export const consumersFile = 'consumers.json';

const applicationsFile = 'applications.json';
const flowsFile = 'flows.json';

const fileOf = (engine: Engine, name?: string): string => engine.file(nameOf(engine, name));
const nameOf = ({ plan, run }: Pick<Engine, 'plan' | 'run'>, name = applicationsFile): string =>
  join('..', basename(plan.options.partOf?.run ?? run), name);
