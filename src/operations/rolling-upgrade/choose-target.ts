import { listFeatureFlags } from '../../api/feature-flags.ts';
import type { Cluster, Node } from '../../cluster/cluster.ts';
import { upgradeCommand } from '../../cluster/stored-runs/command-line.ts';
import { CliError, UsageError } from '../../errors.ts';
import { nodeBroker } from '../../machines/broker/broker-service.ts';
import { comparePackageVersions, isRelease, rabbitVersion } from '../../machines/packages/package-manager.ts';
import { detectPackageManager, packageSystems } from '../../machines/packages/package-systems.ts';
import type { OperationInput } from '../../runs/runner/dispatch.ts';
import { hasKhepri } from '../../versions/khepri.ts';
import { checkUpgradePath } from '../../versions/upgrade-path.ts';
import { type UpgradeFlags, upgradeOptionsOf } from './options.ts';

/** The package versions of one node. */
export interface NodeVersions {
  readonly name: string;
  /** The RabbitMQ version of the broker. */
  readonly running: string;
  readonly installed: string;
  readonly available: readonly string[];
}

/**
 * Lists the versions in each node's repositories, and offers the supported next step on a terminal. Throws UsageError
 * with the list unless the user accepts. --yes never chooses a version.
 */
export async function chooseTarget(input: OperationInput & { readonly flags: UpgradeFlags }): Promise<string> {
  const { lines, next } = await surveyVersions(input.cluster).catch((error: unknown) => {
    if (!(error instanceof CliError)) throw error;
    return { lines: [`The available versions could not be listed: ${error.message}`], next: undefined };
  });
  const isPlan = input.args.action === 'plan';
  const asks = next !== undefined && input.interactive && !input.flags.yes && input.outputFormat === 'text';
  if (asks) {
    for (const line of lines) input.note(line);
    if (await input.confirm(`Plan the upgrade to ${next}?`)) return next;
  }
  const to = next ?? 'VERSION';
  const command = upgradeCommand(upgradeOptionsOf({ ...input.flags, to }), { to }, isPlan ? ['plan'] : []);
  throw new UsageError('missing target version', {
    hint: [...(asks ? [] : lines), `Specify it with --to: ${command}`].join('\n'),
  });
}

async function surveyVersions(cluster: Cluster) {
  const members = await cluster.members();
  const probes = members.map(({ name, host }) => host.container && nodeBroker(host, name).probe());
  if ((await Promise.all(probes)).every((probe) => probe?.runner === 'container'))
    return {
      lines: ['The nodes run in containers, and rabbitctl cannot list the tags of their image.'],
      next: undefined,
    };
  const [flags, answers] = await Promise.all([listFeatureFlags(cluster.api), Promise.all(members.map(versionsOf))]);
  const khepri = hasKhepri({ flags });
  const nodes = answers.filter((answer) => typeof answer !== 'string');
  const isComplete = nodes.length === answers.length;
  const next = isComplete ? nextStep(nodes, khepri) : undefined;
  const marked = (node: NodeVersions, version: string) => {
    if (version === node.installed) return `${version} (installed)`;
    if (version === next) return `${version} (supported next step)`;
    if (checkUpgradePath(node.running, rabbitVersion(version), { khepri }).kind === 'unknown')
      return `${version} (unknown to this rabbitctl)`;
    return canTake(node, version, khepri) ? version : `${version} (no direct upgrade)`;
  };
  const lines = answers.map((node) => {
    if (typeof node === 'string') return node;
    const current = node.available.filter((version) => comparePackageVersions(version, node.installed) >= 0);
    const older = node.available.length - current.length;
    return `${node.name} has ${current.map((version) => marked(node, version)).join(', ')}${older > 0 ? ` and ${older} older` : ''}`;
  });
  if (isComplete && next === undefined) {
    lines.push(
      'No supported newer version is available on every node. Refresh the package lists, or add a repository.',
    );
  }
  return { lines, next };
}

/** Returns the versions, or a line that says why they are unknown. */
async function versionsOf(node: Node): Promise<NodeVersions | string> {
  const { name, host } = node;
  try {
    const system = packageSystems[await detectPackageManager(host)];
    const [{ rabbitmq }, { version }, available] = await Promise.all([
      node.version(),
      system.open(host).installed(),
      system.versions(host),
    ]);
    return { name, running: rabbitmq, installed: version, available };
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return `${name} could not be asked: ${error.message}`;
  }
}

/** Returns the newest version that every node can install and upgrade to. An unfinished upgrade comes first. */
export function nextStep(nodes: readonly NodeVersions[], khepri: boolean): string | undefined {
  const isAt = (node: NodeVersions, version: string) =>
    node.installed === version && node.running === rabbitVersion(version);
  const possible = (nodes[0]?.available ?? [])
    .filter((version) => isRelease(version))
    .filter((version) => nodes.every((node) => canTake(node, version, khepri)))
    .filter((version) => !nodes.every((node) => isAt(node, version)))
    .toSorted(comparePackageVersions);
  return possible.find((version) => nodes.some(({ installed }) => installed === version)) ?? possible.at(-1);
}

const canTake = ({ running, installed, available }: NodeVersions, version: string, khepri: boolean): boolean =>
  available.includes(version) &&
  comparePackageVersions(version, installed) >= 0 &&
  checkUpgradePath(running, rabbitVersion(version), { khepri }).kind === 'legal';
