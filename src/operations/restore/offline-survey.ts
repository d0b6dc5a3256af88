import { messageOf, type Wording } from '../../checks/finding.ts';
import type { RunCheckName } from '../../checks/preflight/run-checks.ts';
import type { Verdict } from '../../checks/preflight/verdict.ts';
import { inspectMachine } from '../../checks/survey/joining-and-leaving.ts';
import { readStoppedMachine, type StoppedMachine } from '../../checks/survey/stopped-machine.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { CliError, DataError, Defect, UsageError } from '../../errors.ts';
import { type BrokerProbe, brokerUnit } from '../../machines/broker/broker-service.ts';
import { type BackedUpNode, type Manifest, namesNodeOf } from '../../runs/backup-files/backup-directory.ts';
import { type DataPlaces, readDataPlaces } from '../../runs/backup-files/data-places.ts';
import { findCustomBase, findCustomDataLocation, isDataRestored } from '../../runs/backup-files/node-data.ts';
import { verifyBackupParts } from '../../runs/backup-files/verify.ts';
import { applyOverrides } from '../../runs/planning/preflight.ts';
import { openOutsiders } from '../../runs/reach/open-members.ts';
import { commandOnMachine, commandToType, lines } from '../../text/advice.ts';
import { compareVersions, seriesOf } from '../../versions/capabilities.ts';
import { type CookieHolder, type CookiePlan, cookieVerdicts, planCookies } from './cookies.ts';
import { missingFileVerdicts } from './missing-files.ts';
import { lackingParts, lackingTypeVerdicts, partObstacles, partsCheck } from './moved-parts.ts';
import { hasPart } from './options.ts';
import { addedFileVerdicts, findChangedFiles } from './survey.ts';
import { findOccupant, findUse, mayRun } from './unused-broker.ts';

/** A node of the backup, and what its machine needs. */
export interface OfflineNode extends CookieHolder {
  readonly node: BackedUpNode;
  /** Undefined if the machine could not be checked. */
  readonly probe?: BrokerProbe;
  readonly machine?: StoppedMachine;
  /** The name of a broker to stop first. */
  readonly occupant?: string | undefined;
  /** The configuration files to write. */
  readonly files: readonly string[];
  readonly needsData: boolean;
  readonly verdicts: readonly Verdict[];
}

export interface OfflineSurvey {
  readonly manifest: Manifest;
  readonly nodes: readonly OfflineNode[];
  readonly cookies: CookiePlan;
  readonly verdicts: readonly Verdict[];
}

/**
 * Checks the backup and the machines over SSH alone. Throws DataError if data is wanted from a backup without it, and
 * UsageError for nodes that the backup lacks.
 */
export async function surveyOffline(cluster: Cluster, manifest: Manifest, options: RunOptions): Promise<OfflineSurvey> {
  const selected = selectNodes(cluster, manifest, options);
  const names = selected.map(({ name }) => name);
  const members = await openOutsiders(cluster, names, options);
  const archivedTypes = new Set<string>();
  const backupVerdicts = await verifyBackupParts(options.backupDir ?? '', {
    onData: ({ replicas }) => {
      for (const type of replicas.values()) archivedTypes.add(type);
    },
    data: hasPart(options, 'data') ? selected : [],
    configuration: hasPart(options, 'configuration') ? selected : [],
  });
  const isIntact = backupVerdicts.every(({ level }) => level !== 'blocker');
  const nodes = await Promise.all(
    selected.map((node, index) => {
      const member = members[index];
      if (member === undefined) throw new Defect(`${node.name} was not opened`);
      return surveyMachine({ member, node, names, options, isIntact });
    }),
  );
  const cookies = planCookies(nodes.every(({ machine }) => machine !== undefined) ? nodes : []);
  const verdicts = [
    ...backupVerdicts,
    ...(isIntact && hasPart(options, 'data')
      ? await lackingTypeVerdicts(options.backupDir ?? '', manifest, archivedTypes)
      : []),
    ...nodes.flatMap((entry) => entry.verdicts),
    ...cookieVerdicts(cookies),
    ...newMemberVerdicts(
      nodes.flatMap(({ machine }) => machine?.members ?? []),
      selected,
    ),
  ];
  return { manifest, nodes, cookies, verdicts: applyOverrides(verdicts, options) };
}

