import { tagHint } from '../../api/errors.ts';
import { changesMembers, isUpgrade, mayBeStopped } from '../../cluster/stored-runs/run-kind.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { type BrokerProbe, isKnownDown } from '../../machines/broker/broker-service.ts';
import { ownInstallation, rabbitVersion } from '../../machines/packages/package-manager.ts';
import type { Container } from '../../ssh/container.ts';
import { commandToType, lines } from '../../text/advice.ts';
import type { MemberSurvey, MemberTopic, Survey, SurveyProblem } from '../survey/survey.ts';
import { insteadOnContainers, insteadOnPods, stopHookWarning } from './containers.ts';
import { blocker, type Check, errorBlocker, type RunFinding, toVerdicts, warning } from './verdict.ts';

/** Checks HTTP and SSH access to every node, root on the correct machine, and the permissions that a run needs. */
export const reach: Check = (survey, options) =>
  toVerdicts(
    'reach',
    [
      ...survey.members.flatMap((member) => [
        ...member.problems
          .filter(({ what }) => accessProblems.has(what) && !(what === 'http' && isKnownToBeOut(member, survey)))
          .map((problem) => problemFinding(member, problem, options)),
        ...serviceFindings(member, options),
      ]),
      ...rightsFindings(survey),
    ],
    inContainers(survey.members)
      ? 'every node answers over HTTP and in its container'
      : `every node answers over HTTP and SSH, ${survey.members.some(({ probe }) => probe?.withoutRoot) ? "as the broker's owner" : 'with root access'}`,
    survey.members.every(({ overview }) => overview !== undefined),
  );

export const inContainers = (nodes: readonly Pick<MemberSurvey, 'member'>[]): boolean =>
  nodes.length > 0 && nodes.every(({ member }) => member.node.host.container !== undefined);

/** Points to the check that needs no SSH, if the upgrade can reach no machine. */
export const withoutSsh: Check = ({ members }, { kind, target = '' }) => {
  const [to] = /^\d+\.\d+(\.\d+)?/.exec(rabbitVersion(target)) ?? [];
  // The survey files a refused login under sudo.
  const lacksSsh = members.every(({ problems, probe }) =>
    problems.some(({ what }) => what === 'ssh' || (what === 'sudo' && probe === undefined)),
  );
  if (!isUpgrade(kind) || to === undefined || !lacksSsh) return [];
  const need = inContainers(members) ? 'access to the containers' : 'SSH';
  const advice = `If a provider or Kubernetes upgrades the nodes for you, check the applications over HTTP instead: ${commandToType('check-upgrade', [], { to })}`;
  return toVerdicts('reach', [warning(`an upgrade needs ${need}`, '. ', advice)], '');
};

const accessProblems: ReadonlySet<MemberTopic> = new Set(['http', 'ssh', 'sudo', 'files']);

/** A node that is down or drained does not listen; the `membership` check reports that. */
const isKnownToBeOut = ({ name }: MemberSurvey, { members }: Survey): boolean =>
  members.some(({ view = [] }) => {
    const seen = view.find((node) => node.name === name);
    return seen?.running === false || seen?.being_drained === true;
  });

function problemFinding(
  { name }: MemberSurvey,
  problem: SurveyProblem<MemberTopic>,
  { packages }: RunOptions,
): RunFinding {
  // Custom commands obtain root themselves. Without root, rabbitctl only skips checking the settings.
  const onlySettings = packages === 'command' && (problem.what === 'files' || problem.what === 'sudo');
  if (!onlySettings) return { ...errorBlocker(problem.error), node: name };
  return { ...errorBlocker(problem.error, 'its settings and disks are not checked: '), level: 'warning', node: name };
}

/** For a node that the run stops, checks that its broker is on this machine and can be stopped. */
function serviceFindings(
  { name, member, overview, probe, disk }: MemberSurvey,
  options: RunOptions,
): readonly RunFinding[] {
  if (overview === undefined || probe === undefined || !isStopped(name, options)) return [];
  const { name: machine, container } = member.node.host;
  const found = (problem: string, separator: string, advice: string) => ({
    ...blocker(problem, separator, advice),
    node: name,
  });
  const wrong = `Does ${container ? 'exec name another container' : 'ssh.host name another machine'}? See where it is set: ${commandToType('settings')}`;
  if (disk?.isHere === false) return [found(`${machine} has no data directory for this node`, '. ', wrong)];
  const { service, unit = 'its service' } = probe;
  if (service === 'inactive' || service === 'failed') {
    const problem = `the node answers, but ${unit} of ${machine} is ${service}, and no process there belongs to this node`;
    return [found(problem, '. ', wrong)];
  }
  if (probe.bootLoop) return [found(`${unit} fails to boot again and again`, ': ', commandToType('doctor', [name]))];
  if (service === 'activating' || service === 'deactivating')
    return [{ ...found(`${unit} is ${service}`, ': ', 'wait until it has finished'), lasting: 'transient' }];
  if (container?.engine.scheduler && options.commands !== undefined) {
    const revive = commandToType('revive', [], { node: name });
    return [stopHookWarning(name, `The run drains it before --stop-command. If that command hangs: ${revive}`)];
  }
  return brokerFindings({ name, machine, container, probe }, options);
}

