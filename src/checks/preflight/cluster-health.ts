import { getAlarms } from '../../cluster/status/node-check.js';
import { type HealthFinding, queueNames } from '../finding.js';
import { checkMaintenance, compareViews, disagreementFinding } from '../membership.js';
import { isLeaderless, leaderlessFinding, withoutElectedLeader } from '../queues.js';
import { checkMetadataStore, initialSyncPending, metadataGroupProblem, metadataStoreFinding } from '../quorum.js';
import { alarmFinding } from '../resources.js';
import type { MemberSurvey, Survey } from '../survey/survey.js';
import { checkVhosts } from '../vhosts.js';
import {
  answeringMembers,
  asBlocker,
  type Check,
  eachMember,
  type MemberFindings,
  membersSince,
  missingDataBlockers,
  type RunFinding,
  toVerdicts,
} from './verdict.js';

/** Checks that every node reports the same members, all running, none partitioned or drained. */
export const membership: Check = async ({ members }) => {
  const names = members.map(({ name }) => name);
  const drained = await drainedOf(members);
  const disagreements = compareViews(members, names).map((found) => asBlocker(disagreementFinding(found)));
  const found = [...disagreements, ...drained.found];
  const seenAll = drained.all && members.every(({ view }) => view !== undefined);
  return toVerdicts(
    'membership',
    found,
    `${names.length} members, all running, none partitioned, none drained`,
    seenAll,
  );
};

/** Asks only one node: all nodes share the maintenance status. */
async function drainedOf(members: readonly MemberSurvey[]): Promise<MemberFindings> {
  const healthiestFirst = members.toSorted((one, other) => one.problems.length - other.problems.length);
  const via = healthiestFirst.find(({ view }) => view !== undefined);
  return eachMember(via === undefined ? [] : [via], async ({ member, view = [] }) =>
    (await checkMaintenance(member, view)).map(asBlocker),
  );
}

/** No resource alarm anywhere. */
export const alarms: Check = async ({ members }) => {
  const [via] = answeringMembers(members);
  if (via === undefined) return [];
  const raised = await getAlarms(via.member.node.api, { allowUnknown: true });
  // An alarm blocks the whole cluster, so the verdict belongs to no node.
  const found = raised
    .map(alarmFinding)
    .map(({ node, ...alarm }) => transientBlocker({ ...alarm, message: `${node} ${alarm.message}` }));
  return toVerdicts('alarms', found, 'no alarm');
};

/** Every virtual host is up on every node. */
export const vhosts: Check = async ({ members }) => {
  const { found, all } = await eachMember(members, async ({ member }) =>
    (await checkVhosts(member)).map(transientBlocker),
  );
  return toVerdicts('vhosts', found, 'every virtual host is up', all);
};

/** Every queue and stream has a leader. */
export const leaders: Check = async (survey) => {
  const [via] = answeringMembers(survey.members);
  const unelected = (via && (await withoutElectedLeader(via.member))) ?? [];
  const leaderless = (survey.queues ?? []).filter(isLeaderless);
  const without = new Set(queueNames([...leaderless, ...unelected]));
  const found =
    without.size === 0 ? missingDataBlockers(survey, 'queues') : [transientBlocker(leaderlessFinding([...without]))];
  return toVerdicts('leaders', found, 'every queue has a leader');
};

/** From 3.13: new replicas have finished their initial sync. */
export const initialSync: Check = async (survey) => {
  const members = membersSince('3.13.0', survey.members);
  if (members.length === 0) return [];
  const { found, all } = await eachMember(members, async ({ member, name }) =>
    (await initialSyncPending(member))
      ? [
          {
            level: 'blocker',
            node: name,
            message: 'new replicas of quorum queues are still synchronising: wait until they finish',
            lasting: 'transient',
          },
        ]
      : [],
  );
  return toVerdicts('initial-sync', found, 'no replica is in its initial sync', all);
};

/**
 * Each node's metadata store is initialised and has data (4.0.6+). With Khepri, its Raft group has one leader and
 * includes every member.
 */
export const metadataStore: Check = async (survey) => {
  const members = membersSince('4.0.6', survey.members);
  const group = await checkKhepriGroup(survey);
  if (members.length === 0 && group === undefined) return [];
  const { found, all } = await eachMember(members, async ({ member }) =>
    (await checkMetadataStore(member)).map(transientBlocker),
  );
  const allFound = [...found, ...(group?.found ?? [])];
  return toVerdicts('metadata-store', allFound, 'every metadata store has its data', all && group?.all !== false);
};

/** Checks Khepri's Raft group through one node. Returns undefined without Khepri. */
async function checkKhepriGroup({ members, flags = [] }: Survey): Promise<MemberFindings | undefined> {
  const isOn = flags.some(({ name, state }) => name === 'khepri_db' && state === 'enabled');
  const [via] = answeringMembers(members);
  if (via === undefined || !(isOn || membersSince('4.3.0', [via]).length > 0)) return undefined;
  const names = members.map(({ name }) => name);
  return eachMember([via], async ({ member }) => {
    const problem = await metadataGroupProblem(member, names);
    if (problem === undefined) return [];
    const { node: _, ...clusterWide } = metadataStoreFinding(via.name, problem);
    return [transientBlocker(clusterWide)];
  });
}

const transientBlocker = (finding: HealthFinding): RunFinding => asBlocker({ ...finding, lasting: 'transient' });
