import type { Member } from '../../cluster/stored-runs/member.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { isDown } from '../../machines/broker/broker-service.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { hasFeature, seriesOf } from '../../versions/capabilities.ts';
import { hasKhepri } from '../../versions/khepri.ts';
import { joinNames, joinQueueNames } from '../finding.ts';
import { type JoiningNode, ownDefinitions } from '../survey/joining-and-leaving.ts';
import { runningVersions } from '../survey/survey.ts';
import { brokerFindings } from './reach.ts';
import {
  answeringMembers,
  blocker,
  type Check,
  errorBlocker,
  missingDataBlockers,
  type RunFinding,
  toVerdicts,
  warning,
} from './verdict.ts';

type Checks = Readonly<Record<string, Check>>;

/** Checks for joining nodes, based on what each node and its machine report. */
export const joiningNodeChecks = (nodes: readonly JoiningNode[]): Checks => ({
  newcomer: (_, options) =>
    toVerdicts(
      'newcomer',
      nodes.flatMap((joining) => readinessFindings(joining, options)),
      'the node is running and belongs to no other cluster',
    ),
  'newcomer-data': async ({ members }) =>
    toVerdicts(
      'newcomer-data',
      (await Promise.all(nodes.map((node) => data(node, answeringMembers(members)[0]?.member)))).flat(),
      'the node has no data to lose',
      nodes.every((node) => node.data !== undefined),
    ),
  'newcomer-version': (survey) => {
    const versions = runningVersions(survey);
    const fine = `it runs ${versions.join(' and ')}, too`;
    const found = nodes.flatMap((joining) => version(joining, versions));
    return toVerdicts(
      'newcomer-version',
      found,
      fine,
      nodes.every(({ view }) => view !== undefined),
    );
  },
  cookie: (_, { syncCookie }) => {
    const found = nodes.flatMap((joining) => cookieFindings(joining, syncCookie === true));
    return toVerdicts('cookie', found, 'the same Erlang cookie everywhere', allSeen(nodes));
  },
  network: () => {
    const allTried = allSeen(nodes) && !nodes.some(isStopped);
    return toVerdicts('network', nodes.flatMap(network), 'every host resolves and reaches the others', allTried);
  },
  plugins: () => toVerdicts('plugins', nodes.flatMap(plugins), 'the same plugins everywhere', allSeen(nodes)),
});

/** Checks that the cluster can have a RAM node. */
export const ramSupport: Check = (survey) => {
  const version = runningVersions(survey).find((running) => !hasFeature(running, 'ram_nodes'));
  const subject = version === undefined ? hasKhepri(survey) && 'a cluster with Khepri' : `RabbitMQ ${version}`;
  const found: readonly RunFinding[] = subject
    ? [blocker(`${subject} has no RAM nodes`, ': ', 'omit --ram')]
    : missingDataBlockers(survey, 'flags');
  return toVerdicts('ram', found, 'the cluster supports RAM nodes');
};

const allSeen = (nodes: readonly JoiningNode[]): boolean => nodes.every(({ machine }) => machine !== undefined);

const about = ({ member }: JoiningNode, finding: RunFinding): readonly RunFinding[] => [
  { ...finding, node: member.name },
];

/** True if the whole broker is stopped, including the Erlang runtime. */
const isStopped = ({ probe }: JoiningNode): boolean => probe !== undefined && isDown(probe);

function readinessFindings(joining: JoiningNode, options: RunOptions): readonly RunFinding[] {
  const { member, problem, runs, view } = joining;
  if (problem !== undefined) return about(joining, errorBlocker(problem));
  if (runs === false) return notRunning(joining, options);
  const others = view?.members.filter((name) => name !== member.name) ?? [];
  const [other] = others;
  if (other === undefined) return [];
  const common = joining.memberMachines.map((peer) => peer.member.name).filter((name) => others.includes(name));
  if (common.length > 0) {
    const unlisted = `counts ${joinNames(common)} as a member, but is missing from the cluster's list of members`;
    const advice = `It may have the only copy of your data, so do not remove or reset it. To find the cause: ${commandToType('health')}`;
    return about(joining, blocker(unlisted, '. ', advice));
  }
  const remove = `First remove it there: ${commandToType('remove-node', [member.name], { node: other })}`;
  return about(joining, blocker(`is in a cluster already, with ${joinNames(others)}`, '. ', remove));
}

/** Only a running node can list its queues and users. */
function notRunning(joining: JoiningNode, options: RunOptions): readonly RunFinding[] {
  const { name, node } = joining.member;
  const { probe } = joining;
  if (probe?.service === 'unknown') return brokerFindings({ name, machine: node.host.name, probe }, options, '');
  if (probe?.bootLoop)
    return about(joining, blocker('its broker fails to boot again and again', ': ', commandToType('doctor', [name])));
  if (probe?.service === 'activating' || probe?.service === 'deactivating') {
    const words = probe.service === 'activating' ? 'starting' : 'stopping';
    return [
      { ...blocker(`its broker is ${words}`, ': ', 'wait until it has finished'), node: name, lasting: 'transient' },
    ];
  }
  const [what, start] = isStopped(joining)
    ? ['its broker is stopped', commandToType('start-node', [name])]
    : ['its RabbitMQ application is stopped', commandToType('start_app', [], { node: name })];
  return about(joining, blocker(`${what}, so its queues and users cannot be listed`, '\n', `Start it: ${start}`));
}