/** Only rolling operations stop members. Joining and leaving nodes have their own checks. */
const isStopped = (name: string, { kind, nodes }: RunOptions): boolean =>
  !changesMembers(kind) && kind !== 'drain-node' && (nodes?.includes(name) ?? true);

/** The lock, definitions and feature flags require the administrator tag. */
function rightsFindings({ user, problems }: Survey): readonly RunFinding[] {
  if (user !== undefined && !user.tags.includes('administrator')) {
    const problem = `${user.name} may not take the lock, export definitions or enable feature flags`;
    return [blocker(problem, '\n', tagHint('administrator', user.name))];
  }
  return problems.filter(({ what }) => what === 'user').map(({ error }) => errorBlocker(error));
}

/** A node that a run stops or starts, with the probe of its broker. */
export interface ManagedBroker {
  readonly name: string;
  /** Display name of its machine. */
  readonly machine: string;
  readonly container?: Container | undefined;
  readonly probe: BrokerProbe | undefined;
  /** Set if the run only starts or only stops the broker, and so skips one that is already in that state. */
  readonly action?: 'start' | 'stop';
}

/**
 * Checks whether and how a run can stop and restart exactly this broker. Shared by all operations. `advice` is the advice
 * if it cannot.
 */
export function brokerFindings(
  broker: ManagedBroker,
  options: RunOptions,
  advice: string = 'Specify how to stop and start it: --stop-command, --start-command and --version-command',
): readonly RunFinding[] {
  const { name, machine, container, probe, action } = broker;
  if (probe === undefined || options.packages === 'command') return [];
  const about = (finding: RunFinding) => [{ ...finding, node: name }];
  const { others = [], systemctlFailure } = probe;
  const isSkipped = (action === 'start' && probe.service === 'active') || (action === 'stop' && isKnownDown(probe));
  const instead = isUpgrade(options.kind) ? ownInstallation : advice;
  if (systemctlFailure !== undefined) {
    const repair = lines('Repair systemd on that machine, then try again.', advice || undefined);
    return about(isSkipped ? warning(systemctlFailure) : blocker(systemctlFailure, '\n', repair));
  }
  if (container?.engine.scheduler && (probe.runner === 'container' || probe.service === 'unknown')) {
    const problem = 'Kubernetes stops and starts pods, and rabbitctl does not.';
    return about(blocker(problem, ' ', insteadOnPods(broker, container, options)));
  }
  if (probe.service === 'unknown') {
    const there = others.length === 0 ? 'No other broker runs there' : `Other brokers there: ${others.join(', ')}`;
    const problem = `${machine} has no broker ${name}: no process, no service, and no record of how it was started. ${there}`;
    const check = `Is ${container ? 'exec' : 'ssh.host'} right? See where it is set: ${commandToType('settings')}`;
    return about(blocker(problem, '. ', lines(check, advice || undefined)));
  }
  if (probe.runner === 'container') {
    const problem = 'it is the main program of a container, so the container itself must be stopped and started';
    return about(blocker(problem, '. ', (container && insteadOnContainers(container, options)) ?? instead));
  }
  if (probe.runner === 'systemd' && probe.withoutRoot && !isSkipped) {
    const problem = `only root can stop and start ${probe.unit}, and the login to ${machine} has no root`;
    const login = lines('Log in as root or as a user with sudo (ssh.user).', instead || undefined);
    return about(blocker(problem, '. ', login));
  }
  if (probe.runner !== 'itself') return [];
  if (options.kind === 'upgrade')
    return about(blocker('it is not managed by systemd: rabbitctl cannot replace its packages', '. ', ownInstallation));
  const untouched =
    others.length === 0 || mayBeStopped(options.kind) || options.kind === 'upgrade-all-at-once'
      ? ''
      : `; ${others.join(', ')} on the same machine ${others.length === 1 ? 'is' : 'are'} not touched`;
  const problem = `it is not managed by systemd: the run stops it with the node tool and restarts it with its current command and environment${untouched}`;
  return about(warning(problem));
}
