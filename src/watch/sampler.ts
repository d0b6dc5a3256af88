import type { ManagementApi } from '../api/management-api.ts';
import type { ClusterNode } from '../api/nodes.ts';
import type { Clock } from '../async/clock.ts';
import { hiddenVhosts } from '../checks/facts/missing-data.ts';
import type { Cluster, Node } from '../cluster/cluster.ts';
import { CliError, Interrupted, NotPermitted } from '../errors.ts';
import { unlessLocalFailure } from '../system/local-failure.ts';
import { BackgroundRequest, describeProbeError, NodeProbe, nodesToWatch } from './background-requests.ts';
import { eventsBetween, mergeLastKnown, type WatchSample } from './events.ts';
import { queueGaps, statisticsGaps } from './gaps.ts';
import {
  type AlarmRecord,
  type NodeRecord,
  type QueueSort,
  type QueuesRecord,
  rateNames,
  type WatchRecord,
} from './record.ts';
import {
  alarmsOf,
  fetchLongestQueues,
  fetchMembers,
  fetchStatistics,
  nodeRecord,
  type Statistics,
  unknownNode,
} from './requests.ts';

export interface SamplerOptions {
  /** ms between two records. */
  readonly interval: number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Epoch time in ms after which sampling stops. */
  readonly until?: number | undefined;
  /** ms to wait for slow and returning nodes. Without it, their answers appear in the next record. */
  readonly patience?: number;
}

/**
 * Samples a cluster once per interval. A hanging node delays only its own request: each node is probed separately, and
 * another node provides the cluster-wide data.
 */
export class Sampler {
  /** Sort key for the longest queues; takes effect with the next request. */
  sort: QueueSort = 'messages';
  readonly #cluster: Cluster;
  readonly #options: SamplerOptions;
  #probes: readonly NodeProbe[] = [];
  #lead: NodeProbe | undefined;
  readonly #statistics: BackgroundRequest<Statistics>;
  readonly #queues: BackgroundRequest<QueuesRecord>;
  readonly #hidden: BackgroundRequest<readonly string[]>;
  #last: WatchRecord | undefined;
  /** The last known state, used to detect events. */
  #known: WatchSample | undefined;

  constructor(cluster: Cluster, options: SamplerOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#statistics = new BackgroundRequest(options.clock);
    this.#hidden = new BackgroundRequest(options.clock);
    this.#queues = new BackgroundRequest(options.clock);
  }

  /** The API of the node that answered last; undefined if none answers. */
  get api(): ManagementApi | undefined {
    return this.#lead?.node.api;
  }

  /** The configured nodes and the last known members. */
  get nodes(): readonly Node[] {
    return this.#probes.map(({ node }) => node);
  }

  /** Takes one record, for a caller with its own schedule. Throws like `records`. */
  async next(): Promise<WatchRecord> {
    if (this.#probes.length === 0) await this.#findNodes();
    const sample = () => this.#sample(new Date(this.#options.clock.now()).toISOString());
    // A recording goes on through a later shortage on this machine, and gives it as the reason for each gap.
    this.#last = await (this.#last === undefined ? unlessLocalFailure(sample) : sample());
    return this.#last;
  }

  /**
   * Yields records until the signal aborts or the time is up. Throws NotPermitted if every node refuses access at the
   * first sample.
   */
  async *records(): AsyncGenerator<WatchRecord, void> {
    const { clock, signal, interval, until = Number.POSITIVE_INFINITY } = this.#options;
    await this.#findNodes();
    for (let next = clock.now(); !signal.aborted;) {
      const record = await this.next();
      if (signal.aborted) return;
      yield record;
      // Do not catch up on missed intervals.
      next = Math.max(next + interval, clock.now());
      if (next > until) return;
      await clock.sleep(next - clock.now(), signal).catch(() => {});
    }
  }

  async #findNodes(): Promise<void> {
    this.#probes = (await nodesToWatch(this.#cluster)).map((node) => new NodeProbe(node));
  }