/** Joining permanently deletes the node's queues and replaces its users and virtual hosts with the cluster's. */
async function data(joining: JoiningNode, peer: Member | undefined): Promise<readonly RunFinding[]> {
  if (joining.data === undefined) return [];
  const { queues } = joining.data;
  // Without a member that answers, the check `reach` blocks.
  const own = peer === undefined ? [] : await ownDefinitions(joining.member, joining.data, peer.node.api);
  // The member of a cluster cannot join, whatever is allowed.
  const isAlone = (joining.view?.members.length ?? 0) < 2;
  const keep = `To keep them, add them to the cluster first. To save the node's definitions: ${commandToType('export_definitions', ['FILE'], { node: joining.member.name })}`;
  return [
    ...(queues.length > 0 ? [blocker(`joining deletes its queues and their messages: ${joinQueueNames(queues)}`)] : []),
    ...(own.length > 0
      ? [blocker(`joining deletes what the cluster does not have: ${joinNames(own)}`, '\n', keep)]
      : []),
  ].flatMap((loss) => about(joining, isAlone ? { ...loss, override: 'data-loss' } : loss));
}

function version(joining: JoiningNode, versions: readonly string[]): readonly RunFinding[] {
  const own = joining.view?.running[joining.member.name];
  if (own === undefined || own === '' || versions.includes(own)) return [];
  const problem = `runs RabbitMQ ${own}, the cluster ${versions.join(' and ')}`;
  if (versions.some((other) => seriesOf(other) === seriesOf(own))) return about(joining, warning(problem));
  return about(joining, { ...blocker(problem, ': ', "install the cluster's version there"), override: 'version-skew' });
}

/** Compares cookie hashes; the cookies themselves are not read. */
export function cookieFindings(joining: JoiningNode, copied: boolean): readonly RunFinding[] {
  const { machine, memberMachines } = joining;
  if (machine === undefined) return [];
  const hidden = [machine, ...memberMachines].find((view) => view.cookieSetting && view.cookie === undefined);
  if (hidden !== undefined) {
    const problem = `the Erlang cookies are not compared, because a shell expression sets ${hidden.cookieSetting} of ${hidden.member.name}`;
    return about(joining, warning(problem));
  }
  const cookies = new Set(memberMachines.map((peer) => peer.cookie));
  const [theirs] = cookies;
  if (cookies.size > 1 || theirs === undefined) {
    const names = joinNames(
      memberMachines.filter((peer) => peer.cookie !== theirs || theirs === undefined).map(({ member }) => member.name),
    );
    const cause = theirs === undefined ? 'have no readable cookie' : 'have a different cookie from the first member';
    return about(joining, blocker(`the cluster cookie could not be determined: ${names} ${cause}`));
  }
  if (machine.cookie === theirs) return [];
  const setting = [machine, ...memberMachines.slice(0, 1)].find((view) => view.cookieSetting !== undefined);
  if (setting !== undefined) {
    const problem = `${cookieDiffers}, and ${setting.cookieSetting} sets that of ${setting.member.name}`;
    return about(joining, blocker(problem, ': ', 'give the node the cluster cookie, and restart it'));
  }
  const others = joining.probe?.others ?? [];
  if (others.length > 0) return about(joining, sharedCookie(others));
  const copies = 'its Erlang cookie differs: the run copies the cluster cookie there and restarts its broker';
  const copy =
    "copy it there (.erlang.cookie in the home of the broker's user, owned by that user, mode 400) and restart the node, or use --sync-cookie";
  return about(joining, copied ? warning(copies) : blocker(cookieDiffers, ': ', copy));
}

const cookieDiffers = 'its Erlang cookie differs from the cluster cookie';

/** All brokers on a machine read the same cookie file at startup. */
function sharedCookie(others: readonly string[]): RunFinding {
  const single = others.length === 1;
  const problem = `${cookieDiffers}. ${others.join(', ')} on the same machine ${single ? 'uses' : 'use'} the same cookie file: a new cookie would cut ${single ? 'it' : 'them'} off`;
  const advice = lines(
    `Stop ${single ? 'it' : 'them'} first. When started again, ${single ? 'it has' : 'they have'} the cookie of the cluster, too:`,
    // A broker without a known name is listed by its process id.
    ...others.filter((name) => name.includes('@')).map((name) => `  ${commandToType('stop-node', [name])}`),
  );
  return blocker(problem, '\n', advice);
}

function network(joining: JoiningNode): readonly RunFinding[] {
  const { machine, memberMachines, otherJoiningMachines } = joining;
  // A stopped broker's ports are closed. So may be epmd's, because the broker starts epmd.
  const inbound = [...memberMachines, ...otherJoiningMachines].map((view) =>
    isStopped(joining) ? { ...view, closed: [] } : view,
  );
  const views = machine === undefined ? [] : [machine, ...inbound];
  return views.flatMap(({ member, unknown, closed }) => {
    const cannot = (verb: string, targets: readonly string[], advice: string) =>
      targets.length === 0
        ? []
        : [{ ...blocker(`its machine cannot ${verb} ${targets.join(', ')}`, ': ', advice), node: member.name }];
    return [
      ...cannot('resolve', unknown, 'add it to DNS, or to /etc/hosts there'),
      ...cannot('reach', closed, 'nodes need 4369 (epmd) and 25672 both ways'),
    ];
  });
}

function plugins(joining: JoiningNode): readonly RunFinding[] {
  const { machine, memberMachines } = joining;
  if (machine === undefined) return [];
  const theirs = [...new Set(memberMachines.flatMap((peer) => peer.plugins))];
  const missing = theirs.filter(
    (name) => memberMachines.every((peer) => peer.plugins.includes(name)) && !machine.plugins.includes(name),
  );
  if (missing.length === 0) return [];
  const enable = commandToType('plugins enable', [...missing], { node: joining.member.name });
  return about(joining, warning('lacks plugins that all members have', '. ', `To enable them: ${enable}`));
}
