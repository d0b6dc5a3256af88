import type { Wording } from '../../checks/finding.ts';
import { newClusterErlang } from '../../checks/preflight/erlang.ts';
import { type RunFinding, toVerdicts, type Verdict, withAdvice } from '../../checks/preflight/verdict.ts';
import { pinWarnings } from '../../checks/preflight/versions.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { Member, RunNodes } from '../../cluster/stored-runs/member.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { hostOf } from '../../config/addresses.ts';
import { CheckFailed, CliError } from '../../errors.ts';
import { aptPackages, previewInstall } from '../../machines/packages/apt.ts';
import { pinnedDowngrades } from '../../machines/packages/apt-policy.ts';
import { erlangIn, erlangRuntime, matchesErlang } from '../../machines/packages/erlang-packages.ts';
import {
  comparePackageVersions,
  findVersion,
  type Package,
  rabbitVersion,
} from '../../machines/packages/package-manager.ts';
import { commandToType } from '../../text/advice.ts';
import type { PlanResult } from '../engine/procedure.ts';
import { packagesText } from '../progress/words.ts';
import { type Plan, withoutPackages } from '../records/plan.ts';
import { type Configured, readConfiguration } from './configuration.ts';
import { readFiles } from './files.ts';
import { loginFindings } from './first-node.ts';
import { choosePackages } from './first-packages.ts';
import { claimFile, type InstallTarget, planHostNames, readMachine } from './machine.ts';

/** Plans a cluster whose first node is not installed yet. */
export function planNewCluster(cluster: Cluster, runNodes: RunNodes, options: RunOptions): Promise<PlanResult> {
  const names = [...runNodes.members, ...runNodes.outsiders].map(({ name }) => name);
  const nodes = names.map((name) => withoutPackages(name, 'to-do'));
  const plan = { cluster: cluster.name, options: { ...options, nodes: names }, nodes, members: names.slice(0, 1) };
  return withInstallation({ plan, verdicts: [] }, runNodes, names);
}

/** Adds the installation of the `bare` nodes to a plan, with its checks. Changes nothing. */
export async function withInstallation(
  planned: PlanResult,
  runNodes: RunNodes,
  bare: readonly string[],
): Promise<PlanResult> {
  if (bare.length === 0) return planned;
  try {
    const { plan, verdicts } = await planInstallation(planned.plan, runNodes, bare);
    return { plan, verdicts: [...planned.verdicts, ...verdicts] };
  } catch (error) {
    return { ...planned, verdicts: [...planned.verdicts, { check: 'install', ...toBlocker(error) }] };
  }
}

export interface InspectedNode {
  readonly member: Member;
  readonly machine: InstallTarget;
}

/** Inspects the machines of all nodes of a run, the members first. */
export function inspectAll({ members, outsiders }: RunNodes): Promise<readonly InspectedNode[]> {
  const all = [...members, ...outsiders];
  return Promise.all(all.map(async (member) => ({ member, machine: await readMachine(member, all) })));
}

/** Reads the configuration of these members. */
export const readTemplates = (members: readonly InspectedNode[]): Promise<Configured[]> =>
  Promise.all(members.map(async ({ member, machine }) => ({ machine, files: await readFiles(member, 'rabbitmq') })));

async function planInstallation(plan: Plan, runNodes: RunNodes, bare: readonly string[]): Promise<PlanResult> {
  const inspected = await inspectAll(runNodes);
  const machines = inspected.map(({ machine }) => machine);
  const targets = inspected.filter(({ member }) => bare.includes(member.name));
  const refusals = targets.flatMap(({ machine }): readonly RunFinding[] => {
    const reason = whyNotInstallable(machine, plan);
    return reason === undefined ? [] : [{ node: machine.node, level: 'blocker', ...reason }];
  });
  const verdicts: Verdict[] = [...toVerdicts('bare-machine', refusals, 'the new machines have no RabbitMQ data')];
  const [first] = targets;
  if (refusals.length > 0 || first === undefined) return { plan, verdicts };

  const members = inspected.filter((each) => plan.members.includes(each.member.name) && !targets.includes(each));
  const [templates, wanted] = await Promise.all([
    readTemplates(members),
    wantedPackages(members, first.member, plan.options),
  ]);
  if (members.length === 0) {
    const found = newClusterErlang(rabbitVersion(wanted.version), erlangIn(wanted.packages), plan.options);
    verdicts.push(...found.map((finding): Verdict => ({ check: 'erlang', ...finding })));
  }
  const offers = await Promise.all(targets.map(({ member }) => checkPackages(member, wanted)));
  const names = targets.map(({ machine }) => planHostNames(machine, machines));
  const details = [`Packages: ${packagesText(wanted.packages)}${members.length > 0 ? ', as on the members' : ''}`];
  const settings: RunFinding[] = [];
  for (const [index, { member, machine }] of targets.entries()) {
    const { files, findings, lines } = await readConfiguration(member, machine, templates);
    settings.push(...findings);
    if (templates.length === 0) {
      templates.push({ machine, files });
      verdicts.push(
        ...toVerdicts(
          'login',
          await loginFindings(member, files),
          'rabbitctl can create the administrator that it logs in as',
        ),
      );
      lines.push(`administrator: ${(await member.node.login?.username()) ?? 'none'}, with the password of this login`);
    }
    details.push(`${member.name}:`, ...[...(offers[index]?.lines ?? []), ...lines].map((line) => `  ${line}`));
  }
  for (const { node } of machines) {
    const entries = names.flatMap((each) => each.entries).filter((entry) => entry.node === node);
    const lines = new Set(entries.map(({ address, host }) => `${address} ${host}`));
    if (lines.size > 0) details.push(`/etc/hosts on ${hostOf(node)} gets: ${[...lines].join(', ')}`);
  }
  verdicts.push(
    ...toVerdicts(
      'install',
      offers.flatMap(({ findings }) => findings),
      'apt can install the packages',
    ),
    ...toVerdicts(
      'host-names',
      names.flatMap(({ findings }) => findings),
      'the address of every host is known',
    ),
    ...toVerdicts('configuration', settings, 'every file can be copied or is already there'),
  );
  const nodes = plan.nodes.map((node) => {
    const offer = offers.find(({ name }) => name === node.name);
    const { version, packages } = wanted;
    return offer === undefined
      ? node
      : { ...node, from: rabbitVersion(version), candidate: version, packages, held: offer.held };
  });
  return { plan: { ...plan, nodes, details }, verdicts };
}

