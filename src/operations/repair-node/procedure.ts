import { isApplicationRunning } from '../../checks/facts/views.ts';
import { memberNamed } from '../../cluster/stored-runs/member.ts';
import { type Engine, runClusterState } from '../../runs/engine/engine.ts';
import { nodeConditions, type Turn, turnRunner } from '../../runs/engine/node-turn.ts';
import type { Procedure } from '../../runs/engine/procedure.ts';
import { withTimeLimit } from '../../runs/engine/wait-until.ts';
import { readJoinFacts } from '../../runs/membership/join-steps.ts';
import { joiningNodeContext } from '../../runs/membership/rollback.ts';
import { release } from '../../runs/steps/after-nodes.ts';
import { saveInitialDefinitions } from '../../runs/steps/before-nodes.ts';
import { verify } from '../../runs/steps/verify.ts';
import { findData } from './node-data.ts';
import type { RepairPlan } from './options.ts';
import { planRepair } from './plan.ts';
import { inPlaceSteps, type RepairFacts, repairSteps } from './steps.ts';

/** Brings one node back into a running cluster, with the remedy that its diagnosis names. */
export const repairNode: Procedure = {
  plan: planRepair,
  before: async (engine) => {
    if (!onlyStarts(engine)) await saveInitialDefinitions(engine);
  },
  takeTurn: (engine, member, node, mark) => turnRunner(repairTurn(engine))(engine, member, node, mark),
  after: async (engine) => {
    // Other members may be down during a start or a rebuild. The plan then has no baseline.
    const compares = rebuilds(engine) ? engine.plan.baseline !== undefined : !onlyStarts(engine);
    if (compares) await runClusterState(engine, 'verify', (timeout) => verify(engine, timeout));
    await runClusterState(engine, 'release', (timeout) => withTimeLimit(engine.clock, timeout, release(engine)));
  },
  nodeStatus: async ({ node: { name }, done, current, seenBy }) => {
    const seen = seenBy?.find((view) => view.name === name);
    const problem =
      seenBy === undefined ? 'no other node answers' : seen ? 'a member, but not seen running' : 'not a member';
    return { name, standing: done ? 'done' : current ? 'half-way' : 'to-do', ...(!seen?.running && { problem }) };
  },
  // The state before the run was the incident. A start would lose what the operator may now want to keep.
  planRollback: async (engine, { name }) => {
    if (remedyOf(engine) === 'rebuild-dead')
      return { words: `${name} stays in service\n${rebuildWarning}`, go: async () => {} };
    const member = memberNamed(engine, name);
    const found = member && (await findData(member, engine.run));
    const data = found?.isSetAside ? `Its old data stays in ${found.aside}.` : 'Its data has not been set aside.';
    const warning =
      remedyOf(engine) === 'rejoin' ? `\n${rejoinWarning}` : rebuilds(engine) ? `\n${rebuildWarning}` : '';
    return { words: `The abort does not start or stop ${name}. ${data}${warning}`, go: async () => {} };
  },
  stateAfterAbort: async (engine, node) => {
    const { runs } = await readJoinFacts(joiningNodeContext(engine, node));
    return { standing: runs ? 'done' : 'to-do', inService: runs };
  },
};

const rejoinWarning =
  'If this run has removed the node or moved its data, resume it instead: a new repair would not add the node and its replicas again.';

const rebuildWarning = 'If this run has removed replicas, resume it instead: a new repair would not add them again.';

const remedyOf = ({ plan }: Engine<RepairPlan>) => plan.options.repair?.remedy ?? 'start';
const isInPlace = ({ plan }: Engine<RepairPlan>): boolean => plan.options.repair?.inPlace === true;
const onlyStarts = (engine: Engine): boolean => remedyOf(engine) === 'start';

const rebuilds = (engine: Engine): boolean => remedyOf(engine).startsWith('rebuild');

const conditions = {
  ...nodeConditions,
  // A resumed run passes the gate again, also after it has stopped the node.
  gate: 'this attempt has not changed the node',
  shrink: 'the node is stopped; some replicas may have been removed from it',
  grow: 'the node runs, and has some of its replicas',
  'await-sync': 'the node runs, and its replicas are synchronising in the background',
};

const withoutApplication = 'RabbitMQ may be stopped on the node, whose container keeps running';
const inPlaceConditions = {
  ...conditions,
  'stop-app': withoutApplication,
  'set-aside': withoutApplication,
};

function repairTurn(engine: Engine): Turn<RepairFacts> {
  const keepsRunning = remedyOf(engine) === 'rebuild-dead';
  const inPlace = isInPlace(engine);
  return {
    steps: inPlace ? inPlaceSteps : repairSteps[remedyOf(engine)],
    look: async (context) => {
      const found = await findData(context.member, engine.run);
      const runsAloneAgain =
        inPlace &&
        found.isShutOut &&
        !(await readJoinFacts(context)).isMember &&
        (await isApplicationRunning(context.member));
      return runsAloneAgain ? { ...found, isShutOut: false } : found;
    },
    isBegun: ({ isSetAside }) => isSetAside,
    touchesIn: onlyStarts(engine) ? 'start' : keepsRunning ? 'shrink' : inPlace ? 'stop-app' : 'stop',
    stopped: async ({ context: { state } }) =>
      keepsRunning && state === 'shrink'
        ? 'the node is a member and in service; some replicas may have been removed from it'
        : (inPlace ? inPlaceConditions : conditions)[state],
  };
}
