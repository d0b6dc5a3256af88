import { commandToType } from '../../advice.js';
import { inWords, listed, queueName } from '../../checks/message-parts.js';
import type { Newcomer } from '../membership/newcomer.js';
import type { RunOptions } from '../run-options.js';
import { isDown } from '../stopping/is-down.js';
import { seriesOf } from '../tables/upgrade-path.js';
import { brokerFindings } from './reach.js';
import { type Check, findings, type RunFinding } from './verdict.js';
import { runningVersions } from './versions.js';

type Checks = Readonly<Record<string, Check>>;

/** Checks for joining nodes, based on what each node and its machine report. */
export const newcomerChecks = (newcomers: readonly Newcomer[]): Checks => ({
  newcomer: (_, options) =>
    findings(
      'newcomer',
      newcomers.flatMap((of) => standing(of, options)),
      'it runs, and is in no other cluster',
    ),
  'newcomer-data': () =>
    findings('newcomer-data', newcomers.flatMap(data), 'it has nothing to lose', allSeen(newcomers)),
  'newcomer-version': (survey) => {
    const versions = runningVersions(survey);
    const fine = `it runs ${versions.join(' and ')}, too`;
    const found = newcomers.flatMap((of) => version(of, versions));
    return findings('newcomer-version', found, fine, allSeen(newcomers));
  },
  cookie: (_, { syncCookie }) => {
    const found = newcomers.flatMap((of) => cookie(of, syncCookie === true));
    return findings('cookie', found, 'the same Erlang cookie everywhere', allSeen(newcomers));
  },
  network: () => {
    const allTried = allSeen(newcomers) && !newcomers.some(isStopped);
    return findings('network', newcomers.flatMap(network), 'every host knows and reaches the others', allTried);
  },
  plugins: () => findings('plugins', newcomers.flatMap(plugins), 'the same plugins everywhere', allSeen(newcomers)),
});

const allSeen = (newcomers: readonly Newcomer[]): boolean => newcomers.every(({ machine }) => machine !== undefined);

const about = ({ member }: Newcomer, level: RunFinding['level'], message: string): RunFinding => ({
  ...{ level, message },
  node: member.name,
});

/** True if the whole broker is stopped, including the Erlang runtime. */
const isStopped = ({ probe }: Newcomer): boolean => probe !== undefined && isDown(probe);

function standing(of: Newcomer, options: RunOptions): readonly RunFinding[] {
  const { member, problem, runs, view } = of;
  if (problem !== undefined) return [about(of, 'blocker', inWords(problem))];
  if (runs === false) return notRunning(of, options);
  const others = view?.members.filter((name) => name !== member.name) ?? [];
  const [other] = others;
  if (other === undefined) return [];
  const remove = commandToType('remove-node', [member.name], { node: other });
  return [about(of, 'blocker', `is in a cluster already, with ${listed(others)}. First remove it there: ${remove}`)];
}

/** Only a running node can list its queues and users. */
function notRunning(of: Newcomer, options: RunOptions): readonly RunFinding[] {
  const { name, node } = of.member;
  const { probe } = of;
  if (probe?.service === 'unknown') return brokerFindings({ name, machine: node.host.name, probe }, options, '');
  if (probe?.service === 'activating' || probe?.service === 'deactivating') {
    const words = probe.service === 'activating' ? 'starting' : 'stopping';
    return [{ ...about(of, 'blocker', `its broker is ${words}: wait until that is over`), lasting: 'transient' }];
  }
  const [what, start] = isStopped(of)
    ? ['its broker is stopped', commandToType('start-node', [name])]
    : ['its broker runs without the application RabbitMQ', commandToType('start_app', [], { node: name })];
  return [about(of, 'blocker', `${what}, so that its queues and users cannot be listed\nStart it: ${start}`)];
}

/** Joining permanently deletes the node's queues and replaces its users and virtual hosts with the cluster's. */
function data(of: Newcomer): readonly RunFinding[] {
  const { queues = [], users = [], vhosts = [] } = of.data ?? {};
  const names = listed(queues.map(({ vhost, name }) => queueName(vhost, name)));
  const lost: RunFinding[] =
    queues.length === 0
      ? []
      : [
          {
            ...about(of, 'blocker', `joining deletes its queues with all that is in them: ${names}`),
            override: 'data-loss',
          },
        ];
  const replaced = [
    ...(users.length === 0 ? [] : [`users ${listed(users)}`]),
    ...(vhosts.length === 0 ? [] : [`virtual hosts ${listed(vhosts)}`]),
  ];
  if (replaced.length === 0) return lost;
  return [...lost, about(of, 'warning', `its own ${replaced.join(' and ')} give way to those of the cluster`)];
}

