import { commandToType } from '../../advice.js';
import { viewFrom } from '../../checks/views.js';
import { CheckFailed, CliError } from '../../errors.js';
import type { NodeContext } from '../node-context.js';
import { Paused } from '../paused.js';
import type { Step } from '../step.js';
import { othersAreWell } from '../steps/others-are-well.js';
import { putCookie } from './cookie.js';
import { seenByAll } from './seen-by-all.js';
import { tell } from './tell.js';

/** A joining node's progress, as the members see it. */
export interface JoinFacts {
  /** The members list it as a member. */
  readonly listed: boolean;
  /** The members see it running. */
  readonly runs: boolean;
}

/** Asks a member about the joining node. Throws if none answers. */
export async function lookAtNewcomer({ member, engine }: NodeContext): Promise<JoinFacts> {
  const views = await engine.fromPeers(member, viewFrom);
  const own = views.find(({ name }) => name === member.name);
  return { listed: own !== undefined, runs: own?.running === true };
}

const gate: Step<JoinFacts> = {
  state: 'gate',
  isDone: ({ listed }) => listed,
  perform: async (context) => {
    await context.engine.lock.check();
    await context.wait(() => othersAreWell(context));
  },
};

/** With --sync-cookie, installs the cluster's cookie and restarts the broker. */
const syncCookie: Step<JoinFacts> = {
  state: 'sync-cookie',
  applies: ({ engine }) => engine.plan.options.syncCookie === true,
  isDone: ({ listed }) => listed,
  perform: putCookie,
};

/** Deletes the node's data, but only if it is not a member and the run still holds the lock. */
const reset: Step<JoinFacts> = {
  state: 'reset',
  isDone: ({ listed }) => listed,
  perform: async (context) => {
    const { member, engine } = context;
    await tell(context, member, 'rabbitmqctl', 'stop_app');
    await engine.lock.check();
    if ((await lookAtNewcomer(context)).listed) {
      throw new Paused('reset', `${member.name} became a member in the meantime`, { node: member.name });
    }
    await tell(context, member, 'rabbitmqctl', 'reset');
  },
};

const join: Step<JoinFacts> = {
  state: 'join',
  isDone: ({ listed }) => listed,
  perform: async (context) => {
    const { member, engine } = context;
    await engine.lock.check();
    const seed = await engine.fromPeers(member, async (peer) => {
      await viewFrom(peer);
      return peer.name;
    });
    try {
      await tell(context, member, 'rabbitmqctl', 'join_cluster', seed);
    } catch (error) {
      // The join may have succeeded anyway: the connection dropped, or an earlier attempt completed.
      if (!(error instanceof CliError) || !(await lookAtNewcomer(context)).listed) throw error;
    }
  },
};

const startApp: Step<JoinFacts> = {
  state: 'start-app',
  isDone: ({ listed, runs }) => listed && runs,
  perform: async (context) => {
    const { member } = context;
    try {
      await tell(context, member, 'rabbitmqctl', 'start_app');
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
  perform: (context) => seenByAll(context),
};

/** The steps that make a node a member. */
export const joinSteps: readonly Step<JoinFacts>[] = [gate, syncCookie, reset, join, startApp, awaitJoined];
