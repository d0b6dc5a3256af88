import { commandToType } from '../../advice.js';
import { viewFrom } from '../../checks/views.js';
import { CheckFailed, CliError } from '../../errors.js';
import type { NodeContext } from '../node-context.js';
import { Paused } from '../paused.js';
import type { Step } from '../step.js';
import { checkPeersHealthy } from '../steps/others-are-well.js';
import { installCookie } from './cookie.js';
import { awaitSeenByAll } from './seen-by-all.js';
import { runStepTool } from './tell.js';

/** A joining node's progress, as the members see it. */
export interface JoinFacts {
  /** The members list it as a member. */
  readonly isMember: boolean;
  /** The members see it running. */
  readonly runs: boolean;
}

/** Asks a member about the joining node. Throws if none answers. */
export async function readJoinFacts({ member, engine }: NodeContext): Promise<JoinFacts> {
  const views = await engine.fromPeers(member, viewFrom);
  const view = views.find(({ name }) => name === member.name);
  return { isMember: view !== undefined, runs: view?.running === true };
}

const gate: Step<JoinFacts> = {
  state: 'gate',
  isDone: ({ isMember: listed }) => listed,
  perform: async (context) => {
    await context.engine.lock.check();
    await context.wait(() => checkPeersHealthy(context));
  },
};

/** With --sync-cookie, installs the cluster's cookie and restarts the broker. */
const syncCookie: Step<JoinFacts> = {
  state: 'sync-cookie',
  applies: ({ engine }) => engine.plan.options.syncCookie === true,
  isDone: ({ isMember: listed }) => listed,
  perform: installCookie,
};

/** Deletes the node's data, but only if it is not a member and the run still holds the lock. */
const reset: Step<JoinFacts> = {
  state: 'reset',
  isDone: ({ isMember: listed }) => listed,
  perform: async (context) => {
    const { member, engine } = context;
    await runStepTool(context, member, 'rabbitmqctl', 'stop_app');
    await engine.lock.check();
    if ((await readJoinFacts(context)).isMember) {
      throw new Paused('reset', `${member.name} became a member in the meantime`, { node: member.name });
    }
    await runStepTool(context, member, 'rabbitmqctl', 'reset');
  },
};

const join: Step<JoinFacts> = {
  state: 'join',
  isDone: ({ isMember: listed }) => listed,
  perform: async (context) => {
    const { member, engine } = context;
    await engine.lock.check();
    const seed = await engine.fromPeers(member, async (peer) => {
      await viewFrom(peer);
      return peer.name;
    });
    try {
      await runStepTool(context, member, 'rabbitmqctl', 'join_cluster', seed);
    } catch (error) {
      // The join may have succeeded anyway: the connection dropped, or an earlier attempt completed.
      if (!(error instanceof CliError) || !(await readJoinFacts(context)).isMember) throw error;
    }
  },
};

const startApp: Step<JoinFacts> = {
  state: 'start-app',
  isDone: ({ isMember: listed, runs }) => listed && runs,
  perform: async (context) => {
    const { member } = context;
    try {
      await runStepTool(context, member, 'rabbitmqctl', 'start_app');
    } catch (error) {
      if (!(error instanceof CheckFailed)) throw error;
      throw new CheckFailed(`${member.name} is a member, but does not start`, {
        ...{ node: member.name, cause: error },
        hint: `${error.hint ?? error.message}\nThe other members already list it. If you cannot start it, abort this run, then remove the node: ${commandToType('remove-node', [member.name])}`,
      });
    }
  },
};

/** Waits until every member and the node itself confirm the join. */
const awaitJoined: Step<JoinFacts> = {
  state: 'await-rejoin',
  isDone: () => false,
  perform: (context) => awaitSeenByAll(context),
};

/** The steps that make a node a member. */
export const joinSteps: readonly Step<JoinFacts>[] = [gate, syncCookie, reset, join, startApp, awaitJoined];