function selectNodes(cluster: Cluster, { nodes }: Manifest, options: RunOptions): readonly BackedUpNode[] {
  const withoutData = nodes.filter(({ data }) => data === undefined).map(({ name }) => name);
  if (hasPart(options, 'data') && withoutData.length > 0) {
    throw new DataError(`the backup has no data for ${withoutData.join(', ')}`, {
      hint: `Only a backup taken with --cold contains node data.\n${withoutDataAdvice(options)}`,
    });
  }
  const names = nodes.map(({ name }) => name);
  const listing = `The backup has ${names.join(', ')}.`;
  const unknown = options.nodes?.find((name) => !names.includes(name));
  if (unknown !== undefined) throw new UsageError(`${unknown} is not in the backup`, { hint: listing });
  // The backup names the machines, so that of another cluster would change that cluster.
  if (hasPart(options, 'configuration') && !namesNodeOf(cluster, nodes))
    throw new UsageError(`the backup has no node of ${cluster.name}`, {
      hint: `${listing} Select their cluster with -C, or one of them with -n.`,
    });
  return nodes.filter(({ name }) => options.nodes?.includes(name) ?? true);
}

export const newMachinesAdvice = (nodes: readonly BackedUpNode[], options: RunOptions): string =>
  nodes.every(({ data }) => data !== undefined)
    ? `On new machines, restore the data too: ${fullRestoreCommand(options)}`
    : withoutDataAdvice(options);

const withoutDataAdvice = ({ backupDir = '' }: RunOptions): string =>
  `On new machines, first form a cluster with create-cluster, then run: ${commandToType('restore', [backupDir], { definitions: true, configuration: true })}`;

const fullRestoreCommand = ({ backupDir = '' }: RunOptions): string =>
  commandToType('restore', [backupDir], { configuration: true, data: true });

interface Subject {
  readonly member: Member;
  readonly node: BackedUpNode;
  /** All nodes that are restored. */
  readonly names: readonly string[];
  readonly options: RunOptions;
  /** A damaged backup already has a blocker, and may be unreadable. */
  readonly isIntact: boolean;
}

const blocker = ({ node }: Subject, check: RunCheckName, wording: Wording): Verdict => ({
  check,
  level: 'blocker',
  node: node.name,
  ...wording,
});

async function surveyMachine(subject: Subject): Promise<OfflineNode> {
  const { member, node, options } = subject;
  const nothing = { member, node, files: [], needsData: false, cookie: undefined, neighbours: [] };
  try {
    const [probe, installed, changed] = await Promise.all([
      member.service.probe(),
      member.packages.installed(),
      findChangedFiles(member, node),
    ]);
    const data = hasPart(options, 'data') ? await surveyData(subject, probe) : undefined;
    return {
      ...nothing,
      ...data,
      probe,
      files: hasPart(options, 'configuration') ? changed : [],
      verdicts: [
        ...(data?.verdicts ?? []),
        ...versionVerdicts(subject, installed.rabbitmq),
        ...(await fileVerdicts(subject, changed)),
      ],
    };
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return { ...nothing, verdicts: [blocker(subject, 'reach', { problem: error.message, advice: error.hint })] };
  }
}

function versionVerdicts(subject: Subject, installed: string): readonly Verdict[] {
  const { node, options } = subject;
  if (seriesOf(installed) === seriesOf(node.rabbitmq)) {
    // Patch releases have raised the formats of quorum queues and streams.
    if (!hasPart(options, 'data') || compareVersions(installed, node.rabbitmq) >= 0) return [];
    const problem = `RabbitMQ ${installed} is installed, and may be unable to read the data of ${node.rabbitmq}`;
    const advice = 'Install that release or a later one of its series';
    return [{ ...blocker(subject, 'versions', { problem, separator: '. ', advice }), override: 'version-skew' }];
  }
  const problem = `RabbitMQ ${installed} is installed, but the backup is from ${node.rabbitmq}`;
  const verdict = blocker(subject, 'versions', { problem });
  return [hasPart(options, 'data') ? verdict : { ...verdict, override: 'version-skew' }];
}

