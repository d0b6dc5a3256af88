import { setTimeout as sleep } from 'node:timers/promises';
import type { ManagementApi } from '../../api/management-api.ts';
import { type ClusterNode, listedVersion, listNodes } from '../../api/nodes.ts';
import type { Cluster, Node } from '../../cluster/cluster.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { hostOf, isThisMachine, thisMachine } from '../../config/addresses.ts';
import { asUnknown, Defect, Unavailable } from '../../errors.ts';
import { type BrokerProbe, type BrokerService, nodeBroker } from '../../machines/broker/broker-service.ts';
import { archivePackages } from '../../machines/packages/archive.ts';
import {
  type CommandTemplates,
  commandBroker,
  commandPackages,
  fillTemplate,
  type RunningBroker,
  type TemplateTarget,
} from '../../machines/packages/command.ts';
import type { PackageManager } from '../../machines/packages/package-manager.ts';
import { detectPackageManager, packageSystems } from '../../machines/packages/package-systems.ts';
import { directLauncher, machineLauncher } from '../../ssh/launcher.ts';
import { localHost } from '../../ssh/local.ts';
import { engineMember } from './by-engine.ts';

/**
 * Returns all members with the interfaces to their machines. Only asks the cluster for the member names, and throws if
 * that fails.
 */
export async function openMembers(cluster: Cluster, options: RunOptions): Promise<readonly Member[]> {
  const { commands } = options;
  const [nodes, localMachine] = await Promise.all([cluster.members(), thisMachine(false)]);
  return nodes.map((node) =>
    commands === undefined
      ? packageMember(node, options)
      : customCommandMember(node, commands, {
          anyNode: cluster.api,
          alone: nodes.length === 1,
          here: isThisMachine(hostOf(node.name), localMachine),
        }),
  );
}

/** Like `openMembers` for named nodes, members or not. Sends no request. Throws DataError for an invalid name. */
export async function openOutsiders(
  cluster: Cluster,
  names: readonly string[],
  options: RunOptions,
): Promise<readonly Member[]> {
  const { commands } = options;
  return (await cluster.named(names)).map((node) =>
    commands === undefined
      ? packageMember(node, options)
      : {
          ...customCommandMember(node, commands, { anyNode: node.api, alone: true, here: false }),
          service: machineProbedService(node, cluster, commands),
        },
  );
}

/**
 * A broker that custom commands stop and start. It is probed on its machine, because peers cannot report on a joining
 * or leaving node or a stopped cluster. The probe sees neither a stopped container nor a broker on another machine, so
 * HTTP and the node tool tell the two apart.
 */
function machineProbedService(node: Node, cluster: Cluster, templates: CommandTemplates): BrokerService {
  const { host, name } = node;
  return {
    probe: async () => {
      const seen = await nodeBroker(host, name).probe();
      if (seen.service !== 'unknown') return seen;
      const witnesses = new Set([node.address, ...cluster.nodes.map(({ address }) => address), cluster.api]);
      // A refused login, a stopped cluster and a missing tool say nothing about the broker.
      const answers = await Promise.all([...witnesses].map((api) => runsByApi(api, name).catch(asUnknown)));
      // HTTP also reports a node as down if only its application is stopped, or if a partition hides it.
      const runs = answers.includes(true) || (await runsByTool(node).catch(asUnknown));
      if (runs === true) return { ...seen, service: 'active', processes: 1 };
      const unverified = runs === undefined && !answers.includes(false);
      return { ...seen, service: 'inactive', ...(unverified && { unverified }) };
    },
    stopArgv: fillTemplate(templates.stop, name),
    startArgv: fillTemplate(templates.start, name),
  };
}

/** Undefined if the node is not a member of the cluster that answers. */
async function runsByApi(api: ManagementApi, name: string): Promise<boolean | undefined> {
  const row = (await listNodes(api, ['name', 'running'])).find((node) => node.name === name);
  return row && row.running === true;
}

/** Whether the node's runtime is up; undefined if the tool cannot tell. epmd's report needs no matching cookie. */
async function runsByTool(node: Node): Promise<boolean | undefined> {
  const { code, stderr } = await node.tool('rabbitmq-diagnostics', ['is_running'], { quiet: true, deadline: 30_000 });
  if (code === 0 || /epmd reports node .* uses port/.test(stderr)) return true;
  return stderr.includes('not running at all') ? false : undefined;
}

