import type { FeatureFlag } from '../../api/feature-flags.ts';
import type { ClusterNode } from '../../api/nodes.ts';
import type { Overview } from '../../api/overview.ts';
import type { Queue } from '../../api/queues.ts';
import type { CurrentUser } from '../../api/users.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { isUpgrade } from '../../cluster/stored-runs/run-kind.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import type { CliError } from '../../errors.ts';
import { type BrokerProbe, isSameInstance } from '../../machines/broker/broker-service.ts';
import {
  hasTarget,
  type InstalledPackages,
  type Package,
  type PackageChange,
  type PackageTarget,
  rabbitVersion,
} from '../../machines/packages/package-manager.ts';
import { partitionHandlingOf, type Setting, settingsOf } from '../../versions/config-settings.ts';
import { hasKhepri } from '../../versions/khepri.ts';
import type { ObjectFilter } from '../features/features.ts';
import { distinctVersions } from '../nodes/versions.ts';
import { joinFiles, nextBootFiles, type SettingsOnNode } from './next-boot.ts';

/** The facts about one member before any change. A field is undefined if it could not be fetched; `problems` says why. */
export interface MemberSurvey {
  readonly member: Member;
  readonly name: string;
  /** From its own listener. */
  readonly overview: Overview | undefined;
  /** All nodes as this one sees them. */
  readonly view: readonly ClusterNode[] | undefined;
  readonly probe: BrokerProbe | undefined;
  readonly installed: InstalledPackages | undefined;
  /** The exact package version that the target resolves to on this machine. Undefined for a restart. */
  readonly candidate: string | undefined;
  /** The Erlang packages that the run installs with the candidate, if it chooses them. */
  readonly erlang?: readonly Package[] | undefined;
  /** The older versions that a pin would bring back after the run. */
  readonly pinned?: readonly Package[] | undefined;
  /** The package changes that installing the candidate would make. */
  readonly changes: readonly PackageChange[] | undefined;
  /** The node's configuration files on disk. `nextBootFiles` lists them in boot order. */
  readonly settings?: SettingsOnNode;
  /** What the next boot reads, joined by format. Never shown, because it may hold secrets. */
  readonly files: Readonly<Record<'rabbitmq.conf' | 'advanced.config' | 'enabled_plugins', string>> | undefined;
  readonly disk: Disk | undefined;
  /** The unit that needrestart would restart by itself. */
  readonly needrestart?: string | undefined;
  readonly problems: readonly SurveyProblem<MemberTopic>[];
}

/** In bytes. */
export interface Disk {
  /** Size of the data directory; undefined if it is missing or takes too long to measure. */
  readonly data: number | undefined;
  /** Free space on the data's file system. */
  readonly free: number;
  /** With less free space, RabbitMQ blocks publishers on all nodes. Undefined if the node does not report it. */
  readonly freeLimit?: number;
  /** Free space for downloading and unpacking packages. */
  readonly freeForPackages: number;
  /** Whether the data directory that the node reports exists here. If not, this is another node's machine. */
  readonly isHere: boolean | undefined;
  /** Whether a copy of /var/lib/rabbitmq/mnesia holds the data: it is there, not behind a symlink or on its own disk. */
  readonly canBeKept: boolean;
  /** The data is there, except for quorum queues, streams or the write-ahead log. A cold backup follows these. */
  readonly hasMovedParts?: boolean;
  /** Set if the data is elsewhere, and a copy can be kept beside it. */
  readonly moved?: MovedData | undefined;
}

/** The paths of a node's data outside the packages' layout, with symlinks resolved. */
export interface MovedData {
  readonly directory: string;
  /** The list of enabled feature flags, which RabbitMQ keeps outside the data directory. */
  readonly flagsFile: string;
}

/** In reporting order, root causes first: a failure of the machine also fails the package queries. */
export const memberTopics = ['http', 'ssh', 'sudo', 'files', 'packages', 'candidate'] as const;
export type MemberTopic = (typeof memberTopics)[number];
export type ClusterTopic = 'flags' | 'queues' | 'user';

export interface SurveyProblem<What> {
  readonly what: What;
  readonly error: CliError;
}

/** The input of the checks, collected from all members in parallel. */
export interface Survey {
  readonly members: readonly MemberSurvey[];
  readonly flags: readonly FeatureFlag[] | undefined;
  readonly queues: readonly Queue[] | undefined;
  /** The authenticated user of the HTTP API. */
  readonly user: CurrentUser | undefined;
  readonly problems: readonly SurveyProblem<ClusterTopic>[];
  /**
   * Set if the checks judge a later hop. True for the mirrored queues and mirroring policies, which must be gone by then
   * and have checks of their own.
   */
  readonly isGoneByThen?: ObjectFilter;
}

