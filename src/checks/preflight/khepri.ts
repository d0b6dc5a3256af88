import type { ManagementApi } from '../../api/management-api.ts';
import { getFullOverview } from '../../api/overview.ts';
import { requireConnection } from '../../cluster/tool-connection.ts';
import { CheckFailed } from '../../errors.ts';
import { lines } from '../../text/advice.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { hasKhepri } from '../../versions/khepri.ts';
import { askEach, type NamedNode } from '../facts/node-queries.ts';
import { type FlagMember, flagProblem, fromOverview, khepriProblem } from '../features/flag-guard.ts';
import { initialProgress, pendingMembers, type Survey, targetVersion } from '../survey/survey.ts';
import { finding } from '../upgrade/findings.ts';
import { answeringMembers, type Check, type RunFinding, toVerdicts } from './verdict.ts';

/** With --khepri: checks that the migration to Khepri is safe on the target version. */
export const khepri: Check = async (survey, options) => {
  const to = targetVersion(survey, options);
  if (!options.khepri || to === undefined || hasKhepri(survey)) return [];
  const report = (...parts: Parameters<typeof finding>) => toVerdicts('khepri', [finding(...parts)], '');
  if (!hasFeature(to, 'khepri')) return report('warning', `--khepri has no effect: ${to} has no Khepri`);
  const members = answeringMembers(survey.members).map(({ member }) => member);
  const afterwards = survey.members.map((surveyed): FlagMember => {
    const { name, overview } = surveyed;
    const isUpgraded = (options.nodes?.includes(name) ?? true) || initialProgress(surveyed, options) === 'done';
    return isUpgraded ? { ...fromOverview(name, overview), version: to } : fromOverview(name, overview);
  });
  const uneven = flagProblem(afterwards);
  const later = 'Omit --khepri, and add it to the run of the last node';
  if (uneven !== undefined) return report('blocker', `after this run, ${uneven.problem}`, lines(uneven.advice, later));
  const { problem, advice } = khepriProblem(afterwards) ?? {};
  const now = 'To upgrade now, omit --khepri';
  if (problem !== undefined) return report('blocker', problem, advice === undefined ? now : `${advice}. ${now}`);
  if (pendingMembers(survey, options).length === 0)
    return report('warning', '--khepri has no effect, because no node needs the upgrade');
  // A plan of several steps says this at its step.
  const stall =
    options.via === undefined ? [finding('warning', `khepri_db is enabled after the last node. ${khepriStall}`)] : [];
  return toVerdicts(
    'khepri',
    [...(await retainedLoss(members)), ...stall],
    'khepri_db can be enabled after the upgrade',
    members.length === survey.members.length,
  );
};

export const khepriStall = 'While the metadata moves, clients that connect or declare can stall for tens of seconds.';

/** Today's members. With `version`, as they will be when all run that version. */
export const flagMembersOf = ({ members }: Survey, version?: string): readonly FlagMember[] =>
  members.map(({ name, overview }) => ({ ...fromOverview(name, overview), ...(version !== undefined && { version }) }));

/**
 * Returns a blocker if nodes hold retained MQTT messages, or cannot count them. khepri_db deletes their files with
 * Mnesia's (rabbit_khepri.erl), and a node serves them from the open file until it stops.
 */
export async function retainedLoss(members: readonly NamedNode[]): Promise<readonly RunFinding[]> {
  const { found } = await askEach(
    members,
    async (member) => {
      const count = await countRetained(member);
      return count === 0 ? [] : [`${member.name} has ${count} retained message${count === 1 ? '' : 's'}`];
    },
    ({ name }, error) => `${name} has an unknown number of retained messages (${error.message})`,
  );
  if (found.length === 0) return [];
  const problem = `enabling khepri_db deletes MQTT's retained messages: ${found.join(', ')}`;
  const advice = "They are gone after each node's next start. Publish them again after that start, not before.";
  return [{ level: 'blocker', override: 'retained-loss', problem, advice }];
}

/** False only if `api` lists the cluster's listeners, which needs statistics, and none is for MQTT. */
export async function mayServeMqtt(api: ManagementApi): Promise<boolean> {
  const { found } = await askEach([api], async () => [await getFullOverview(api)]);
  return found[0]?.listeners?.some(({ protocol }) => protocol?.includes('mqtt')) ?? true;
}

async function countRetained({ node }: NamedNode): Promise<number> {
  if (!(await mayServeMqtt(node.api))) return 0;
  const { code, stdout, stderr } = await node.tool('rabbitmqctl', ['eval', countExpression], {
    quiet: true,
    deadline: 120_000,
  });
  requireConnection(node.name, { code, stderr });
  const [count] = /^\d+$/m.exec(stdout) ?? [];
  if (code === 0 && count !== undefined) return Number(count);
  throw new CheckFailed(`rabbitmqctl eval failed with code ${code}: ${stderr.trim().split('\n')[0]}`);
}

/** The plugin's other store, ETS, writes its file when the node stops, and loses nothing. */
const countExpression =
  'lists:sum([dets:info(T, size) || T <- dets:all(), F <- [dets:info(T, filename)], F =/= undefined, string:find(F, "/mqtt_retained_") =/= nomatch]).';
