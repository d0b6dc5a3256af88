import { hasKhepri } from '../../versions/khepri.ts';
import { askEach } from '../facts/node-queries.ts';
import { askForMetadataFiles, deletedMetadata } from '../machine/metadata-files.ts';
import { pendingMembers } from '../survey/survey.ts';
import { type Check, membersWith, notChecked, type RunFinding, toVerdicts } from './verdict.ts';

/** No node that the run stops has its metadata in deleted files. Other members with this fault get a warning. */
export const metadataFiles: Check = async (survey, options) => {
  const stopping = pendingMembers(survey, options);
  const atRisk = hasKhepri(survey) ? membersWith('join_can_delete_metadata_files', stopping) : [];
  const { found } = await askEach(
    survey.members,
    async (surveyed): Promise<readonly RunFinding[]> => {
      const { name, probe, member } = surveyed;
      // Without a probe, the check `reach` reports the machine.
      const mayAsk = probe !== undefined && atRisk.includes(surveyed);
      const files = probe?.metadataFiles ?? (mayAsk ? await askForMetadataFiles(member.node) : undefined);
      if (files !== 'deleted') return [];
      return [{ ...deletedMetadata(name), level: stopping.includes(surveyed) ? 'blocker' : 'warning', node: name }];
    },
    ({ name }, error) => notChecked(error.message, name),
  );
  return toVerdicts('metadata-files', found, '');
};
