import type { Cluster, Node } from '../cluster/cluster.js';
import { CheckFailed, NotPermitted, TimedOut, Unavailable } from '../errors.js';
import { aboutRun, seeRun } from './about-run.js';
import { type Asked, answering, askNodes, type NodeAnswers, rowOf } from './ask-nodes.js';
import { certificates } from './certificates.js';
import { churn } from './churn.js';
import { clock } from './clock.js';
import { features } from './features.js';
import { type CheckName, type Limits, type Outcome, together } from './finding.js';
import { listeners } from './listeners.js';
import { membersOf } from './members-of.js';
import { membership } from './membership.js';
import { metadataStore } from './metadata-store.js';
import { queues } from './queues.js';
import { quorum } from './quorum.js';
import { type HealthReport, healthReport, type NodeHealth } from './report.js';
import { resources } from './resources.js';
import { versions } from './versions.js';
import { vhosts } from './vhosts.js';

/** The checks of each function. A function is not called if all its checks are skipped. */
const groups: readonly (readonly [readonly CheckName[], (asked: Asked) => Promise<Outcome>])[] = [
  [['reach', 'members', 'running', 'partitions', 'maintenance'], membership],
  [['alarms', 'memory', 'disk', 'file-descriptors'], resources],
  [['listeners'], listeners],
  [['vhosts'], vhosts],
  [['leaders', 'mirrors', 'queue-length', 'unacknowledged'], queues],
  [['quorum'], quorum],
  [['metadata-store'], metadataStore],
  [['connection-churn', 'channel-churn'], churn],
  [['feature-flags', 'deprecated-features'], features],
  [['certificates'], certificates],
  [['versions'], versions],
  [['clock'], clock],
];

export interface HealthOptions {
  readonly limits: Limits;
  readonly skip: readonly string[];
  readonly apiOnly: boolean;
}

/**
 * Queries all nodes in parallel and changes nothing. A node that does not answer becomes a finding.
 * Throws NotPermitted if every node refuses access, and errors for invalid settings.
 */
export async function takeHealth(cluster: Cluster, { limits, skip, apiOnly }: HealthOptions): Promise<HealthReport> {
  const nodes = await askNodes(await everyNode(cluster));
  refuseStranger(nodes);
  const asked: Asked = { cluster, limits, nodes, apiOnly };
  const wanted = groups.filter(([checks]) => checks.some((check) => !skip.includes(check)));
  const [run, ...outcomes] = await Promise.all([seeRun(nodes), ...wanted.map(([, check]) => check(asked))]);
  const { found, notChecked } = together(outcomes);
  const outcome = { found: found.map((finding) => aboutRun(finding, run)), notChecked };
  const [first] = answering(nodes);
  return healthReport({ cluster: cluster.name, nodes: healthOfNodes(nodes), first, outcome, skipped: skip, run });
}

/** Returns the nodes of the config file plus, if any node answers, the members. */
async function everyNode(cluster: Cluster): Promise<readonly Node[]> {
  const named = () => cluster.nodes.filter(({ name }) => name.includes('@'));
  try {
    const members = await cluster.members();
    return [...new Map([...members, ...named()].map((node) => [node.name, node])).values()];
  } catch (error) {
    // Refused logins, timeouts and nodes that the node tool finds down are reported per node later.
    const ofNodes = [Unavailable, NotPermitted, TimedOut, CheckFailed];
    if (!ofNodes.some((Kind) => error instanceof Kind)) throw error;
    return named().length > 0 ? named() : cluster.nodes;
  }
}

function refuseStranger(nodes: readonly NodeAnswers[]): void {
  const [first] = nodes;
  if (nodes.every(({ problem }) => problem instanceof NotPermitted) && first?.problem !== undefined)
    throw first.problem;
}

function healthOfNodes(nodes: readonly NodeAnswers[]): readonly NodeHealth[] {
  const members = membersOf(nodes);
  const names = [...new Set([...members, ...nodes.map(({ name }) => name)])].toSorted();
  return names.map((name) => {
    const own = nodes.find((of) => of.name === name);
    const row = rowOf(name, nodes);
    return {
      ...{ name, running: row !== undefined || own?.speaks === true, answers: own?.view !== undefined },
      ...{ version: own?.overview?.rabbitmq_version, erlang: own?.overview?.erlang_version },
      memory: { used: row?.mem_used, limit: row?.mem_limit },
      disk: { free: row?.disk_free, limit: row?.disk_free_limit },
      fileDescriptors: { used: row?.fd_used, limit: row?.fd_total },
    };
  });
}
