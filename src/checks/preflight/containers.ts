import { isUpgrade } from '../../cluster/stored-runs/run-kind.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { rabbitVersion } from '../../machines/packages/package-manager.ts';
import type { Container } from '../../ssh/container.ts';
import { commandOnEngine, commandToType, lines } from '../../text/advice.ts';
import type { ManagedBroker } from './reach.ts';
import type { RunFinding } from './verdict.ts';

/** Says what to do instead of a run that would have to stop or start a pod. */
export function insteadOnPods(
  { name, action }: ManagedBroker,
  pod: Container,
  { kind, target }: RunOptions,
): string | undefined {
  const set = `statefulset/${pod.name.replace(/-\d+$/, '')}`;
  if (isUpgrade(kind)) {
    const [to = 'VERSION'] = /^\d+\.\d+(\.\d+)?/.exec(rabbitVersion(target ?? '')) ?? [];
    const image = `${pod.inPod ?? 'rabbitmq'}=IMAGE`;
    return lines(
      `See what the upgrade would break: ${commandToType('check-upgrade', [], { to })}`,
      `Then change to your image of ${to}: ${commandOnEngine(pod, ['set', 'image', set, image])}`,
      'With the Cluster Operator, change spec.image of the RabbitmqCluster instead',
    );
  }
  if (kind === 'restart')
    return `To restart them, if the plan has no other blocker: ${commandOnEngine(pod, ['rollout', 'restart', set])}`;
  if (kind === 'stop-cluster' || kind === 'start-cluster')
    return `Change the number of replicas of ${set} instead\nWith the Cluster Operator, change spec.replicas of the RabbitmqCluster: 0 stops the cluster, and its earlier number starts it`;
  if (kind === 'backup') return 'Omit --cold, and take snapshots of the volumes';
  if (kind !== 'restart-node') return undefined;
  if (action === 'start') return `See its state: ${commandOnEngine(pod, ['describe', 'pod', pod.name])}`;
  return action === 'stop'
    ? `To take the node out of service: ${commandToType('drain-node', [name])}`
    : `To restart this one, if the plan has no other blocker: ${commandOnEngine(pod, ['delete', 'pod', pod.name])}`;
}

/** Says why a run does not use the container's engine, if its kind or an option is the reason. */
export function insteadOnContainers(container: Container, options: RunOptions): string | undefined {
  const { kind, target: to } = options;
  if (kind === 'upgrade-all-at-once' || options.via !== undefined)
    return `With Compose, upgrade one node at a time and one hop at a time: ${commandToType('rolling-upgrade', ['plan'], { to })}`;
  if (kind === 'stop-cluster' || kind === 'start-cluster') {
    const verb = kind === 'stop-cluster' ? 'stop' : 'start';
    return `Use its engine: ${commandOnEngine(container, [verb, container.name])}`;
  }
  const option = kind === 'backup' ? '--cold' : optionNeedingMachine(options);
  return option && `Omit ${option}, which does not work while a container is stopped`;
}

/** Returns an option that works on a node's files or packages while its broker is down. */
export function optionNeedingMachine(options: RunOptions): string | undefined {
  const { erlang, put, coldBackup, hookStopped, reboot, ifNeeded } = options;
  const given = { 'cold-backup': coldBackup, erlang, 'hook-stopped': hookStopped, reboot, 'if-needed': ifNeeded, put };
  const [name] = Object.entries(given).find(([, value]) => value) ?? [];
  return name && `--${name}`;
}

/** A drain stops the node's replicas, and `await_online_quorum_plus_one` in the hook then waits for them. */
export const stopHookWarning = (node: string, advice: string): RunFinding => ({
  level: 'warning',
  node,
  problem: `a drained pod cannot pass the Cluster Operator's stop hook, and stays in Terminating for up to a week`,
  separator: '. ',
  advice,
});
