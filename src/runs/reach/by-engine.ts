import { isApplicationRunning } from '../../checks/facts/views.ts';
import { optionNeedingMachine } from '../../checks/preflight/containers.ts';
import { hasBooted } from '../../cluster/booted.ts';
import type { Cluster, Node } from '../../cluster/cluster.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { worksByEngine } from '../../cluster/stored-runs/run-kind.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { asUnknown, ConfigError } from '../../errors.ts';
import { containerBroker, inspectContainer, isBrokerContainer } from '../../machines/broker/container-broker.ts';
import { composePackages } from '../../machines/packages/compose.ts';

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