function version(of: Newcomer, versions: readonly string[]): readonly RunFinding[] {
  const own = of.view?.running[of.member.name];
  if (own === undefined || own === '' || versions.includes(own)) return [];
  const message = `runs RabbitMQ ${own}, the cluster ${versions.join(' and ')}`;
  if (versions.some((other) => seriesOf(other) === seriesOf(own))) return [about(of, 'warning', message)];
  return [{ ...about(of, 'blocker', `${message}: install the cluster's version there`), override: 'version-skew' }];
}

/** Compares cookie hashes; the cookies themselves are not read. */
function cookie(of: Newcomer, copied: boolean): readonly RunFinding[] {
  const { machine, around } = of;
  if (machine === undefined) return [];
  const cookies = new Set(around.map((one) => one.cookie));
  const [theirs] = cookies;
  if (cookies.size > 1 || theirs === undefined) {
    const names = listed(
      around.filter((one) => one.cookie !== theirs || theirs === undefined).map(({ member }) => member.name),
    );
    return [
      about(
        of,
        'blocker',
        `which cookie is right is not clear: ${names} ${theirs === undefined ? 'show none' : 'have another one than the first member'}`,
      ),
    ];
  }
  if (machine.cookie === theirs) return [];
  const others = of.probe?.others ?? [];
  if (others.length > 0) return [about(of, 'blocker', sharedCookie(others))];
  if (copied)
    return [
      about(of, 'warning', "its Erlang cookie is another one: the cluster's is put there, and its broker restarted"),
    ];
  return [
    about(
      of,
      'blocker',
      'its Erlang cookie is another one than that of the cluster: copy it there (/var/lib/rabbitmq/.erlang.cookie, owner rabbitmq, mode 400) and restart it, or say --sync-cookie',
    ),
  ];
}

/** All brokers on a machine read the same cookie file at startup. */
function sharedCookie(others: readonly string[]): string {
  const one = others.length === 1;
  return [
    `its Erlang cookie is another one than that of the cluster. ${others.join(', ')} on the same machine ${one ? 'uses' : 'use'} the same cookie file: a new cookie would cut ${one ? 'it' : 'them'} off`,
    `Stop ${one ? 'it' : 'them'} first. When started again, ${one ? 'it has' : 'they have'} the cookie of the cluster, too:`,
    // A broker without a known name is listed by its process id.
    ...others.filter((name) => name.includes('@')).map((name) => `  ${commandToType('stop-node', [name])}`),
  ].join('\n');
}

function network(of: Newcomer): readonly RunFinding[] {
  const { machine, around, beside } = of;
  // A stopped broker's ports are closed. So may be epmd's, because the broker starts epmd.
  const toIt = [...around, ...beside].map((view) => (isStopped(of) ? { ...view, closed: [] } : view));
  const views = machine === undefined ? [] : [machine, ...toIt];
  return views.flatMap(({ member, unknown, closed }) => {
    const finding = (message: string): RunFinding => ({ level: 'blocker', node: member.name, message });
    return [
      ...(unknown.length === 0
        ? []
        : [finding(`its machine does not know the host ${unknown.join(', ')}: add it to DNS, or to /etc/hosts there`)]),
      ...(closed.length === 0
        ? []
        : [finding(`its machine does not reach ${closed.join(', ')}: nodes need 4369 (epmd) and 25672 both ways`)]),
    ];
  });
}

function plugins(of: Newcomer): readonly RunFinding[] {
  const { machine, around } = of;
  if (machine === undefined) return [];
  const theirs = [...new Set(around.flatMap((one) => one.plugins))];
  const missing = theirs.filter(
    (name) => around.every((one) => one.plugins.includes(name)) && !machine.plugins.includes(name),
  );
  if (missing.length === 0) return [];
  const enable = commandToType('plugins enable', [...missing], { node: of.member.name });
  return [about(of, 'warning', `does not have the plugins of the others. To enable them: ${enable}`)];
}
