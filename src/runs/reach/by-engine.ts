import { isApplicationRunning } from '../../checks/facts/views.js';
import { optionNeedingMachine } from '../../checks/preflight/containers.js';
import { hasBooted } from '../../cluster/booted.js';
import type { Cluster, Node } from '../../cluster/cluster.js';
import type { Member } from '../../cluster/stored-runs/member.js';
import { worksByEngine } from '../../cluster/stored-runs/run-kind.js';
import type { RunOptions } from '../../cluster/stored-runs/run-options.js';
import { asUnknown, ConfigError } from '../../errors.js';
import { containerBroker, inspectContainer, isBrokerContainer } from '../../machines/broker/container-broker.js';
import { composePackages } from '../../machines/packages/compose.js';

/** Sets `byEngine` if the user has chosen no other way, and every broker is the main program of a container. */
export async function chooseEngine(cluster: Cluster, options: RunOptions, only?: readonly Node[]): Promise<RunOptions> {
  const isPossible =
    options.packages === 'auto' && worksByEngine(options.kind) && optionNeedingMachine(options) === undefined;
  if (!isPossible || !(only ?? cluster.nodes).some(({ host }) => host.container)) return options;
  const answers = await Promise.all(
    (only ?? (await cluster.members())).map(({ host: { container } }) =>
      container === undefined || container.engine.scheduler
        ? false
        : inspectContainer(container).then(isBrokerContainer, asUnknown),
    ),
  );
  // The survey reports a container that the engine does not find.
  if (answers.includes(false) || !answers.includes(true)) return options;
  const { trial: _, ...rest } = options;
  return { ...rest, packages: 'command', byEngine: true };
}

/** A member of a run with `byEngine`. Throws ConfigError if the config file no longer names its container. */
export function engineMember(node: Node): Member {
  const { name, host } = node;
  if (host.container === undefined)
    throw new ConfigError(`this run stops and starts containers, but ${name} has no exec prefix that names one`);
  const isUp = async (mayAskTool: boolean) =>
    (await hasBooted(node).catch(asUnknown)) ??
    (mayAskTool && (await isApplicationRunning({ name, node }).catch(asUnknown)) === true);
  return { name, node, ...containerBroker(host.container, isUp), packages: composePackages(host.container) };
}
