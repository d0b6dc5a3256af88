import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import type { CliError } from '../../errors.ts';
import { lines } from '../../text/advice.ts';
import { type Feature, hasFeature } from '../../versions/capabilities.ts';
import { askEach } from '../facts/node-queries.ts';
import { type HealthFinding, messageOf, namesOf, type RunFinding } from '../finding.ts';
import type { MemberSurvey, Survey } from '../survey/survey.ts';
import type { RunCheckName } from './run-checks.ts';

export type { RunFinding };

/** A finding with the name of its check. */
export interface Verdict extends RunFinding {
  readonly check: RunCheckName;
  /** In a plan of several hops, the target of the one that it concerns. */
  readonly hop?: string | undefined;
}

/** A verdict as JSON and journals have it, and as it is printed. */
export interface StoredVerdict
  extends Omit<
    Verdict,
    'check' | 'hop' | 'rule' | 'vhost' | 'objects' | 'problem' | 'summary' | 'advice' | 'separator' | 'value'
  > {
  readonly check: string;
  readonly message: string;
  readonly names?: readonly string[];
}

export function toStored(verdict: Verdict): StoredVerdict {
  const { check, hop, level, node, objects, rule, vhost, problem, summary, advice, separator, value, ...rest } =
    verdict;
  const message = `${hop === undefined ? '' : `for ${hop}, `}${messageOf(verdict)}`;
  const names = objects && { names: namesOf(objects) };
  return { check, level, ...(node !== undefined && { node }), message, ...rest, ...names };
}

const withLevel =
  (level: RunFinding['level']) =>
  (problem: string, separator = '\n', advice?: string): RunFinding =>
    advice === undefined ? { level, problem } : { level, problem, separator, advice };

/** These take the parts in the order of the printed text: `blocker('is down', '. ', 'Start it')`. */
export const blocker = withLevel('blocker');
export const warning = withLevel('warning');

/** `lead` precedes the error's message. */
export const errorBlocker = ({ message, hint }: CliError, lead = ''): RunFinding =>
  blocker(`${lead}${message}`, '\n', hint);

/** Adds a line to a finding's advice. */
export const withAdvice = <F extends RunFinding>(finding: F, line: string): F =>
  finding.advice === undefined
    ? { ...finding, advice: line, separator: '\n' }
    : { ...finding, advice: lines(finding.advice, line) };

/** A read-only check of one condition, mostly based on the survey. Throws only if a query to the cluster fails. */
export type Check = (survey: Survey, options: RunOptions) => readonly Verdict[] | Promise<readonly Verdict[]>;

/**
 * Converts a check's findings to verdicts. Without findings, it has passed only if `seenAll` is true.
 * A check without `okMessage` reports only findings.
 */
export function toVerdicts(
  check: RunCheckName,
  found: readonly RunFinding[],
  okMessage: string,
  seenAll = true,
): readonly Verdict[] {
  if (found.length > 0) return found.map((verdict) => ({ check, ...verdict }));
  if (okMessage === '') return [];
  return [seenAll ? { check, level: 'ok', problem: okMessage } : { check, ...notChecked(noData) }];
}

/** Other checks, mostly `reach`, name the cause. */
const noData = 'some of the data could not be read';

/** A check lacks its data, and the run is safe without it. */
export const notChecked = (reason: string, node?: string): RunFinding => ({
  level: 'warning',
  unchecked: true,
  problem: `not checked: ${reason}`,
  ...(node !== undefined && { node }),
});

/** A check lacks its data, and the run must not start without it. */
export const uncheckedBlocker = (error: CliError): RunFinding => ({
  ...errorBlocker(error, 'could not be checked: '),
  unchecked: true,
});

/** Returns blockers for cluster-wide data that the survey could not fetch, which prevents its check. */
export const missingDataBlockers = ({ problems }: Survey, what: 'flags' | 'queues'): readonly RunFinding[] =>
  problems.filter((problem) => problem.what === what).map(({ error }) => uncheckedBlocker(error));

/** Converts a problem of the running cluster to a blocker. */
export const asBlocker = ({ check, cause, ...finding }: HealthFinding): RunFinding => ({
  ...finding,
  level: 'blocker',
});

/** Returns the members that answer over HTTP. The `reach` check reports the others. */
export const answeringMembers = (members: Survey['members']): readonly MemberSurvey[] =>
  members.filter(({ overview }) => overview !== undefined);

/** Returns the members whose version has the feature. A check that applies to no member is skipped. */
export const membersWith = (feature: Feature, members: readonly MemberSurvey[]): readonly MemberSurvey[] =>
  members.filter(({ overview }) => hasFeature(overview?.rabbitmq_version ?? '', feature));

export interface MemberFindings {
  readonly found: readonly RunFinding[];
  /** True if no member was skipped. */
  readonly all: boolean;
}

/** Queries all members in parallel. A failed query is also a finding, unless the `reach` check reports its cause. */
export async function eachMember(
  members: readonly MemberSurvey[],
  ask: (member: MemberSurvey) => Promise<readonly RunFinding[]>,
): Promise<MemberFindings> {
  const reachable = answeringMembers(members);
  const { found, unchecked } = await askEach(reachable, ask, ({ name, problems }, error): RunFinding | undefined =>
    // The node tool needs SSH and root, as the survey did.
    problems.some(({ what }) => what === 'ssh' || what === 'sudo')
      ? undefined
      : { ...uncheckedBlocker(error), node: name },
  );
  return { found, all: reachable.length === members.length && unchecked.length === 0 };
}
