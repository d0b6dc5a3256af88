import { compareVersions } from '../../cluster/capabilities.js';
import { CliError } from '../../errors.js';
import type { MemberSurvey, Survey } from '../survey.js';
import { type Finding, inWords } from './check.js';

/** Returns the members that answer over HTTP. The `reach` check reports the others. */
export const answering = (members: Survey['members']): readonly MemberSurvey[] =>
  members.filter(({ overview }) => overview !== undefined);

/** Returns the members that run `version` or later. A check that applies to no member is skipped. */
export const from = (version: string, members: readonly MemberSurvey[]): readonly MemberSurvey[] =>
  members.filter(({ overview }) => compareVersions(overview?.rabbitmq_version ?? version, version) >= 0);

/** Returns the members older than `version`. */
export const before = (version: string, members: readonly MemberSurvey[]): readonly MemberSurvey[] =>
  members.filter((of) => !from(version, [of]).includes(of));

export interface Asked {
  readonly found: readonly Finding[];
  /** True if no member was skipped. */
  readonly all: boolean;
}

/** Queries all members in parallel. A failed query is also a finding, unless the `reach` check reports its cause. */
export async function eachOf(
  members: readonly MemberSurvey[],
  ask: (of: MemberSurvey) => Promise<readonly Finding[]>,
): Promise<Asked> {
  const answers = await Promise.all(
    members.map((of) => (of.overview === undefined ? undefined : unlessTold(of, () => ask(of)))),
  );
  return { found: answers.flatMap((answer) => answer ?? []), all: !answers.includes(undefined) };
}

async function unlessTold(
  of: MemberSurvey,
  ask: () => Promise<readonly Finding[]>,
): Promise<readonly Finding[] | undefined> {
  try {
    return await ask();
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    // The node tool needs SSH and root, as the survey did.
    if (of.problems.some(({ what }) => what === 'ssh' || what === 'sudo')) return undefined;
    return [{ level: 'blocker', node: of.name, message: `could not be checked: ${inWords(error)}` }];
  }
}
