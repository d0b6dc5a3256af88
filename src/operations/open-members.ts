import type { ManagementApi } from '../api/management-api.js';
import type { Cluster, Node } from '../cluster/cluster.js';
import { thisMachine } from '../config/machine.js';
import { hostOf, isThisMachine } from '../config/node-name.js';
import type { BrokerService } from '../ssh/broker-service.js';
import { directLauncher } from '../ssh/direct-launcher.js';
import { localHost } from '../ssh/local.js';
import { machineLauncher } from '../ssh/machine-launcher.js';
import { nodeBroker } from '../ssh/node-broker.js';
import { aptPackages } from '../ssh/packages/apt.js';
import { commandPackages } from '../ssh/packages/command.js';
import { commandBroker } from '../ssh/packages/command-broker.js';
import { type CommandTemplates, fillTemplate, type TemplateTarget } from '../ssh/packages/command-templates.js';
import { detectPackageManager } from '../ssh/packages/detect.js';
import { dnfPackages } from '../ssh/packages/dnf.js';
import { lazyPackages } from './lazy-packages.js';
import type { Member } from './member.js';
import type { RunOptions } from './run-options.js';
import { runningBroker } from './running-broker.js';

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
          ...{ anyNode: cluster.api, alone: nodes.length === 1 },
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
          service: machineProbedService(node, commands),
        },
  );
}

/**
 * A broker that custom commands stop and start. It is probed on its machine, because peers cannot report on a joining
 * or leaving node or a stopped cluster. A stopped container is invisible to the probe.
 */
function machineProbedService({ host, name }: Node, templates: CommandTemplates): BrokerService {
  return {
    probe: async () => {
      const seen = await nodeBroker(host, name).probe();
      return seen.service === 'unknown' ? { ...seen, service: 'inactive' } : seen;
    },
    stopArgv: fillTemplate(templates.stop, name),
    startArgv: fillTemplate(templates.start, name),
  };
}

function packageMember(node: Node, { packages }: RunOptions): Member {
  const { name, host } = node;
  const find = async () => {
    const manager = packages === 'apt' || packages === 'dnf' ? packages : await detectPackageManager(host);
    return manager === 'apt' ? aptPackages(host) : dnfPackages(host);
  };
  return {
    ...{ name, node },
    service: nodeBroker(host, name),
    launcher: machineLauncher(host),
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
    ...{ name, node },
    service: commandBroker(place, () => runningBroker(anyNode, name, { alone })),
    launcher: directLauncher(place.runner),
    packages: commandPackages(place),
  };
}
