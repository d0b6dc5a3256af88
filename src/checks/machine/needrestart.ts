import { commandToType, lines } from '../../text/advice.ts';
import type { Wording } from '../finding.ts';

/** Reads the line of scripts/needrestart.sh: the unit that needrestart would restart, or `unknown`. */
export const needrestartIn = (output: string): string | undefined => /^Needrestart=(\S+)$/m.exec(output)?.[1];

/** A fix of libc or OpenSSL reaches all machines on the same day, so such restarts can take the majority. */
export function describeNeedrestart(unit: string): Wording {
  if (unit === 'unknown')
    return {
      problem: 'needrestart may restart the broker by itself: the files in /etc/needrestart cannot be evaluated',
    };
  const name = unit.replace(/(@.*)?\.service$/, '').replace(/[^\w-]/g, '\\$&');
  return {
    problem: 'needrestart restarts the broker after each update of a library, without a drain or a check of quorum',
    advice: lines(
      `Put this line into /etc/needrestart/conf.d/rabbitmq.conf: $nrconf{override_rc}{qr(^(${name}|epmd))} = 0;`,
      `After updates, restart the nodes in turn: ${commandToType('rolling-restart', [], { 'if-needed': true })}`,
    ),
  };
}
