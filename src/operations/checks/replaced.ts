import type { Leaver } from '../membership/leaver.js';
import type { Check } from './check.js';
import { leaverChecks } from './leaver.js';

/**
 * Checks for a node being replaced: the same as for a leaving node. However, replicated queues first get a replica on
 * the joining node, so they are not lost if the leaving node is running.
 */
export function replacedChecks(leaver: Leaver): Readonly<Record<string, Check>> {
  const { runs, copies } = leaver;
  const kept = copies?.filter(({ type }) => type === 'classic' || !runs);
  const checks = leaverChecks(leaver);
  const only = leaverChecks({ ...leaver, copies: kept })['only-copy'];
  return only === undefined ? checks : { ...checks, 'only-copy': only };
}
