import { notChecked, toStored, type Verdict } from '../../checks/preflight/verdict.ts';
import { CliError } from '../../errors.ts';
import type { Engine } from '../engine/engine.ts';
import { withDeadApplications } from '../progress/outage-text.ts';
import type { RunResult } from '../records/event.ts';
import type { RecordedRun } from '../records/journal.ts';
import { type ApplicationRecord, outagesOf } from '../records/outages.ts';
import { loadNotesIn } from './application-notes.ts';
import { watchesFlows } from './watch-flows.ts';

/** Returns the fields of a run's last event that describe the applications. */
export function applicationReport(engine: Engine, { outcome, hint }: Pick<RunResult, 'outcome' | 'hint'>) {
  const isOwn = engine.plan.options.partOf === undefined && watchesFlows(engine);
  const record = isOwn ? readApplications(() => engine.file(''), engine.clock.now()) : { outages: [] };
  const { outages, unknown }: ApplicationRecord = record;
  const unchecked: Verdict[] = unknown === undefined ? [] : [{ check: 'applications', ...notChecked(unknown) }];
  const warnings = [...(engine.warnings ?? []), ...unchecked];
  const tasks = outcome === 'paused' ? undefined : withDeadApplications(hint, outages, engine.clock.now());
  return {
    ...(tasks !== undefined && { hint: tasks }),
    ...(warnings.length > 0 && { applicationWarnings: warnings.map(toStored) }),
    ...(outages.length > 0 && { applicationOutages: outages }),
  };
}

/** Returns the record for `status` and `history`, or undefined if it is empty. A part leaves it to the whole run. */
export function recordedApplications({ directory, events }: RecordedRun): ApplicationRecord | undefined {
  const last = events.at(-1);
  const record = readApplications(() => directory, last === undefined ? 0 : Date.parse(last.time));
  return record.outages.length === 0 && record.unknown === undefined ? undefined : record;
}

function readApplications(directory: () => string, now: number): ApplicationRecord {
  try {
    const { applications, flows: notes } = loadNotesIn(directory());
    const { flows = [], open, lookedAt = 0 } = notes ?? {};
    // Until the run has looked again, it does not know what its last step has done to a flow.
    const isUnseen = open !== undefined && lookedAt <= (open.stoppedAt ?? Number.POSITIVE_INFINITY);
    const known = flows.map((flow) =>
      isUnseen && flow.status === undefined && (open.vhost ?? flow.vhost) === flow.vhost
        ? { ...flow, isUnmeasured: true }
        : flow,
    );
    return {
      outages: outagesOf(applications?.refused ?? [], known, Math.max(now, lookedAt)),
      measured: lookedAt === 0 ? undefined : new Date(lookedAt).toISOString(),
      unknown: flows.some(({ isUnmeasured }) => isUnmeasured) ? 'whether messages flow again' : notes?.unknown,
    };
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return { outages: [], unknown: `what the applications went through: ${error.message}` };
  }
}
