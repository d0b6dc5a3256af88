import { isDrained } from '../../checks/facts/views.ts';
import { isReplaced } from '../../checks/survey/survey.ts';
import { type BrokerProbe, isSameInstance } from '../../machines/broker/broker-service.ts';
import { hasTarget, type InstalledPackages, type PackageTarget } from '../../machines/packages/package-manager.ts';
import type { JobState } from '../../ssh/launcher.ts';
import { commandToType } from '../../text/advice.ts';
import { Paused } from './engine.ts';
import { jobName } from './job.ts';
import type { NodeContext } from './node-turn.ts';

/**
 * A node's observed progress. A resumed run relies on this, never on the journal.
 * - `untouched`: the old process runs
 * - `drained`: it runs under maintenance
 * - `stopping`: a stop was requested
 * - `down`: no process runs
 * - `starting`: a start was requested
 * - `replaced`: the new process runs
 */
export type Phase = 'untouched' | 'drained' | 'stopping' | 'down' | 'starting' | 'replaced';

export interface NodeFacts {
  readonly phase: Phase;
  /** The target package is fully installed and no installation is running. Always true for a restart. */
  readonly onTarget: boolean;
  /** The node runs under maintenance, with either the old or the new process. */
  readonly drained: boolean;
  /** The states of this run's jobs on the machine. A reboot clears them. */
  readonly jobs: Jobs;
  /** As in `BrokerProbe`. */
  readonly bootLoop?: boolean | undefined;
}

export type Jobs = Readonly<Record<'stop' | 'install' | 'start', JobState>>;

const phaseOrder: readonly Phase[] = ['untouched', 'drained', 'stopping', 'down', 'starting', 'replaced'];

/** True if the node has reached or passed this phase. */
export const hasReachedPhase = ({ phase }: NodeFacts, wanted: Phase): boolean =>
  phaseOrder.indexOf(phase) >= phaseOrder.indexOf(wanted);

/** Inspects the node's machine and asks a peer for the remaining facts. Throws if either fails. */
export async function inspectNode(context: NodeContext): Promise<NodeFacts> {
  const { member, plan, engine } = context;
  const job = (state: 'stop' | 'install' | 'start') => member.launcher.state(jobName(engine, state, member.name));
  const [probe, stop, install, start, installed] = await Promise.all([
    member.service.probe(),
    job('stop'),
    job('install'),
    job('start'),
    engine.spec.upgradesPackages ? member.packages.installed() : undefined,
  ]);
  if (installed !== undefined) assertJournalIsCurrent(context, installed);
  const onTarget = installed === undefined || isOnTarget(installed, plan, install);
  const replaced =
    isReplaced(probe, plan.instance, installed, plan) ||
    (onTarget && start.state === 'succeeded' && isNewInstance(probe, plan.instance));
  const jobs = { stop, install, start };
  // systemd will start the installed version.
  const willStart = start.state !== 'absent' || (installed !== undefined && onTarget);
  const phase = phaseOf(probe, jobs, replaced, willStart);
  const isRunning = phase === 'untouched' || phase === 'replaced';
  const drained = isRunning && context.peers.length > 0 && (await isDrained(member, context.peers));
  return {
    phase: drained && phase === 'untouched' ? 'drained' : phase,
    drained,
    onTarget,
    jobs,
    bootLoop: probe.bootLoop,
  };
}

/** An interrupted installation leaves `4.0.5-5 (unpacked)` with apt, and `4.0.5-1 and 4.0.9-1` with dnf. */
const versionsIn = (text: string): readonly string[] => text.replace(/ \(.*\)$/, '').split(' and ');

/** While the only node is down, its lock cannot tell that another machine has ended this run and upgraded further. */
function assertJournalIsCurrent({ engine, member, plan, state }: NodeContext, { version }: InstalledPackages): void {
  if (engine.cluster.journaledLocks === undefined) return;
  const own = [...versionsIn(plan.installed), plan.candidate];
  if (versionsIn(version).every((one) => own.includes(one))) return;
  const message = `${member.name} has ${version}. This run neither found that version there nor installed it, so something else may have changed the node`;
  throw new Paused(state, message, {
    node: member.name,
    hint: `If a later run has stopped the node, continue that run on its machine. Otherwise, start the node first: ${commandToType('start-node', [member.name])}`,
  });
}

/**
 * Detects a process started by this run without timestamps: if the clock was set back, the start looks older than the
 * installation.
 */
const isNewInstance = ({ instance }: BrokerProbe, before: string | undefined): boolean =>
  instance !== undefined && before !== undefined && !isSameInstance(instance, before);

/** True if the target packages are installed and their install job is neither running nor failed. */
function isOnTarget(installed: InstalledPackages, target: PackageTarget, install: JobState): boolean {
  return hasTarget(installed, target) && install.state !== 'running' && install.state !== 'failed';
}

function phaseOf(probe: BrokerProbe, jobs: Jobs, replaced: boolean, willStart: boolean): Phase {
  const activating = probe.service === 'activating';
  // No process exists between two start attempts of systemd.
  if (jobs.start.state === 'running' || (activating && (replaced || (willStart && probe.instance === undefined)))) {
    return 'starting';
  }
  if (replaced && probe.service !== 'deactivating') return 'replaced';
  if (jobs.stop.state === 'running' || probe.service === 'deactivating') return 'stopping';
  const isRunning =
    probe.service === 'active' || activating || (probe.service === 'unknown' && probe.instance !== undefined);
  return isRunning ? 'untouched' : 'down';
}
