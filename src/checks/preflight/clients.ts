import { findMirroringPolicies, gainWarnings } from '../../definitions/mirroring-policies.ts';
import { type CliError, TimedOut, Unavailable } from '../../errors.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { settingsOf } from '../../versions/config-settings.ts';
import { askEach } from '../facts/node-queries.ts';
import { joinNames } from '../finding.ts';
import { type MemberSurvey, sourceVersion, targetVersion } from '../survey/survey.ts';
import { changedDefinitions } from '../topology/changed-definitions.ts';
import { clientChangesBetween, findAffectedClients } from '../upgrade/clients.ts';
import { judgeDeclarations } from '../upgrade/declarations.ts';
import { finding, overridable } from '../upgrade/findings.ts';
import { answeringMembers, type Check, type RunFinding, toVerdicts, uncheckedBlocker } from './verdict.ts';

/** Blocks for connected clients that the target refuses, and warns about those that it treats differently. */
export const clients: Check = async (survey, options) => {
  const [from, to] = [sourceVersion(survey), targetVersion(survey, options)];
  const [via] = answeringMembers(survey.members);
  if (from === undefined || to === undefined || via === undefined) return [];
  const changes = clientChangesBetween(
    from,
    to,
    survey.members.map(({ files }) => files && settingsOf(files)),
  );
  if (changes.length === 0) return [];
  const ask = async ({ member }: MemberSurvey) => {
    const { groups, undescribed } = await findAffectedClients(member.node.api, changes);
    return groups.flatMap(({ level, problem, advice, names }) => {
      if (names.size > 0)
        return refusal(finding(level, problem, `${advice}. Connected now: ${joinNames([...names])}`, ': '));
      const gap = `The server has no details on ${undescribed} of its connections`;
      return undescribed === 0 ? [] : finding('warning', problem, `${advice}. ${gap}`, ': ');
    });
  };
  const { found } = await askEach([via], ask, unchecked);
  return toVerdicts('clients', found, `no connected client has a known problem with ${to}`);
};

/** Blocks for definitions that clients could not declare again, and warns about those that the target treats differently. */
export const declarations: Check = async (survey, options) => {
  const [from, to] = [sourceVersion(survey), targetVersion(survey, options)];
  const [via] = answeringMembers(survey.members);
  if (from === undefined || to === undefined || via === undefined || from === to) return [];
  const ask = async ({ member }: MemberSurvey) => {
    const [refused, changed] = await Promise.all([
      // The check `deprecated-features` reports the refusals that a setting lifts.
      judgeDeclarations(member.node.api, { from, to }, (one) => (one.feature ? [] : one), survey.isGoneByThen),
      changedDefinitions(member.node.api, from, to),
    ]);
    const hasMirroring = refused.some(({ rule }) => rule === 'mirroring');
    const gains = hasMirroring ? gainWarnings(await findMirroringPolicies(member.node.api, from)) : [];
    const problems = refused.map(({ level, rule, effect, objects, problem, remedy }) => {
      const text = `${to} ${effect === 'uncertain' ? 'may refuse' : 'refuses'} to declare ${objects}: ${problem}`;
      // The check `deprecated-features` blocks for mirroring where the broker can report it.
      const isBlockedThere = rule === 'mirroring' && hasFeature(from, 'deprecated_features');
      return refusal(finding(isBlockedThere ? 'warning' : level, text, remedy));
    });
    const changes = changed.map(({ problem, objects }) => finding('warning', problem, `Check ${objects}`));
    return [...problems, ...gains.map((text) => finding('warning', text)), ...changes];
  };
  const { found } = await askEach([via], ask, unchecked);
  return toVerdicts(
    'declarations',
    found,
    `no queue, policy or binding has a known problem with ${to}`,
    survey.queues !== undefined,
  );
};

/** A request that got no answer may hide a refusal. A server that refuses the request, as without statistics, always will. */
const unchecked = (_: MemberSurvey, error: CliError): RunFinding =>
  error instanceof Unavailable || error instanceof TimedOut
    ? { ...uncheckedBlocker(error), override: 'refused-clients' }
    : { ...uncheckedBlocker(error), level: 'warning' };

const refusal = (found: RunFinding): RunFinding => overridable(found, 'refused-clients');
