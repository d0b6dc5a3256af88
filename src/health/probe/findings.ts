// What the report of `health` says about the probe.

import { ApiUnavailable } from '../../api/errors.ts';
import type { HealthFinding } from '../../checks/finding.ts';
import { type CliError, NotPermitted } from '../../errors.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { Blocked, type Step, type Trip } from './round-trip.ts';

const failed: Readonly<Record<Step, string>> = {
  connect: 'could not connect over AMQP',
  declare: 'could not declare a queue',
  publish: 'got no confirm for its message',
  consume: 'could not consume its confirmed message',
};

/** One finding for all types that fail on a node in the same way. `ifRefused` replaces the advice for missing permissions. */
export function tripFindings(trips: readonly Trip[], ifRefused?: string): readonly HealthFinding[] {
  const keyOf = ({ node, failure }: Trip) => JSON.stringify([node, failure?.step, failure?.error.message]);
  return trips.flatMap((trip) => {
    const { node, failure } = trip;
    const same = trips.filter((other) => keyOf(other) === keyOf(trip));
    if (failure === undefined || same[0] !== trip) return [];
    const types = same.map(({ type }) => type);
    const lead = failure.error instanceof ApiUnavailable ? 'the HTTP API, which names the port, does not answer: ' : '';
    const problem = `the probe ${failed[failure.step]} (${types.join(', ')}): ${lead}${failure.error.message}`;
    const advice = (failure.error instanceof NotPermitted && ifRefused) || adviceFor(failure, node, types);
    return [{ check: 'probe', level: 'critical', ...(node && { node }), problem, advice }];
  });
}

function adviceFor({ step, error }: NonNullable<Trip['failure']>, node: string | undefined, types: string[]): string {
  if (error instanceof Blocked) return 'No client can publish until the alarm ends. The check "alarms" names its node.';
  if (error instanceof NotPermitted)
    return error.hint ?? "The user needs the permissions configure, write and read in the probe's virtual host.";
  return lines(
    step === 'connect' &&
      'The node must run, be out of maintenance mode, and have its AMQP port open to this machine. --tunnel connects through SSH, and --amqp-url tries another address.',
    step !== 'connect' &&
      types.join() === 'stream' &&
      'Streams replicate over ports of their own, by default 6000 to 6500. These must be open between all nodes.',
    `doctor does not repeat the probe, but shows the errors in the broker's log: ${commandToType('doctor', node === undefined ? [] : [node])}`,
  );
}

export const notStarted = ({ message, hint }: CliError): HealthFinding => ({
  check: 'probe',
  level: 'critical',
  problem: `the probe could not start, so no message was sent: ${message}`,
  advice:
    hint ??
    'Solve the other findings first. If the cluster is only slow, give the probe more time with --timeout.\nIf the broker creates the virtual host of this probe later, the next probe deletes it.',
});

export const leftBehind = (what: string, { message }: CliError): HealthFinding => ({
  check: 'probe',
  level: 'warning',
  problem: `${what} could not be deleted: ${message}`,
  advice: `The next probe tries again: ${commandToType('health', [], { probe: true })}`,
});
