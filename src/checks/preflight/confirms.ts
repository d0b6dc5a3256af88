import { CliError, Interrupted } from '../../errors.ts';
import { joinNames } from '../finding.ts';
import { pendingMembers } from '../survey/survey.ts';
import { findUnconfirmedPublishers } from '../upgrade/unconfirmed-publishers.ts';
import { answeringMembers, type Check, notChecked, toVerdicts } from './verdict.ts';

/** Names the steady publishers whose messages the stop of a node can drop. */
export const confirms: Check = async (survey, options) => {
  const [via] = answeringMembers(survey.members);
  if (via === undefined || pendingMembers(survey, options).length === 0) return [];
  try {
    const found = (await findUnconfirmedPublishers(via.member.node.api)).map((one) => ({
      ...one,
      problem: `${one.problem}: ${joinNames((one.objects ?? []).map(({ name }) => name))}`,
    }));
    return toVerdicts('confirms', found, '');
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    return toVerdicts('confirms', [notChecked(error.message)], '');
  }
};