async function fileVerdicts(
  { member, node, options, isIntact }: Subject,
  changed: readonly string[],
): Promise<readonly Verdict[]> {
  if (hasPart(options, 'configuration')) {
    const missing = isIntact ? await missingFileVerdicts(options.backupDir ?? '', member, node) : [];
    return [...missing, ...(await addedFileVerdicts(member, node))];
  }
  if (changed.length === 0) return [];
  const problem = `these files are missing or differ from the backup: ${changed.join(', ')}`;
  const advice = `To restore them too, as a new machine needs: ${fullRestoreCommand(options)}`;
  return [{ check: 'files', level: 'warning', node: node.name, problem, advice }];
}

async function surveyData(subject: Subject, probe: BrokerProbe) {
  const { member, node, names, options } = subject;
  const peers = names.filter((name) => name !== node.name).map((name) => ({ name, port: 25672 }));
  const places = await readDataPlaces(member);
  const [isRestored, misplaced, machine, { fileCookie: cookie, unknown }, occupant] = await Promise.all([
    isDataRestored(member, { sha256: node.data?.sha256 ?? '' }),
    findMisplacedData(member, node, places),
    readStoppedMachine(member),
    inspectMachine(member, peers),
    hasPart(options, 'configuration') ? findOccupant(member, probe) : undefined,
  ]);
  const verdicts = [...(await runningVerdicts(subject, probe, occupant))];
  if (probe.withoutRoot && probe.runner === 'systemd') {
    const problem = `only root can keep ${probe.unit} from starting during the restore`;
    const advice = 'log in as root or as a user with sudo (ssh.user)';
    verdicts.push(blocker(subject, 'reach', { problem, separator: ': ', advice }));
  }
  if (misplaced !== undefined) verdicts.push(blocker(subject, 'place', misplaced));
  for (const problem of await lackingParts(member, node, places.moved))
    verdicts.push({ check: partsCheck, level: 'warning', node: node.name, problem });
  if (unknown.length > 0) {
    const problem = `its machine cannot resolve ${unknown.join(', ')}`;
    const advice = 'add the names to DNS or /etc/hosts before the nodes start';
    verdicts.push({ check: 'names', level: 'warning', node: node.name, problem, separator: ': ', advice });
  }
  const neighbours = (probe.others ?? []).filter((name) => name !== occupant && !names.includes(name));
  return { needsData: !isRestored, machine, cookie, neighbours, occupant, verdicts };
}

async function runningVerdicts(
  subject: Subject,
  probe: BrokerProbe,
  occupant: string | undefined,
): Promise<readonly Verdict[]> {
  const { member, names } = subject;
  const rule = 'stop all nodes and keep them stopped during the restore';
  if (occupant === undefined)
    return mayRun(probe)
      ? [blocker(subject, 'down', { problem: 'its broker is running', separator: ': ', advice: rule })]
      : [];
  const use = await findUse(member, occupant, names);
  if (use === undefined) return [];
  const unit = occupant === member.name ? probe.unit : brokerUnit;
  const stop = unit !== undefined && `Run ${commandOnMachine(member.name, ['systemctl', 'stop', unit])}`;
  const advice = lines(`If its data is to be replaced, ${rule}`, stop);
  return [blocker(subject, 'down', { problem: `${occupant} is running and ${use}`, separator: '. ', advice })];
}

/** Says why the node would not find restored data, if it would not. */
export async function findMisplacedData(
  member: Member,
  node: BackedUpNode,
  places: DataPlaces,
): Promise<Wording | undefined> {
  const location = (await findCustomBase(member)) === undefined ? await findCustomDataLocation(member) : '';
  if (location !== '')
    return {
      problem: `its data is not in the default location, so the node would not find the restored data: ${location}`,
    };
  // They share one blocker, in which the advice of each follows its problem.
  const all = partObstacles(node, places);
  const last = all.at(-1);
  return last && { ...last, problem: [...all.slice(0, -1).map(messageOf), last.problem].join('\n') };
}

/** Warns about members that a machine's data lists but the backup lacks. */
export function newMemberVerdicts(
  members: readonly string[],
  nodes: readonly Pick<BackedUpNode, 'name'>[],
): readonly Verdict[] {
  const newMembers = [...new Set(members)].filter((name) => !nodes.some((node) => node.name === name));
  if (newMembers.length === 0) return [];
  const problem = `current members missing from the backup: ${newMembers.join(', ')}. The restored nodes will not know them`;
  const advice = 'stop and reset them before they rejoin';
  return [{ check: 'names', level: 'warning', problem, separator: ': ', advice }];
}
