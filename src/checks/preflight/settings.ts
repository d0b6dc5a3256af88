import { CheckFailed } from '../../errors.ts';
import { runAsRabbitmq } from '../../ssh/sudo.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { fileRules } from '../../versions/config-keys.ts';
import { pluginsOf } from '../../versions/config-rules.ts';
import { isInterpolated, partitionHandlingOf, type Setting, settingsOfConf } from '../../versions/config-settings.ts';
import { hasKhepri } from '../../versions/khepri.ts';
import { entersSpan } from '../../versions/upgrade-path.ts';
import type { NamedNode } from '../facts/node-queries.ts';
import {
  type MemberSurvey,
  pendingMembers,
  settingsDuringRun,
  sourceVersion,
  targetVersion,
} from '../survey/survey.ts';
import { judgeRamNodes } from '../upgrade/cluster.ts';
import { configFindings, pluginFindings, withDelayedPlugin, withSource } from '../upgrade/config.ts';
import { finding, overridable, type Severity } from '../upgrade/findings.ts';
import { type Check, eachMember, type RunFinding, toVerdicts, type Verdict } from './verdict.ts';

/** Finds settings and plugins that prevent the target version from starting or change its behaviour. */
export const config: Check = async (survey, options) => {
  const [from, to] = [sourceVersion(survey), targetVersion(survey, options)];
  if (from === undefined || to === undefined) return [];
  const turns = pendingMembers(survey, options);
  const named = await eachMember(turns, async ({ member, name, files }) =>
    (await configuredFileFindings(member, files?.['rabbitmq.conf'] ?? '', from, to)).map((one) => ({
      ...one,
      node: name,
    })),
  );
  const inTables = turns.flatMap(({ name, files, overview }) => {
    const plugins = withDelayedPlugin([...new Set(pluginsOf(files?.enabled_plugins ?? ''))], overview);
    const all = [...(files ? configFindings(files, from, to, plugins) : []), ...pluginFindings(plugins, from, to)];
    return all.map((one) => ({ ...one, node: name }));
  });
  // The override also covers files that cannot be inspected: the host of a container may have no user rabbitmq.
  const found = [...inTables, ...named.found].map((one) => overridable(one, 'config-blockers'));
  return toVerdicts(
    'config',
    found,
    `no setting or plugin has a known problem with ${to}`,
    areKnown(turns) && named.all,
  );
};

/** Checks that peer discovery will not remove nodes that are down during the run. */
export const nodeCleanup: Check = ({ members }) => {
  const found = members.flatMap((surveyed): readonly RunFinding[] => {
    if (!settingsDuringRun(surveyed).flat().some(removesNodes)) return [];
    const problem = 'peer discovery removes nodes that are down: it may remove a node that the run has stopped';
    const advice = 'For this run, set cluster_formation.node_cleanup.only_log_warning = true';
    return [{ ...finding('blocker', problem, advice), node: surveyed.name, override: 'node-cleanup' }];
  });
  return toVerdicts('node-cleanup', found, 'peer discovery does not remove nodes', areKnown(members));
};

/** True if the settings of all members are known. */
const areKnown = (members: readonly MemberSurvey[]): boolean => members.every(({ files }) => files !== undefined);

/** Source: rabbitmq_peer_discovery_common.schema; without it peer discovery only warns. */
const removesNodes = ({ name, value }: { readonly name: string; readonly value: string }): boolean =>
  value === 'false' && /(^|\.)cluster_formation\.node_cleanup\.(cleanup_)?only_log_warning$/.test(name);

export const ramNodes: Check = (survey, options) => {
  const views = survey.members.find(({ view }) => view !== undefined)?.view ?? [];
  const { level, names } = judgeRamNodes(views, targetVersion(survey, options));
  const discNode = views.find(({ type }) => type !== 'ram')?.name;
  const found = names.map((node) => {
    const advice = lines(
      'change_cluster_node_type would delete its messages. To make it a disc node, remove it and add it again (one node at a time; this disconnects its clients):',
      `  ${commandToType('remove-node', [node], { node: discNode })}`,
      `  ${commandToType('start-node', [node])}`,
      `  ${commandToType('add-node', [node], { node: discNode, 'with-replicas': true })}`,
      'With peer discovery, first delete cluster_formation.node_type = ram from its settings.',
    );
    return overridable({ ...finding(level, 'is a RAM node', advice), node }, 'ram-nodes');
  });
  return toVerdicts('ram-nodes', found, 'no RAM nodes', views.length > 0);
};

