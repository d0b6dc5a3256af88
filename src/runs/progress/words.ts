import type { StateName } from '../../cluster/stored-runs/state-name.ts';
import { counted } from '../../format/prose.ts';
import { isErlangPackage } from '../../machines/packages/erlang-packages.ts';
import type { Package, PackageChange } from '../../machines/packages/package-manager.ts';

/** What a run is doing in each state, for its progress and for docs/reference/states.md. */
export const stateDescriptions: Readonly<Record<StateName, string>> = {
  gate: 'checking the state of the other nodes',
  'hook-before': 'running your hook',
  'await-quorum': 'waiting until every quorum queue keeps its majority without this node',
  'await-mirrors': 'waiting until all mirrors are synchronised',
  'move-leaders': 'moving leaders to other nodes',
  drain: 'putting the node into maintenance mode',
  'verify-drain': 'checking that clients and leaders have left the node',
  stop: 'stopping the broker',
  'prove-down': "checking that the broker's process has exited",
  backup: 'copying the data directory',
  download: 'downloading the copy of its data',
  install: 'installing the package',
  start: 'starting the broker',
  'await-boot': 'waiting for the broker to boot',
  'await-rejoin': 'waiting until the node has rejoined the cluster',
  'compare-plugins': 'comparing its plugins and listeners with those before',
  'await-catchup': 'waiting until its replicas have caught up',
  'hook-after': 'running your hook',
  soak: 'monitoring the cluster for problems',
  'hook-stopped': 'running your hook while the broker is down',
  'put-settings': 'writing the new file of settings',
  reboot: 'rebooting the machine',
  'watch-alarms': 'checking that the new settings raise no alarm',
  'put-back': 'putting back the previous settings',
  'prepare-machines': 'preparing all hosts',
  'host-names': 'making the host names known on all machines',
  configure: 'writing its settings, plugins and cookie',
  'create-login': 'creating the user that rabbitctl logs in with',
  'sync-cookie': 'giving it the Erlang cookie of the cluster',
  reset: 'stopping RabbitMQ and resetting the node',
  join: 'joining the cluster',
  'start-app': 'starting RabbitMQ on the node',
  grow: 'adding replicas of quorum queues and streams',
  'await-sync': 'waiting until its replicas are in sync',
  shrink: 'removing its replicas',
  'stop-app': 'stopping RabbitMQ on the node',
  leave: 'leaving the cluster, which resets the node',
  forget: 'removing it from the member list',
  'set-aside': 'moving its data to another directory',
  'stand-alone': 'making it the only member of the cluster',
  import: 'importing definitions',
  'put-files': 'writing its configuration files',
  'put-data': 'restoring its data',
  prepare: 'adding policies and holding queues',
  'lock-out': 'disconnecting the clients of the virtual host, and refusing new ones',
  'move-out': 'moving messages out of their queues',
  replace: 'deleting the empty queues and declaring them again',
  'move-in': 'moving the held messages back',
  'let-in': 'letting clients connect again',
  'clean-up': 'removing temporary objects',
  copy: 'creating the new virtual host with converted definitions',
  federate: 'linking the new queues to the old ones',
  hop: 'checking the cluster, and upgrading it to the next version',
  restart: 'checking the cluster, and restarting its nodes',
  'relaxed-check': 'setting quorum_queue.property_equivalence.relaxed_checks_on_redeclaration on every node',
  'shovel-plugin': 'enabling the shovel plugin on every node',
  migrate: 'checking a virtual host, and converting its mirrored queues',
  policies: 'removing the ha-* keys from the policies',
  stage: 'downloading packages on all hosts',
  trial: 'booting the new version in isolation on all hosts',
  export: 'exporting definitions',
  'keep-defaults': 'keeping the retries of quorum queues and the maximum message size',
  'block-publish': 'blocking all publishers',
  'await-empty': 'waiting until consumers have emptied the queues',
  remember: 'recording the stop order on every machine',
  'start-all': 'starting nodes in parallel',
  flags: 'enabling feature flags',
  rebalance: 'rebalancing leaders',
  name: 'naming the cluster',
  admin: 'creating the administrator',
  'declare-shards': 'declaring the shards',
  'declare-exchange': 'declaring the exchange',
  'bind-shards': 'binding the shards to the exchange',
  'delete-exchange': 'deleting the exchange',
  'await-empty-shards': 'waiting until the shards are empty',
  'delete-shards': 'deleting the shards',
  move: 'moving the messages',
  'copy-definitions': 'copying the definitions to the other cluster',
  'hook-switch': 'running your hook',
  'last-messages': 'making sure that no message is left behind',
  'move-back': 'returning the messages',
  manifest: 'writing the backup manifest',
  'watch-clients': 'waiting for the applications to come back',
  verify: 'comparing the cluster with its state before the run',
  release: 'releasing the lock',
  guest: 'securing the guest user',
};

/** `rabbitmq-server 4.0.5-5 → 4.0.9-1, Erlang 1:25.2.3 → 1:27.3 (31 packages), new: libfoo 1.2`; Erlang's many packages as one. */
export function changesText(changes: readonly PackageChange[]): string {
  const erlang = changes.filter(
    ({ name, from, to }) => isErlangPackage(name) && from !== undefined && to !== undefined,
  );
  const rest = changes.filter((change) => !erlang.includes(change));
  const texts = [...rest.map(changeText), ...erlangText(erlang)];
  return texts.length === 0 ? 'nothing changes' : texts.join(', ');
}

/** `rabbitmq-server 4.0.5-5, Erlang 1:27.3.4.1+dfsg-1 (31 packages)`. */
export function packagesText(packages: readonly Package[]): string {
  const erlang = packages.filter(({ name }) => isErlangPackage(name));
  const rest = packages.filter(({ name }) => !isErlangPackage(name)).map(({ name, version }) => `${name} ${version}`);
  const versions = [...new Set(erlang.map(({ version }) => version))];
  return [
    ...rest,
    ...(erlang.length > 0 ? [`Erlang ${versions.join(' and ')}${countSuffix(erlang.length)}`] : []),
  ].join(', ');
}

/** Returns the packages that changed version, were added or were removed. */
export function packageChanges(before: readonly Package[], after: readonly Package[]): readonly PackageChange[] {
  const versions = (packages: readonly Package[]) => new Map(packages.map(({ name, version }) => [name, version]));
  const [old, now] = [versions(before), versions(after)];
  return [...new Set([...old.keys(), ...now.keys()])]
    .map((name) => ({ name, from: old.get(name), to: now.get(name) }))
    .filter(({ from, to }) => from !== to);
}

function changeText({ name, from, to }: PackageChange): string {
  if (from === undefined) return `new: ${name} ${to ?? ''}`;
  return to === undefined ? `removed: ${name} ${from}` : `${name} ${from} → ${to}`;
}

function erlangText(changes: readonly PackageChange[]): readonly string[] {
  const steps = [...new Set(changes.map(({ from, to }) => `${from} → ${to}`))];
  return steps.length === 0 ? [] : [`Erlang ${steps.join(' and ')}${countSuffix(changes.length)}`];
}

const countSuffix = (count: number): string => (count === 1 ? '' : ` (${counted(count, 'package')})`);
