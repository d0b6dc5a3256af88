import { basename } from 'node:path';
import { listFeatureFlags } from '../../api/feature-flags.ts';
import { type ClusterNode, listNodes } from '../../api/nodes.ts';
import { getOverview } from '../../api/overview.ts';
import { getCurrentUser } from '../../api/users.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { isUpgrade } from '../../cluster/stored-runs/run-kind.ts';
import { isErlangOnly, type RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { asUnknown, CheckFailed, CliError, NotPermitted } from '../../errors.ts';
import { withBrokerPaths } from '../../machines/broker/broker-scripts.ts';
import { incomingErlang } from '../../machines/packages/erlang-packages.ts';
import type { InstalledPackages } from '../../machines/packages/package-manager.ts';
import { script } from '../../ssh/script.ts';
import { runAsOwner } from '../../ssh/sudo.ts';
import { figuresByTool } from '../../status/node-figures.ts';
import { withPartitions } from '../facts/views.ts';
import { needrestartIn } from '../machine/needrestart.ts';
import { chooseErlang } from './erlang-choice.ts';
import { joinFiles, nextBootFiles, readSettingsOnNode, withFile } from './next-boot.ts';
import { surveyQueues } from './queue-survey.ts';
import { readSettingsFile } from './settings-file.ts';
import {
  type ClusterTopic,
  type MemberSurvey,
  type MemberTopic,
  memberTopics,
  type Survey,
  type SurveyProblem,
} from './survey.ts';

/**
 * Collects the input of the checks from all members in parallel, and changes nothing. A failed query is recorded as a
 * problem of the member or the cluster. Only bugs throw.
 */
export async function takeSurvey(cluster: Cluster, members: readonly Member[], options: RunOptions): Promise<Survey> {
  const attempts = new ProblemCollector<ClusterTopic>();
  const [surveys, flags, queues, user] = await Promise.all([
    Promise.all(members.map((member) => surveyOf(member, options))),
    attempts.attempt('flags', listFeatureFlags(cluster.api)),
    attempts.attempt('queues', surveyQueues(cluster.api, members)),
    attempts.attempt('user', getCurrentUser(cluster.api)),
  ]);
  return { members: surveys, flags, queues, user, problems: attempts.problems };
}

const nodeColumns = [
  ...['name', 'type', 'running', 'being_drained', 'partitions', 'uptime', 'enabled_plugins', 'config_files', 'db_dir'],
  ...['mem_used', 'mem_limit', 'fd_used', 'fd_total', 'disk_free_limit', 'log_files'],
];

async function surveyOf(member: Member, options: RunOptions): Promise<MemberSurvey> {
  const { kind, target } = options;
  const { name, node, packages } = member;
  const attempts = new ProblemCollector<MemberTopic>();
  const wanted = isUpgrade(kind) ? target : undefined;
  const put = (options.nodes?.includes(name) ?? true) ? options.put : undefined;
  const viewed = attempts.attempt('http', readView(member, options));
  const [overview, view, probe, machine, installed, resolved] = await Promise.all([
    attempts.attempt('http', getOverview(node.api)),
    viewed,
    attempts.attempt('ssh', member.service.probe()),
    // The node reports the location of its files.
    viewed.then((view) => attempts.attempt('files', machineFacts(member, ownRow(name, view), put))),
    attempts.attempt('packages', packages.installed()),
    wanted === undefined ? undefined : attempts.attempt('candidate', packages.candidate(wanted)),
  ]);
  const candidate = isErlangOnly(options) ? installed?.version : resolved;
  const planned =
    candidate === undefined || installed === undefined
      ? undefined
      : await attempts.attempt('packages', planPackages(member, installed, candidate, options));
  return {
    member,
    name,
    overview,
    view,
    probe,
    installed,
    candidate,
    changes: undefined,
    ...planned,
    files: undefined,
    disk: undefined,
    ...machine,
    problems: distinctProblems(attempts.problems),
  };
}

/** Chooses the Erlang for a package, and lists the changes. Throws the errors of `chooseErlang`. */
export async function planPackages(
  { node, packages }: Member,
  installed: InstalledPackages,
  candidate: string,
  options: RunOptions,
): Promise<Pick<MemberSurvey, 'erlang' | 'changes' | 'pinned'>> {
  const { erlang, changes } = await chooseErlang({
    host: node.name,
    candidate,
    wanted: options.erlang,
    installed: installed.packages,
    isBare: false,
    offers: () => packages.erlangOffers(),
    simulate: (named) => packages.changes(candidate, named),
  });
  const targets = [{ name: 'rabbitmq-server', version: candidate }, ...(erlang ?? incomingErlang(changes))];
  return { erlang, changes, pinned: await packages.pinnedDowngrades(targets) };
}

/** The node tool supplies what the statistics lack. If it fails, the checks report these fields as unknown. */
async function readView(member: Member, { drainQueues }: RunOptions): Promise<readonly ClusterNode[]> {
  const rows = await listNodes(member.node.api, nodeColumns);
  // --drain-queues restores disk_free_limit, and an old sample may still show the limit of an aborted run.
  const asksTool = drainQueues === true || ownRow(member.name, rows)?.mem_used === undefined;
  const [view = rows, figures] = await Promise.all([
    withPartitions(member, rows).catch(asUnknown),
    asksTool ? figuresByTool(member.node).catch(asUnknown) : undefined,
  ]);
  return view.map((row) => (row.name === member.name ? { ...row, ...figures } : row));
}

const ownRow = (name: string, view: readonly ClusterNode[] = []) => view.find((node) => node.name === name);

/** Collects the errors of failed queries. */
class ProblemCollector<What> {
  readonly problems: SurveyProblem<What>[] = [];

  async attempt<T>(what: What, query: Promise<T>): Promise<T | undefined> {
    try {
      return await query;
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      this.problems.push({ what, error });
      return undefined;
    }
  }
}

/** Deduplicates problems by message, regardless of which query failed first. */
function distinctProblems(problems: readonly SurveyProblem<MemberTopic>[]): readonly SurveyProblem<MemberTopic>[] {
  const rank = ({ what }: SurveyProblem<MemberTopic>) => memberTopics.indexOf(what);
  const byCause = new Map<string, SurveyProblem<MemberTopic>>();
  for (const problem of problems.map(classifyProblem).toSorted((one, other) => rank(one) - rank(other))) {
    if (!byCause.has(problem.error.message)) byCause.set(problem.error.message, problem);
  }
  return [...byCause.values()];
}

function classifyProblem({ what, error }: SurveyProblem<MemberTopic>): SurveyProblem<MemberTopic> {
  return { what: error instanceof NotPermitted && (what === 'ssh' || what === 'files') ? 'sudo' : what, error };
}

type MachineFacts = Required<Pick<MemberSurvey, 'files' | 'settings' | 'disk'>> & Pick<MemberSurvey, 'needrestart'>;

/**
 * Reads the settings of the broker's next boot, and its disk space. `files` include the local file `put`. Uses the data
 * directory that the node reports, or that of its settings. Throws the errors of `readSettingsOnNode`.
 */
export async function machineFacts(member: Member, nodeInfo: ClusterNode = {}, put?: string): Promise<MachineFacts> {
  const { node, name } = member;
  const settings = await readSettingsOnNode(member, nodeInfo.config_files);
  const files = nextBootFiles(settings);
  const planned =
    put === undefined ? files : nextBootFiles(withFile(settings, basename(put), readSettingsFile(put).content));
  const paths = [nodeInfo.db_dir ?? '', ...files.map(({ path }) => path)];
  const argv = ['sh', '-c', withBrokerPaths(name) + factsScript, 'rabbitctl', ...paths];
  const { stdout, stderr, code } = await runAsOwner(node.host, argv, { deadline: 60_000 });
  if (code !== 0) throw new CheckFailed(`the settings of ${name} cannot be read`, { node: name, hint: stderr.trim() });
  const [, plugins = '', data = '', free = '', freeForPackages = '', place, layout = '', restarts = ''] =
    stdout.split(mark);
  const [kind, realDirectory = '', flagsFile = ''] = layout.trim().split('\n');
  return {
    settings,
    needrestart: needrestartIn(restarts),
    files: { ...joinFiles(planned), enabled_plugins: nodeInfo.enabled_plugins?.join('\n') ?? plugins },
    disk: {
      data: data.trim() === '' ? undefined : bytes(data),
      free: bytes(free),
      freeForPackages: bytes(freeForPackages),
      ...(nodeInfo.disk_free_limit !== undefined && { freeLimit: nodeInfo.disk_free_limit }),
      isHere: nodeInfo.db_dir === undefined || place === undefined ? undefined : place.trim() === 'here',
      canBeKept: kind === 'usual',
      ...(kind === 'parts' && { hasMovedParts: true }),
      ...(kind === 'moved' && { moved: { directory: realDirectory, flagsFile } }),
    },
  };
}

/** Converts the kB of df and du to bytes. */
const bytes = (text: string): number => Number(text.trim()) * 1024;

/** A separator that cannot occur in a config file. */
const mark = '\u0001rabbitctl\u0001\n';

// $1 is the data directory. The rest are the config files of the next boot.
const factsScript = `
mark() { printf '\\001rabbitctl\\001\\n'; }
data=\${1:-$data_base} data_dir=\${1:-$data_dir}; shift
mark; cat -- "$plugins_file" 2>/dev/null
near=$data; while [ ! -d "$near" ]; do near=$(dirname -- "$near"); done
mark; [ ! -d "$data" ] || timeout 30 du -sk -- "$data" 2>/dev/null | cut -f1
mark; df -Pk -- "$near" 2>/dev/null | awk 'NR==2 { print $4 }'
mark; df -Pk /usr /var/cache/apt/archives /var/cache/dnf 2>/dev/null | awk 'NR>1 { print $4 }' | sort -n | head -1
mark; if [ -d "$data" ]; then echo here; else echo elsewhere; fi
mark; (${script('checks/survey/scripts/data-layout.sh')})
mark; ${script('checks/machine/scripts/needrestart.sh')}print_needrestart "$service"
exit 0
`;
