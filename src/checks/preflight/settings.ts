import { commandToType } from '../../advice.js';
import { CheckFailed } from '../../errors.js';
import { runAsRabbitmq } from '../../ssh/sudo.js';
import { hasFeature } from '../../versions/capabilities.js';
import { fileRules } from '../../versions/config-keys.js';
import { type ConfigFinding, configFindings, pluginFindings, pluginsOf } from '../../versions/config-rules.js';
import { isInterpolated, partitionHandlingOf, type Setting, settingsOfConf } from '../../versions/config-settings.js';
import { hasKhepri } from '../../versions/khepri.js';
import { entersSpan } from '../../versions/upgrade-path.js';
import { fromOverview } from '../flag-guard.js';
import type { NamedNode } from '../node-queries.js';
import {
  type MemberSurvey,
  pendingMembers,
  settingsDuringRun,
  sourceVersion,
  targetVersion,
} from '../survey/survey.js';
import { type Check, eachMember, type RunFinding, toVerdicts, type Verdict } from './verdict.js';

/** Finds settings and plugins that prevent the target version from starting or change its behaviour. */
export const config: Check = async (survey, options) => {
  const [from, to] = [sourceVersion(survey), targetVersion(survey, options)];
  if (from === undefined || to === undefined) return [];
  const turns = pendingMembers(survey, options);
  const named = await eachMember(turns, async ({ member, name, files }) =>
    (await configuredFileFindings(member, files?.['rabbitmq.conf'] ?? '', from, to)).map((one) => onNode(name, one)),
  );
  const inTables = turns.flatMap(({ name, files, overview }) => {
    // The file lacks a plugin that the environment enables, and may be unreadable.
    const delayed = fromOverview(name, overview).hasDelayedPlugin ? ['rabbitmq_delayed_message_exchange'] : [];
    const plugins = [...new Set([...pluginsOf(files?.enabled_plugins ?? ''), ...delayed])];
    const all = [...(files ? configFindings(files, from, to, plugins) : []), ...pluginFindings(plugins, from, to)];
    return all.map((one) => onNode(name, one));
  });
  // The override also covers files that cannot be inspected: the host of a container may have no user rabbitmq.
  const found = [...inTables, ...named.found].map(overridable);
  return toVerdicts(
    'config',
    found,
    `no setting or plugin has a known problem with ${to}`,
    areKnown(turns) && named.all,
  );
};

const onNode = (node: string, { level, message }: ConfigFinding): RunFinding => ({ level, node, message });

const overridable = (finding: RunFinding): RunFinding =>
  finding.level === 'blocker' ? { ...finding, override: 'config-blockers' } : finding;

/** Checks that peer discovery will not remove nodes that are down during the run. */
export const nodeCleanup: Check = ({ members }) => {
  const found = members.flatMap((surveyed): readonly RunFinding[] => {
    if (!settingsDuringRun(surveyed).flat().some(removesNodes)) return [];
    const message =
      'peer discovery removes nodes that are down: it may remove a node that the run has stopped. For this run, set cluster_formation.node_cleanup.only_log_warning = true';
    return [{ level: 'blocker', node: surveyed.name, message, override: 'node-cleanup' }];
  });
  return toVerdicts('node-cleanup', found, 'peer discovery does not remove nodes', areKnown(members));
};

/** True if the settings of all members are known. */
const areKnown = (members: readonly MemberSurvey[]): boolean => members.every(({ files }) => files !== undefined);

/** Source: rabbitmq_peer_discovery_common.schema; without it peer discovery only warns. */
const removesNodes = ({ name, value }: { readonly name: string; readonly value: string }): boolean =>
  value === 'false' && /(^|\.)cluster_formation\.node_cleanup\.(cleanup_)?only_log_warning$/.test(name);

/** 4.3 drops RAM nodes, and Khepri turns them into disc nodes. */
export const ramNodes: Check = (survey, options) => {
  const to = targetVersion(survey, options);
  const views = survey.members.find(({ view }) => view !== undefined)?.view ?? [];
  const names = views.filter(({ type }) => type === 'ram').flatMap(({ name }) => name ?? []);
  const gone = to !== undefined && !hasFeature(to, 'ram_nodes');
  const level = gone ? 'blocker' : 'warning';
  const found = names.map(
    (node): RunFinding => ({
      level,
      node,
      message: [
        'is a RAM node. To make it a disc node (one node at a time; this disconnects its clients):',
        commandToType('stop_app', [], { node }),
        commandToType('change_cluster_node_type', ['disc'], { node }),
        commandToType('start_app', [], { node }),
      ].join('\n  '),
      ...(gone && { override: 'ram-nodes' as const }),
    }),
  );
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
    const message = `${stopping.map((other) => other.name).join(', ')} ${pauseText(stopping.length)}`;
    return [{ check: 'partition-handling', level: 'blocker', node: name, message, override: 'unavailable-queues' }];
  });
};

const pauseText = (count: number): string =>
  `${count === 1 ? 'stops' : 'stop'} RabbitMQ when this node is stopped (cluster_partition_handling): the cluster is unavailable until the node is back. For this run, set it to ignore in the configuration of all nodes, and at runtime: ${commandToType('eval', ['application:set_env(rabbit, cluster_partition_handling, ignore).'], { 'all-nodes': true })}`;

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
): Promise<readonly ConfigFinding[]> {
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
    const source = `schemas of v${since}`;
    const finding = (level: ConfigFinding['level'], problem: string) => [
      { level, message: `${name} ${problem} (${source})`, source },
    ];
    if (isInterpolated(path)) {
      const wanted = requires === 'pem' ? 'a PEM file' : 'a readable file';
      return finding('warning', `uses a variable and was not checked: make sure that it names ${wanted}`);
    }
    if (states[index] === 'unreadable') {
      return finding(
        'blocker',
        `names ${path}, which the user rabbitmq cannot read, and the broker does not boot with it: correct the path or the permissions`,
      );
    }
    if (requires === 'readable' || states[index] === 'pem') return [];
    return finding(
      'blocker',
      `names ${path}, which is not a PEM file, and the broker does not boot with it: convert the file to PEM`,
    );
  });
}

async function fileStates({ name, node }: NamedNode, paths: readonly string[]): Promise<readonly string[]> {
  const { code, stdout, stderr } = await runAsRabbitmq(node.host, ['sh', '-c', script, 'rabbitctl', ...paths], {
    deadline: 60_000,
  });
  const states = stdout.match(/^(pem|readable|unreadable)$/gm) ?? [];
  if (code === 0 && states.length === paths.length) return states;
  throw new CheckFailed(`the files that the settings of ${name} name cannot be inspected`, {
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
