import { release } from '../after-nodes.js';
import { saveInitialDefinitions } from '../before-nodes.js';
import { runClusterState } from '../cluster-state.js';
import type { Engine } from '../engine.js';
import { withTimeLimit } from '../in-time.js';
import { thisOwner } from '../lock-record.js';
import { makePlan } from '../make-plan.js';
import { turnRunner } from '../node-turn.js';
import { Paused } from '../paused.js';
import type { NodePlan } from '../plan.js';
import { stopChecks } from '../preflight/stopping.js';
import type { Procedure } from '../procedure.js';
import { checkBrokerDown, isDown } from '../stopping/is-down.js';
import { type StopRecord, writeStopRecord } from '../stopping/stop-record.js';
import { stopEnd, stopRollback, stopStatus } from '../stopping/stop-retreat.js';
import { stopTurn } from '../stopping/stop-steps.js';
import type { MemberSurvey, Survey } from '../survey.js';

/** Stops all nodes one at a time and records the order on each machine. */
export const stopCluster: Procedure = {
  plan: async (cluster, { members }, options) => {
    let surveyed: Survey | undefined;
    const standing = (member: MemberSurvey, _: unknown, survey: Survey) => {
      surveyed = survey;
      return member.probe !== undefined && isDown(member.probe) ? 'done' : 'to-do';
    };
    const { plan, verdicts } = await makePlan(cluster, members, options, { checks: stopChecks, standing });
    const nodes = plan.nodes.map((node) => ({ ...node, from: node.standing === 'done' ? '' : node.from }));
    const nothingToDo = nodes.every((node) => node.standing === 'done');
    // RAM nodes have no data to boot from: they stop first and start last.
    const rank = ({ name, standing }: NodePlan) => (standing === 'done' ? 0 : isRamNode(name, surveyed) ? 1 : 2);
    const ordered = nodes.toSorted((one, other) => rank(one) - rank(other));
    const details = nothingToDo
      ? []
      : [`Down afterwards: ${plan.members.join(', ')}. No queue is available until the cluster starts.`];
    return { plan: { ...plan, nodes: ordered, details }, verdicts: nothingToDo ? [] : verdicts };
  },
  before: async (engine) => {
    // A partly stopped cluster gives an incomplete export.
    if (engine.plan.nodes.every(({ standing }) => standing === 'to-do')) await saveInitialDefinitions(engine);
    await runClusterState(engine, 'remember', () => writeStopRecords(engine, false));
  },
  takeTurn: turnRunner(stopTurn),
  after: async (engine) => {
    await runClusterState(engine, 'verify', async () => {
      await assertAllDown(engine);
      await writeStopRecords(engine, true);
    });
    await runClusterState(engine, 'release', (timeout) => withTimeLimit(engine.clock, timeout, release(engine)));
  },
  nodeStatus: stopStatus,
  planRollback: stopRollback,
  // Last down, first up.
  rollsBackInReverse: true,
  stateAfterAbort: stopEnd,
};

const isRamNode = (name: string, survey: Survey | undefined): boolean =>
  survey?.members.some(({ view = [] }) => view.some((node) => node.name === name && node.type === 'ram')) === true;

/** Writes the stop record to every machine, so that the cluster can be started from anywhere. */
async function writeStopRecords({ plan, run, members, clock }: Engine, done: boolean): Promise<void> {
  const { user, host } = thisOwner();
  const record: StopRecord = {
    ...{ version: 1, run, cluster: plan.cluster, by: `${user} on ${host}`, begun: new Date(clock.now()).toISOString() },
    ...{ order: plan.nodes.map(({ name }) => name), done },
    ...(plan.baseline !== undefined && { baseline: plan.baseline }),
  };
  await Promise.all(members.map((member) => writeStopRecord(member, record)));
}

/** Throws Paused if a node was started in the meantime. */
async function assertAllDown({ members }: Engine): Promise<void> {
  for (const member of members) {
    const status = checkBrokerDown(await member.service.probe());
    if (status !== true) throw new Paused('verify', `${member.name} is not down: ${status}`, { node: member.name });
  }
}