  async #sample(time: string): Promise<WatchRecord> {
    const { interval, patience } = this.#options;
    const expected = this.#probes.filter(({ http }) => http?.answers !== false);
    const probing = this.#probes.map((probe) => ({ probe, asking: probe.ask() }));
    if (this.#last === undefined) await firstAnswer(probing);
    else if (patience !== undefined) await this.#waitAtMost(patience, Promise.all(probing.map((one) => one.asking)));
    const { members, problem } = await this.#fetchMembers();
    if (members !== undefined) await this.#updateProbes(members);
    const asking = [this.#fetchStatistics(time), this.#fetchQueues(time), this.#fetchHiddenVhosts(time)];
    const rest = probing.filter(({ probe }) => expected.includes(probe)).map((one) => one.asking);
    // Wait longer for the first sample, so that the first screen has data.
    const grace = this.#last === undefined ? 2000 : Math.min(1000, interval / 2);
    await this.#waitAtMost(patience ?? grace, Promise.all([...rest, ...asking]));
    for (const { defect } of [this.#statistics, this.#queues, this.#hidden, ...this.#probes])
      if (defect !== undefined) throw defect;
    return this.#record(time, members, problem);
  }

  /** Waits at most `ms` for `work`, and cancels the timer so that it does not keep the process alive. */
  async #waitAtMost(ms: number, work: Promise<unknown>): Promise<void> {
    const { clock, signal } = this.#options;
    const timer = new AbortController();
    const either = AbortSignal.any([signal, timer.signal]);
    if (!signal.aborted) await Promise.race([work, clock.sleep(ms, either).catch(() => {})]);
    timer.abort();
  }

  /** Fetches the members from the node that answered last, else from the next one not known to be unresponsive. */
  async #fetchMembers(): Promise<{ readonly members?: readonly ClusterNode[]; readonly problem: string | null }> {
    const candidates = this.#responsiveProbes();
    const failed: CliError[] = this.#probes
      .filter((probe) => !candidates.includes(probe))
      .flatMap(({ error }) => error ?? []);
    for (const [at, probe] of candidates.entries()) {
      try {
        // The last candidate gets the full request timeout.
        const members = await fetchMembers(probe.node.api, at < candidates.length - 1 ? failoverMs : undefined);
        this.#lead = probe;
        return { members, problem: null };
      } catch (error) {
        if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
        failed.push(error);
      }
    }
    const [first] = failed;
    if (this.#last === undefined && first && failed.every((error) => error instanceof NotPermitted)) throw first;
    this.#lead = undefined;
    return { problem: [...new Set(failed.map(describeProbeError))].join(', ') || 'no node answers' };
  }

  #responsiveProbes(): readonly NodeProbe[] {
    const rank = (probe: NodeProbe) => (probe === this.#lead ? 0 : probe.http?.answers === true ? 1 : 2);
    return this.#probes.filter(({ http }) => http?.answers !== false).toSorted((a, b) => rank(a) - rank(b));
  }

  /** Updates the probes as members join and leave. Nodes of the config file are always probed. */
  async #updateProbes(rows: readonly ClusterNode[]): Promise<void> {
    // A node that is configured by address and was down at the start has no name yet. It is one of these members.
    if (this.#lead?.node.name.includes('@') === false) await this.#cluster.target();
    const names = rows.flatMap(({ name }) => name ?? []);
    const added = names.filter((name) => !this.#probes.some(({ node }) => node.name === name));
    const kept = this.#probes.filter(({ node }) => names.includes(node.name) || this.#cluster.nodes.includes(node));
    const found = added.length === 0 ? [] : await this.#cluster.named(added);
    this.#probes = [...kept, ...found.map((node) => new NodeProbe(node))];
  }

  /** Fetches statistics, from a different node if the last request failed. */
  #fetchStatistics(time: string): Promise<void> {
    const candidates = this.#responsiveProbes();
    const other = this.#statistics.failure !== undefined ? candidates.find((probe) => probe !== this.#lead) : undefined;
    const probe = this.#lead === undefined ? undefined : (other ?? this.#lead);
    return this.#statistics.ask(time, 0, probe && (() => fetchStatistics(probe.node.api)));
  }

  /** Spends at most a tenth of the time on listing queues, however many there are. */
  #fetchQueues(time: string): Promise<void> {
    const { api } = this;
    return this.#queues.ask(time, 10, api && (() => fetchLongestQueues(api, this.sort, time, 30_000)));
  }

  /** Permissions rarely change, so once a minute is enough. */
  async #fetchHiddenVhosts(time: string): Promise<void> {
    const { api } = this;
    if (api && !this.#hidden.since(Date.parse(time) - 60_000))
      await this.#hidden.ask(time, 10, () => hiddenVhosts(api));
  }

  #record(time: string, members: readonly ClusterNode[] | undefined, problem: string | null): WatchRecord {
    const statistics =
      members === undefined ? undefined : this.#statistics.since(Date.parse(time) - maxStatisticsAgeMs);
    const rows = (members ?? []).map((row) => ({
      ...(row.running === false ? {} : statistics?.value.rows.find(({ name }) => name === row.name)),
      ...row,
    }));
    const gaps = [
      ...statisticsGaps(statistics?.value, rows),
      ...queueGaps(this.#hidden.last?.value, this.#queues.failure ?? this.#hidden.failure),
    ];
    const isRunning = ({ node }: AlarmRecord) => rows.some(({ name, running }) => name === node && running);
    const sample: WatchSample = {
      version: 1 as const,
      time,
      cluster: this.#cluster.name,
      interval: this.#options.interval / 1000,
      answered_by: members === undefined ? null : (this.#lead?.node.name ?? null),
      problem,
      statistics_time: statistics?.time ?? null,
      nodes: this.#probes.map((probe) => nodeOf(probe, rows)).toSorted((a, b) => (a.name < b.name ? -1 : 1)),
      totals: statistics?.value.totals ?? noTotals,
      rates: statistics?.value.rates ?? noRates,
      queues: this.#queues.last?.value ?? null,
      alarms: statistics?.value.alarms?.filter(isRunning) ?? alarmsOf(rows),
      ...(gaps.length > 0 && { gaps }),
    };
    const events = eventsBetween(this.#known, sample);
    this.#known = mergeLastKnown(this.#known, sample);
    return { ...sample, events };
  }
}

/** Timeout in ms after which a previously answering node counts as hanging and the next one is asked. */
const failoverMs = 2000;

/** Maximum age of usable statistics in ms. */
const maxStatisticsAgeMs = 30_000;

function nodeOf({ node: { name }, http, version }: NodeProbe, rows: readonly ClusterNode[]): NodeRecord {
  const row = rows.find((one) => one.name === name);
  return {
    ...(row === undefined ? unknownNode(name) : nodeRecord({ ...row, name })),
    http: http ?? null,
    version: version ?? null,
  };
}

const noTotals: WatchRecord['totals'] = {
  messages: null,
  ready: null,
  unacknowledged: null,
  queues: null,
  connections: null,
  channels: null,
  consumers: null,
};
const noRates = Object.fromEntries(rateNames.map((name) => [name, null])) as WatchRecord['rates'];

/** Resolves when the first probe answers or all have failed, so that a hanging node is not asked for cluster-wide data. */
function firstAnswer(probing: readonly { readonly probe: NodeProbe; readonly asking: Promise<void> }[]): Promise<void> {
  return new Promise((resolve) => {
    for (const { probe, asking } of probing) void asking.then(() => probe.http?.answers === true && resolve());
    void Promise.all(probing.map(({ asking }) => asking)).then(() => resolve());
  });
}
