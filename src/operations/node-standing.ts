import type { NodeProgress } from './event.js';
import { isReplaced } from './node-facts.js';
import type { RunOptions } from './run-options.js';
import type { MemberSurvey, Survey } from './survey.js';

/** Returns a node's progress before the run starts. In a restart every node gets a turn. */
export function initialProgress(
  { probe, installed, candidate, overview }: MemberSurvey,
  { kind }: RunOptions,
): NodeProgress {
  if (kind !== 'upgrade' || probe === undefined || installed === undefined || candidate === undefined) return 'to-do';
  const isRunning = probe.service === 'active' || (probe.service === 'unknown' && overview !== undefined);
  if (isRunning && isReplaced(probe, undefined, installed, candidate)) return 'done';
  return installed.version === candidate ? 'half-way' : 'to-do';
}

/** Returns the members that get a turn: selected and not yet done. */
export const pendingMembers = ({ members }: Survey, options: RunOptions): readonly MemberSurvey[] =>
  members.filter(
    (surveyed) => (options.nodes?.includes(surveyed.name) ?? true) && initialProgress(surveyed, options) !== 'done',
  );
