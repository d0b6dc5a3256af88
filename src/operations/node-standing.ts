import type { NodeStanding } from './event.js';
import { isReplaced } from './node-facts.js';
import type { RunOptions } from './run-options.js';
import type { MemberSurvey, Survey } from './survey.js';

/** Returns a node's progress before the run starts. In a restart every node gets a turn. */
export function standingOf(
  { probe, installed, candidate, overview }: MemberSurvey,
  { kind }: RunOptions,
): NodeStanding {
  if (kind !== 'upgrade' || probe === undefined || installed === undefined || candidate === undefined) return 'to-do';
  const runs = probe.service === 'active' || (probe.service === 'unknown' && overview !== undefined);
  if (runs && isReplaced(probe, undefined, installed, candidate)) return 'done';
  return installed.version === candidate ? 'half-way' : 'to-do';
}

/** Returns the members that get a turn: selected and not yet done. */
export const turnsOf = ({ members }: Survey, options: RunOptions): readonly MemberSurvey[] =>
  members.filter((of) => (options.nodes?.includes(of.name) ?? true) && standingOf(of, options) !== 'done');
