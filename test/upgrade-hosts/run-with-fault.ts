import type { ChildProcess } from 'node:child_process';
import { expect } from 'vitest';
import type { RunEvent } from '../../src/runs/records/event.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { installedOn, installsOn, startsOn } from './cluster-of-lab.ts';
import type { Ran, UpgradeOperator } from './upgrade-operator.ts';

/** An event of a run. Without `host`, it matches the event of any node. */
export interface Moment {
  readonly event: RunEvent['event'];
  readonly state?: string;
  readonly host?: LabHost;
}

export function isAt(now: RunEvent, { event, state, host }: Moment): boolean {
  if (now.event !== event) return false;
  const fields = now as { readonly state?: string; readonly node?: string };
  return (state === undefined || fields.state === state) && (host === undefined || fields.node === host.node);
}

/** Injects a fault at the first matching event. Suspends the run meanwhile, so that it cannot finish first. */
export async function runWithFault(
  operator: UpgradeOperator,
  argv: readonly string[],
  moment: Moment,
  fault: (node: string | undefined) => Promise<unknown>,
): Promise<Ran> {
  return runAndAct(operator, argv, moment, async (child, node) => {
    child.kill('SIGSTOP');
    try {
      await fault(node);
    } finally {
      child.kill('SIGCONT');
    }
  });
}

/** Calls `act` at the first matching event, while the run continues. */
export async function runAndAct(
  operator: UpgradeOperator,
  argv: readonly string[],
  moment: Moment,
  act: (child: ChildProcess, node: string | undefined) => Promise<unknown>,
): Promise<Ran> {
  let acted: Promise<unknown> | undefined;
  const running = operator.start(argv, (now, child) => {
    if (acted !== undefined || !isAt(now, moment)) return;
    acted = act(child, 'node' in now ? now.node : undefined);
    // The await below rethrows the error.
    acted.catch(() => {});
  });
  const ran = await running.ended;
  expect({ reached: acted !== undefined, blockers: blockersOf(ran) }, ran.stderr).toEqual({
    reached: true,
    blockers: [],
  });
  await acted;
  return ran;
}

/** Expects the run to have paused (exit code 75) for this reason, at this host if given. Returns its last event. */
export function pausedIn(ran: Ran, reason: string, host?: LabHost): Extract<RunEvent, { readonly event: 'ended' }> {
  const ended = ran.events.at(-1);
  expect({ ended, blockers: blockersOf(ran) }, ran.stderr).toMatchObject({
    blockers: [],
    ended: { event: 'ended', outcome: 'paused', reason, ...(host !== undefined && { node: host.node }) },
  });
  expect(ran.code).toBe(75);
  if (ended?.event !== 'ended') throw new Error('it has not ended');
  return ended;
}

export function expectDone(ran: Ran): void {
  const last = ran.events.at(-1);
  // Adds the run's message, hint and last wait to a failure, because the comparison omits them.
  const wait = ran.events.findLast((event) => event.event === 'waiting');
  const why = last?.event === 'ended' ? [last.message, last.hint, wait?.reason].filter(Boolean).join('\n') : '';
  const blockers = blockersOf(ran).map((blocker) => JSON.stringify(blocker));
  expect(last, [why, ...blockers, ran.stderr].join('\n')).toMatchObject({ event: 'ended', outcome: 'done' });
  expect(ran.code).toBe(0);
}

/** Returns the number of starts and installations of a host's broker, and its package status. */
export async function touchesOf(host: LabHost) {
  return { starts: await startsOn(host), installs: await installsOn(host), installed: await installedOn(host) };
}

/** Returns the blockers from before the run started. */
function blockersOf({ events }: Ran): readonly RunEvent[] {
  const begun = events.findIndex(({ event }) => event === 'started');
  return events
    .slice(0, begun === -1 ? undefined : begun)
    .filter((event) => event.event === 'verdict' && event.level === 'blocker');
}