/**
 * With Mnesia, a node stops RabbitMQ when it sees too few peers, and treats a deliberately stopped peer as a partition
 * (rabbit_node_monitor). With two nodes and pause_minority, stopping one stops both. Khepri ignores the setting.
 */
export const partitionHandling: Check = (survey, options) => {
  if (hasKhepri(survey)) return [];
  const { members } = survey;
  return pendingMembers(survey, options).flatMap(({ name }): readonly Verdict[] => {
    const others = members.filter((other) => other.name !== name);
    const stopping = others.filter((other) =>
      settingsDuringRun(other).some((settings) => stopsWithout(name, settings, members)),
    );
    if (stopping.length === 0) return [];
    const problem = `${stopping.map((other) => other.name).join(', ')} ${stopping.length === 1 ? 'stops' : 'stop'} RabbitMQ when this node is stopped (cluster_partition_handling): the cluster is unavailable until the node is back`;
    const advice = `For this run, set cluster_partition_handling = ignore in the configuration of all nodes, and at runtime: ${commandToType('eval', ['application:set_env(rabbit, cluster_partition_handling, ignore).'], { 'all-nodes': true })}`;
    return [
      {
        check: 'partition-handling',
        ...finding('blocker', problem, advice),
        node: name,
        override: 'unavailable-queues',
      },
    ];
  });
};

function stopsWithout(name: string, settings: readonly Setting[], members: readonly MemberSurvey[]): boolean {
  const { mode, term } = partitionHandlingOf(settings);
  if (mode === 'pause_minority') return members.length === 2;
  if (!mode.includes('pause_if_all_down')) return false;
  const configured =
    term === undefined
      ? settings.filter((setting) => /\.pause_if_all_down\.nodes\./.test(setting.name)).map(({ value }) => value)
      : (term.match(/[\w-]+@[\w.:-]+/g) ?? []);
  const preferred = members.filter((member) => configured.includes(member.name));
  return preferred.length > 0 && preferred.every((member) => member.name === name);
}

/**
 * Finds files that rabbitmq.conf names and that the target refuses. Their content stays on the node. Throws CheckFailed
 * and the errors of `runAsRabbitmq`.
 */
async function configuredFileFindings(
  member: NamedNode,
  conf: string,
  from: string,
  to: string,
): Promise<readonly RunFinding[]> {
  const rules = fileRules.filter((rule) => entersSpan(rule, from, to));
  const files = settingsOfConf(conf).flatMap(({ name, value: path }) => {
    const rule = rules.find(({ key }) => key.test(name));
    return rule === undefined ? [] : [{ name, path, ...rule }];
  });
  if (files.length === 0) return [];
  const states = await fileStates(
    member,
    files.map(({ path }) => path),
  );
  return files.flatMap(({ name, path, requires, since }, index) => {
    const report = (level: Severity, problem: string, advice: string) =>
      withSource(`${name} `, { level, problem, advice, source: `schemas of v${since}` });
    const noBoot = (reason: string, advice: string) =>
      report('blocker', `names ${path}, which ${reason}, and the broker does not boot with it`, advice);
    const wanted = requires === 'pem' ? 'a PEM file' : 'a readable file';
    if (isInterpolated(path))
      return report('warning', 'uses a variable and was not checked', `make sure that it names ${wanted}`);
    if (states[index] === 'unreadable')
      return noBoot('the user rabbitmq cannot read', 'correct the path or the permissions');
    if (requires === 'readable' || states[index] === 'pem') return [];
    return noBoot('is not a PEM file', 'convert the file to PEM');
  });
}

async function fileStates({ name, node }: NamedNode, paths: readonly string[]): Promise<readonly string[]> {
  const { code, stdout, stderr } = await runAsRabbitmq(node.host, ['sh', '-c', script, 'rabbitctl', ...paths], {
    deadline: 60_000,
  });
  const states = stdout.match(/^(pem|readable|unreadable)$/gm) ?? [];
  if (code === 0 && states.length === paths.length) return states;
  throw new CheckFailed(`the certificate and key files in the settings of ${name} cannot be inspected`, {
    node: name,
    hint: stderr.trim(),
  });
}

// Relative paths start at the broker's home. Only regular files are opened, because a pipe would block.
const script = `
cd ~rabbitmq 2>/dev/null
for file; do
  if [ ! -r "$file" ]; then echo unreadable
  elif [ -f "$file" ] && head -c 16777216 <"$file" | grep -aq '^-----BEGIN '; then echo pem
  else echo readable; fi
done
`;
