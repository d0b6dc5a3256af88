import { crashReasons } from '../checks/facts/crash-reasons.ts';
import { allowsForgedEntries } from '../checks/facts/log-entries.ts';
import type { MachineFacts } from './facts.ts';

/** Says which Raft data the latest failed boot found damaged. A full disk or a wrong owner is no damage. */
export function damagedDataIn(log: string): MachineFacts['damaged'] {
  const boot = crashReasons(log).findLast(({ kind }) => kind === 'boot');
  if (boot === undefined || !damage.test(boot.text)) return undefined;
  const lines = log.split('\n');
  const start = lines.findLastIndex((line) => line.startsWith(boot.time) && line.endsWith('> BOOT FAILED'));
  // A forged entry follows a line of 3.8. The lines of an old NODE_upgrade.log come last.
  if (allowsForgedEntries(lines.slice(0, start).join('\n'))) return undefined;
  const report = start < 0 ? '' : lines.slice(start, start + 30).join('\n');
  const system = /\{child,undefined,(quorum_queues|coordination),/.exec(report)?.[1];
  if (system === undefined) return undefined;
  return system === 'coordination' ? system : 'quorum';
}

/** From ra_log_wal.erl and OTP's dets.erl. */
const damage = /wal_checksum_validation_failure|unknown_wal_file_format|gap_detected|not_a_dets_file/;
