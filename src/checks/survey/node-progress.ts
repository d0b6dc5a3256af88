import { isUpgrade } from '../../cluster/runs/run-kind.js';
import type { RunOptions } from '../../cluster/runs/run-options.js';
import { type BrokerProbe, isSameInstance } from '../../ssh/broker-service.js';
import type { InstalledPackages } from '../../ssh/packages/package-manager.js';
import type { MemberSurvey, Survey } from './survey.js';

/** A node's progress in a run. */
export type NodeProgress = 'to-do' | 'half-way' | 'done';

/** Returns a node's progress before the run starts. In a restart every node gets a turn. */
export function initialProgress(
  { probe, installed, candidate, overview }: MemberSurvey,
  { kind }: RunOptions,
): NodeProgress {
  if (!isUpgrade(kind) || probe === undefined || installed === undefined || candidate === undefined) return 'to-do';
  const isRunning = probe.service === 'active' || (probe.service === 'unknown' && overview !== undefined);
  if (isRunning && isReplaced(probe, undefined, installed, candidate)) return 'done';
  return installed.version === candidate ? 'half-way' : 'to-do';
}

/** Returns the members that get a turn: selected and not yet done. */
export const pendingMembers = ({ members }: Survey, options: RunOptions): readonly MemberSurvey[] =>
  members.filter(
    (surveyed) => (options.nodes?.includes(surveyed.name) ?? true) && initialProgress(surveyed, options) !== 'done',
  );

/** True if the broker started after the target package was installed or, in a restart, is a new process. */
export function isReplaced(
  probe: BrokerProbe,
  instance: string | undefined,
  installed: InstalledPackages | undefined,
  candidate: string | undefined,
): boolean {
  if (probe.instance === undefined) return false;
  if (installed === undefined) return instance === undefined || !isSameInstance(probe.instance, instance);
  if (probe.version !== undefined && probe.version !== installed.rabbitmq) return false;
  // Both times come from that machine's clock, in whole seconds.
  return installed.version === candidate && (probe.startedAt ?? 0) >= installed.installedAt - 1;
}
