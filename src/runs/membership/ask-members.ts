// A member that has lost its data still answers, but lists only itself and no queue. One answer therefore proves nothing.

import { explainNoAnswer, type NodeView, viewFrom } from '../../checks/facts/views.ts';
import { joinNames } from '../../checks/finding.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { CheckFailed } from '../../errors.ts';
import { commandToType } from '../../text/advice.ts';
import { Paused } from '../engine/engine.ts';
import type { NodeContext } from '../engine/node-turn.ts';

/** How the members see a node that joins or leaves. */
export interface Membership {
  /** They list it as a member. */
  readonly isMember: boolean;
  /** They see it running. */
  readonly runs: boolean;
}

/** Like `engine.fromPeers`, but skips a peer that does not list the other members. Throws the last failure. */
export const fromCluster = <T>(
  { engine, member }: NodeContext,
  ask: (peer: Member, views: readonly NodeView[]) => Promise<T>,
): Promise<T> => engine.fromPeers(member, async (peer) => ask(peer, await viewOfCluster(peer, engine.members)));

/** Asks one member. That shows a node's progress, but does not justify a step that cannot be undone. */
export const readMembership = (context: NodeContext): Promise<Membership> =>
  fromCluster(context, async (_, views) => membershipIn(views, context.member.name));

/**
 * Waits until every member answers and sees the others running. The node is a member, or runs, if any of them says so.
 * Throws TimedOut and Paused.
 */
export async function askEveryMember(context: NodeContext): Promise<Membership> {
  const { engine, member, peers } = context;
  assertPlannedCluster(context);
  let views: readonly NodeView[] = [];
  await context.wait(async () => {
    const answers = await Promise.all(
      peers.map((peer) =>
        viewOfCluster(peer, engine.members).catch((error: unknown) => {
          throw explainNoAnswer(peer.name, error, undefined);
        }),
      ),
    );
    views = answers.flat();
    const known = [...engine.members, ...engine.outsiders].map(({ name }) => name);
    const added = views.find(({ name }) => !known.includes(name));
    if (added !== undefined)
      throw new Paused(context.state, `${added.name} has joined the cluster during the run`, { node: member.name });
    const unseen = views.find(({ name, running }) => !running && peers.some((peer) => peer.name === name));
    return unseen === undefined || `a member does not see ${unseen.name} running`;
  });
  return membershipIn(views, member.name);
}

/** Throws Paused if a resumed run has learnt its members from a node that no longer knows most of them. */
export function assertPlannedCluster({ engine: { plan, members }, member, state }: NodeContext): void {
  const missing = plan.members.filter((planned) => !members.some(({ name }) => name === planned));
  if (missing.length === 0 || missing.length * 2 < plan.members.length) return;
  throw new Paused(state, `the node that answers no longer lists ${joinNames(missing)}: it may have lost its data`, {
    node: member.name,
    hint: `If they were removed on purpose, abort this run and plan again. Otherwise, resume it with -n ${missing[0]}.`,
  });
}

async function viewOfCluster(peer: Member, members: readonly Member[]): Promise<readonly NodeView[]> {
  const views = await viewFrom(peer);
  const missing = members.map(({ name }) => name).filter((name) => !views.some((view) => view.name === name));
  if (missing.length === 0) return views;
  throw new CheckFailed(`${peer.name} does not list ${joinNames(missing)} as members`, {
    node: peer.name,
    hint: `It may have lost its data. Examine it: ${commandToType('doctor', [peer.name])}`,
  });
}

function membershipIn(views: readonly NodeView[], node: string): Membership {
  const own = views.filter(({ name }) => name === node);
  return { isMember: own.length > 0, runs: own.some(({ running }) => running) };
}
