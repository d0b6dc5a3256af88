import { printJson } from '../../../api/json.ts';
import type { Queue } from '../../../api/queues.ts';
import type { RunFinding } from '../../../checks/preflight/verdict.ts';
import {
  packedBytes,
  parameterLimitBytes,
  parameterLimitText,
  someCount,
} from '../../../cluster/stored-runs/packed-records.ts';
import { counted } from '../../../format/prose.ts';
import { hasFeature } from '../../../versions/capabilities.ts';
import { advisingSelection, finding } from '../../vhosts/findings.ts';
import { sizeText } from '../../vhosts/node-room.ts';
import type { Migration } from './record.ts';
import type { MigrationSurvey, VhostSurvey } from './survey.ts';
import { bindingsOf, convertedQueues, type VhostPlan } from './vhost-plan.ts';

/** The default of management.http.max_body_size. */
const defaultBodyBytes = 10_000_000;
/** Leaves room for the counts, and for bindings that are added after the plan. */
const margin = 1.1;

/** Blocks a run whose record would outgrow one request or global parameter. Most of that growth would come after the lock-out. */
export function recordSizeFindings(
  { settings, version }: MigrationSurvey,
  vhost: VhostSurvey,
  plan: VhostPlan,
): readonly RunFinding[] {
  const queues = [...convertedQueues(plan), ...plan.kept].map((queue) => ({ ...queue, changes: [] }));
  const added = plan.into === undefined ? bindingsOf(vhost, queues) : vhost.queues.map(notesOfFinish);
  const parts = [queues, plan.copies, vhost.permissions, added];
  const limits = settings.map(({ maxBodyBytes = defaultBodyBytes }) => maxBodyBytes);
  const bodyLimit = limits.length === 0 ? defaultBodyBytes : Math.min(...limits);
  const isPacked = hasFeature(version, 'limit_of_global_parameters');
  // The record is JSON inside a JSON string.
  const bytes = isPacked
    ? packedBytes(printJson([...parts, plan.into === undefined && notesInPlace(queues)]))
    : Math.ceil(margin * Buffer.byteLength(printJson(printJson(parts))));
  const limit = isPacked ? parameterLimitBytes : bodyLimit;
  return finding(
    bytes > limit,
    'blocker',
    `the record of a run with ${counted(queues.length, 'queue')} needs ${sizeText(bytes)}, and the broker accepts ${sizeText(limit)} in ${isPacked ? 'a global parameter' : 'a request'}`,
    `Convert the queues in place in ${Math.ceil(bytes / limit)} or more runs with --pattern${isPacked ? '' : ', or raise management.http.max_body_size'}.`,
  ).map(advisingSelection);
}

/** Since the start of a migration to a new virtual host, queues may have been added, or the cluster upgraded. */
export function endRecordFindings(
  version: string,
  migration: Migration,
  queues: readonly Queue[],
): readonly RunFinding[] {
  if (!hasFeature(version, 'limit_of_global_parameters')) return [];
  const filled = queues.filter(({ messages }) => messages !== 0);
  return finding(
    packedBytes(printJson([migration, filled.map(notesOfFinish)])) > parameterLimitBytes,
    'blocker',
    `the run stores the message counts of ${counted(filled.length, 'queue')} in its record, and even compressed that record could exceed ${parameterLimitText}`,
    'Let consumers empty more of these queues first.',
  );
}

/** Stands for `counted`, which `held` mostly repeats, and for the lists of names. Packed, they are no longer a small part of the record. */
const notesInPlace = (queues: readonly { readonly name: string }[]) => [
  queues.map((_, index) => someCount(index)),
  queues.map(({ name }) => name),
];

/** Stands for the entries of one queue in `buffered` and `expected`. */
const notesOfFinish = ({ name = '' }: { readonly name?: string }, index: number) => [
  name,
  { name, messages: someCount(index), hasTtl: false, expiresFrom: 1e12, deadLettersTo: [name] },
];