function packageMember(node: Node, { packages, byEngine }: RunOptions): Member {
  if (byEngine) return engineMember(node);
  const { name, host } = node;
  const broker = nodeBroker(host, name);
  let latest: Promise<BrokerProbe> | undefined;
  const probe = () => {
    latest = broker.probe().catch((error: unknown) => {
      latest = undefined;
      throw error;
    });
    return latest;
  };
  /** For the facts that do not change during a run. */
  const anyProbe = () => latest ?? probe();
  const find = async () => {
    // A package manager reports its packages without root, which the probe of another user's broker needs.
    const archive = packages === 'auto' ? (await anyProbe().catch(asUnknown))?.archiveVersion : undefined;
    if (archive !== undefined) return archivePackages(name, archive);
    const manager = packages === 'auto' || packages === 'command' ? await detectPackageManager(host) : packages;
    return packageSystems[manager].open(host);
  };
  return {
    name,
    node,
    service: { ...broker, probe },
    launcher: machineLauncher(host, async () => (await anyProbe()).withoutRoot === true),
    packages: lazyPackages('apt', find),
  };
}

interface MemberEnvironment {
  readonly anyNode: ManagementApi;
  /** The node is the only member: if no node answers, it is down. */
  readonly alone: boolean;
  /** The node runs on this machine. */
  readonly here: boolean;
}

function customCommandMember(
  node: Node,
  templates: CommandTemplates,
  { anyNode, alone, here }: MemberEnvironment,
): Member {
  const { name, host } = node;
  const place: TemplateTarget =
    templates.where === 'node'
      ? { runner: host, machine: host, node: name, templates }
      : { runner: localHost(), ...(here && { machine: localHost() }), node: name, templates };
  return {
    name,
    node,
    service: commandBroker(place, () => runningBroker(anyNode, name, { alone })),
    launcher: directLauncher(place.runner),
    packages: commandPackages(place),
  };
}

/** Detects the package manager on first use, so an unreachable machine fails only then. */
function lazyPackages(name: PackageManager['name'], find: () => Promise<PackageManager>): PackageManager {
  let detected: PackageManager | undefined;
  let detection: Promise<PackageManager> | undefined;
  const manager = async (): Promise<PackageManager> => {
    detection ??= find().catch((error: unknown) => {
      detection = undefined;
      throw error;
    });
    detected = await detection;
    return detected;
  };
  const requireDetected = (): PackageManager => {
    if (detected === undefined) throw new Defect('the package manager was used before it was detected');
    return detected;
  };
  return {
    get name() {
      return detected?.name ?? name;
    },
    installed: async () => (await manager()).installed(),
    candidate: async (target) => (await manager()).candidate(target),
    erlangOffers: async () => (await manager()).erlangOffers(),
    pinnedDowngrades: async (packages) => (await manager()).pinnedDowngrades(packages),
    changes: async (version, erlang) => (await manager()).changes(version, erlang),
    stage: async (version, deadline, erlang) => (await manager()).stage(version, deadline, erlang),
    hold: async (held) => (await manager()).hold(held),
    installArgv: (version, erlang) => requireDetected().installArgv(version, erlang),
    wayBack: (packages, erlang) => requireDetected().wayBack(packages, erlang),
    restoreArgv: (packages) => requireDetected().restoreArgv(packages),
  };
}

interface BrokerPollOptions {
  /** True if the node is the only member, so no answer means that it is down. */
  readonly alone: boolean;
  /** Polling interval in ms. */
  readonly pause?: number;
}

/**
 * Returns a node's broker, or undefined if it is down. Asks any member, because a drained node has no listener. A newly
 * started broker is listed up to 5 s before its statistics and pid (seen on 4.0.5). Waits for them, because they
 * identify the process. Throws Unavailable if no node can report them.
 */
export async function runningBroker(
  anyNode: ManagementApi,
  name: string,
  { alone, pause = 500 }: BrokerPollOptions,
): Promise<RunningBroker | undefined> {
  for (let attempt = 0; attempt < 60; attempt++) {
    const node = await findNodeRow(anyNode, name, alone);
    if (node?.running !== true) return undefined;
    if (node.os_pid !== undefined) return toRunningBroker(node, node.os_pid);
    await sleep(pause);
  }
  throw new Unavailable(`${name} is running, but the cluster reports no statistics or process id for it`, {
    node: name,
    hint: 'A run with custom commands needs statistics to detect a restart. Check whether they are disabled (management_agent.disable_metrics_collector).',
  });
}

async function findNodeRow(anyNode: ManagementApi, name: string, alone: boolean): Promise<ClusterNode | undefined> {
  try {
    const nodes = await listNodes(anyNode, ['name', 'running', 'uptime', 'os_pid', 'applications']);
    return nodes.find((node) => node.name === name);
  } catch (error) {
    if (alone && error instanceof Unavailable) return undefined;
    throw error;
  }
}

function toRunningBroker(node: ClusterNode, pid: string): RunningBroker {
  const version = listedVersion(node) ?? '';
  return { version, startedAt: Math.floor((Date.now() - (node.uptime ?? 0)) / 1000), pid };
}
