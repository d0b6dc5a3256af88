import { backlogBlockers, stopOf } from '../../checks/preflight/backlog.ts';
import type { Verdict } from '../../checks/preflight/verdict.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { TimedOut } from '../../errors.ts';
import { consentTo, liftAccepted } from '../engine/consent.ts';
import { Paused } from '../engine/engine.ts';
import type { NodeContext } from '../engine/node-turn.ts';
import type { PollAnswer } from '../engine/wait-until.ts';

/** Seconds for which a backlog may stand still: a drain has disconnected its consumers. */
const graceSeconds = 30;

/**
 * Counts the messages that the drain or stop of `members` would delete, and waits while consumers take them. Throws Paused
 * unless the operator has accepted their loss. `mayBeBroken` lets a node that answers nothing stop.
 */
export async function assertNoBacklog(
  context: NodeContext,
  { members = [context.member], mayBeBroken }: { members?: readonly Member[]; mayBeBroken?: true } = {},
): Promise<void> {
  const { engine, member, state } = context;
  const { clock, signal, plan } = engine;
  if (plan.options.overrides.includes('message-loss')) return;
  let blockers: readonly Verdict[] = [];
  const problems = () => blockers.map(({ node, problem }) => `${node}: ${problem}`).join('; ');
  const count = async (): Promise<PollAnswer> => {
    blockers = (await backlogBlockers(members, stopOf(plan.options.kind), { clock, signal }))
      .map((finding) => liftAccepted(plan.accepted, { check: 'backlog', ...finding }))
      .filter(({ level, unchecked }) => level === 'blocker' && !(unchecked && mayBeBroken));
    const left = blockers.flatMap(({ queues = [] }) => queues).reduce((sum, one) => sum + (one.messages ?? 0), 0);
    return blockers.length === 0 || { reason: problems(), left, unit: 'messages' };
  };
  try {
    await context.wait(count, { timeout: Math.min(graceSeconds, context.timeout) }).catch((error: unknown) => {
      // A machine that does not answer gets as long as in any other step.
      if (!(error instanceof TimedOut) || !blockers.every(({ unchecked }) => unchecked)) throw error;
      return context.wait(count);
    });
  } catch (error) {
    const consent = consentTo(blockers);
    if (!(error instanceof TimedOut) || consent === undefined) throw error;
    throw new Paused(state, problems(), {
      node: member.name,
      hint: blockers[0]?.advice,
      accept: { ...consent, lead: 'To lose these messages' },
    });
  }
}