/** Returns the node's RABBITMQ_MNESIA_BASE, if it is not the packages' default. */
export function customDataBase({ name, view }: MemberSurvey): string | undefined {
  const directory = view?.find((node) => node.name === name)?.db_dir;
  if (!directory?.endsWith(`/${name}`)) return undefined;
  const base = directory.slice(0, -name.length - 1);
  return base === '/var/lib/rabbitmq/mnesia' ? undefined : base;
}

export const knowsPartitions = ({ view }: MemberSurvey): boolean =>
  view?.some(({ partitions }) => partitions !== undefined) === true;

/** Returns the RabbitMQ version of the target; undefined for a restart or if unknown. */
export function targetVersion({ members }: Survey, { kind, target }: RunOptions): string | undefined {
  if (!isUpgrade(kind)) return undefined;
  const candidate = members.find((member) => member.candidate !== undefined)?.candidate ?? target ?? '';
  const version = rabbitVersion(candidate);
  return /^\d+\.\d+\.\d+/.test(version) ? version : undefined;
}

/** Returns the distinct running versions, lowest first. */
export function runningVersions({ members }: Survey): readonly string[] {
  return distinctVersions(members.map(({ overview }) => overview?.rabbitmq_version));
}

/** Returns the lowest running version; undefined if no node reports one. */
export const sourceVersion = (survey: Survey): string | undefined => runningVersions(survey)[0];

/** True if the cluster serves only while a majority of its nodes runs: with Khepri or pause_minority. */
export const needsMajority = (survey: Survey): boolean =>
  hasKhepri(survey) ||
  survey.members.flatMap(settingsDuringRun).some((settings) => partitionHandlingOf(settings).mode === 'pause_minority');

/**
 * Returns the settings of the next boot, and those of the files that the running broker has read. A setting that reacts
 * to a stopped peer matters in both, because a node keeps the old files' settings until its own turn.
 */
export function settingsDuringRun({ name, view, files, settings }: MemberSurvey): readonly (readonly Setting[])[] {
  if (files === undefined) return [];
  const loaded = view?.find((node) => node.name === name)?.config_files;
  const running = loaded && settings && nextBootFiles(settings).filter(({ path }) => loaded.includes(path));
  return [files, ...(running ? [joinFiles(running)] : [])].map(settingsOf);
}

/** A node's progress in a run. */
export type NodeProgress = 'to-do' | 'half-way' | 'done';

/** Returns a node's progress before the run starts. In a restart every node gets a turn. */
export function initialProgress(
  { probe, installed, candidate, erlang, overview }: MemberSurvey,
  { kind, erlang: wanted }: RunOptions,
): NodeProgress {
  if (!isUpgrade(kind) || probe === undefined || installed === undefined || candidate === undefined) return 'to-do';
  // The wanted Erlang is unavailable, which the checks report only for a node that gets a turn.
  if (wanted !== undefined && erlang === undefined) return 'to-do';
  const isRunning = probe.service === 'active' || (probe.service === 'unknown' && overview !== undefined);
  if (isRunning && isReplaced(probe, undefined, installed, { candidate, erlang })) return 'done';
  return hasTarget(installed, { candidate, erlang }) ? 'half-way' : 'to-do';
}

/** Returns the members that get a turn: selected and not yet done. */
export const pendingMembers = ({ members }: Survey, options: RunOptions): readonly MemberSurvey[] =>
  members.filter(
    (surveyed) => (options.nodes?.includes(surveyed.name) ?? true) && initialProgress(surveyed, options) !== 'done',
  );

/** True if the broker started after the target packages were installed or, in a restart, is a new process. */
export function isReplaced(
  probe: BrokerProbe,
  instance: string | undefined,
  installed: InstalledPackages | undefined,
  target: PackageTarget,
): boolean {
  if (probe.instance === undefined) return false;
  if (installed === undefined) return instance === undefined || !isSameInstance(probe.instance, instance);
  if (probe.version !== undefined && probe.version !== installed.rabbitmq) return false;
  const erlangAt = target.erlang === undefined ? 0 : (installed.erlangInstalledAt ?? Number.POSITIVE_INFINITY);
  // All times come from that machine's clock, in whole seconds.
  return hasTarget(installed, target) && (probe.startedAt ?? 0) >= Math.max(installed.installedAt, erlangAt) - 1;
}