function whyNotInstallable(
  { node, claim, data, isSupported }: InstallTarget,
  { members, nodes }: Plan,
): Wording | undefined {
  const [first = ''] = members;
  if (claim !== undefined) {
    return {
      problem: `run ${claim.run} is installing RabbitMQ on its machine`,
      separator: ': ',
      advice: `resume or abort that run. If its journal is lost, remove ${claimFile} there`,
    };
  }
  if (nodes.some(({ name, standing }) => name === node && standing === 'half-way')) {
    return {
      problem: 'is still listed as a member',
      separator: '. ',
      advice: `If its data is lost, first remove it: ${commandToType('remove-node', [node])}`,
    };
  }
  if (data !== undefined) {
    return {
      problem: `its machine already has RabbitMQ data: ${data}. --install never overwrites data`,
      advice: `To see what the node would lose by joining as it is: ${commandToType('add-node', ['plan', node], { node: first, 'sync-cookie': true })}`,
    };
  }
  if (!isSupported)
    return {
      problem: 'its machine lacks apt or systemd',
      separator: ': ',
      advice: 'install and start RabbitMQ yourself, and omit --install',
    };
  if (hostOf(node).includes('.') === hostOf(first).includes('.')) return undefined;
  return {
    problem: 'long and short node names cannot be mixed',
    separator: ': ',
    advice: `give its name in the same form as ${first}`,
  };
}

interface WantedPackages {
  /** The version of rabbitmq-server. */
  readonly version: string;
  readonly packages: readonly Package[];
  /** A member holds the package. */
  readonly held: boolean;
}

/** Returns the packages of the member with the oldest version or, without members, those that the first machine offers. */
async function wantedPackages(
  members: readonly InspectedNode[],
  first: Member,
  options: RunOptions,
): Promise<WantedPackages> {
  const { installVersion, erlang } = options;
  const installed = await Promise.all(members.map(({ member }) => packagesOfMember(member)));
  const [oldest] = installed.toSorted((one, other) => comparePackageVersions(one.version, other.version));
  if (oldest === undefined) {
    const packages = await choosePackages(first.node.host, options);
    return { version: packages[0]?.version ?? '', packages, held: false };
  }
  if (installVersion !== undefined && findVersion([oldest.version], installVersion) === undefined) {
    throw new CheckFailed(`the members have ${oldest.version}, not ${installVersion}: omit --install-version`);
  }
  const runtime = erlangRuntime(oldest.packages);
  if (erlang !== undefined && !(runtime && matchesErlang(runtime.version, erlang))) {
    const present = runtime ? `Erlang ${runtime.version}, not ${erlang}` : 'no Erlang package';
    throw new CheckFailed(`the members have ${present}: omit --erlang`);
  }
  return { ...oldest, held: installed.some(({ held }) => held) };
}

async function packagesOfMember({ name, node, service }: Member): Promise<WantedPackages> {
  const hint = 'Install and start RabbitMQ on the joining node yourself, and omit --install.';
  const [{ unit }, { rabbitmq }, installed] = await Promise.all([
    service.probe(),
    node.version(),
    aptPackages(node.host)
      .installed()
      .catch((cause: unknown) => {
        throw cause instanceof CheckFailed
          ? new CheckFailed('it was not installed with apt', { node: name, hint, cause })
          : cause;
      }),
  ]);
  if (unit !== 'rabbitmq-server.service') {
    throw new CheckFailed("it does not run as the package's service, so its setup cannot be copied", {
      node: name,
      hint,
    });
  }
  if (installed.rabbitmq === rabbitVersion(rabbitmq)) return installed;
  throw new CheckFailed(`it runs ${rabbitmq}, but has the package ${installed.version}: finish its upgrade first`, {
    node: name,
  });
}

async function checkPackages({ name, node }: Member, { packages, version, held }: WantedPackages) {
  try {
    const { preferred, changes, policy } = await previewInstall(node.host, packages);
    const isNewer = comparePackageVersions(preferred, version) > 0;
    const lines = [
      ...(isNewer || held
        ? [`rabbitmq-server is held, ${isNewer ? `because apt offers ${preferred}` : 'as on the members'}`]
        : []),
      ...changes.flatMap(({ name: other, from, to }) => (from === undefined ? [] : `${other}: ${from} → ${to}`)),
    ];
    return { name, held: isNewer || held, lines, findings: pinWarnings(name, pinnedDowngrades(policy, packages)) };
  } catch (error) {
    const blocker = withAdvice(toBlocker(error), 'Give the machine a repository with these versions.');
    return { name, held, lines: [], findings: [{ ...blocker, node: name }] };
  }
}

function toBlocker(error: unknown): RunFinding {
  if (!(error instanceof CliError)) throw error;
  const { message, hint, node } = error;
  return { level: 'blocker', problem: message, advice: hint, ...(node !== undefined && { node }) };
}
