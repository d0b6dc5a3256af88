// `health --probe`. It works in a virtual host of its own, which no policy, federation or limit of an application reaches.

import { parseAmqpUrl } from '../../amqp/open.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { listNodes } from '../../api/nodes.ts';
import { listQueues } from '../../api/queues.ts';
import { putVhost } from '../../api/vhosts.ts';
import { hiddenVhosts, hiddenVhostsReason } from '../../checks/facts/missing-data.ts';
import { type HealthFinding, type NotChecked, worstOf } from '../../checks/finding.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { addressOfCluster } from '../../cluster/load-balancer.ts';
import { newProbeId, probeIdOf } from '../../cluster/probe-names.ts';
import type { Settings } from '../../config/settings.ts';
import { asUnknown, type CliError, Interrupted, TimedOut } from '../../errors.ts';
import { lines } from '../../text/advice.ts';
import { hideInReport } from '../../text/hide-secrets.ts';
import { chooseVhost } from './choose-vhost.ts';
import { clearKilledProbes, removeProbe } from './clean-up.ts';
import { leftBehind, notStarted, tripFindings } from './findings.ts';
import { type Entrance, type Probe, type Trip, tripsThrough, unlessAborted } from './round-trip.ts';

interface ProbeContext {
  readonly cluster: Cluster;
  readonly settings: Settings;
  readonly flags: { readonly 'amqp-url': string | undefined };
  readonly signal: AbortSignal;
}

/** The part of the report of `health` that the probe reads and extends. */
interface Checked {
  readonly nodes: readonly { readonly name: string; readonly running: boolean; readonly answers: boolean }[];
  readonly findings: readonly HealthFinding[];
  readonly passed: readonly string[];
  readonly notChecked: readonly NotChecked[];
}

interface ProbeOptions {
  /** In ms, for the whole probe. The last third is kept for the clean-up. */
  readonly timeout: number;
  /** From --amqp-url: the only address to try. */
  readonly url: string | undefined;
  /** True if one URL stands for the cluster, so that nodes may have no address of their own. */
  readonly hasOneUrl: boolean;
  readonly signal: AbortSignal;
}

const defaultSeconds = 30;

/** Adds the probe's results to the report of `check`. Whatever keeps a message from arriving is critical. Throws Interrupted. */
export async function checkAndProbe<Report extends Checked>(
  { cluster, settings, flags, signal }: ProbeContext,
  check: () => Promise<Report>,
): Promise<Report> {
  const { value = defaultSeconds, origin } = settings.timeout;
  const timeout = Math.min(origin === 'default of the command' ? defaultSeconds : value, 3600) * 1000;
  const options = { timeout, url: flags['amqp-url'], hasOneUrl: addressOfCluster(cluster) !== undefined, signal };
  if (options.url !== undefined) parseAmqpUrl(options.url);
  const report = await unlessAborted(signal, check).catch((error) => {
    throw signal.aborted ? new Interrupted('interrupted') : error;
  });
  const { trips, found, notChecked } = await runProbe(cluster, report, options);
  if (options.signal.aborted)
    throw new Interrupted(lines('interrupted', ...found.filter(isWarning).map(({ problem }) => problem)));
  const findings = [...report.findings, ...hideInReport(found)].toSorted((a, b) => +isWarning(a) - +isWarning(b));
  return {
    ...report,
    level: worstOf(findings),
    findings,
    passed: found.length + notChecked.length === 0 ? ['probe', ...report.passed] : report.passed,
    notChecked: [...report.notChecked, ...notChecked],
    probe: trips,
  };
}

const isWarning = ({ level }: HealthFinding): boolean => level === 'warning';

async function runProbe(cluster: Cluster, { nodes }: Checked, options: ProbeOptions) {
  const { api } = cluster;
  const patience = Math.floor((options.timeout * 2) / 3);
  const [late, end] = [within(patience), within(options.timeout)];
  const signal = AbortSignal.any([late, options.signal]);
  const id = newProbeId(Date.now() + patience);
  const result = { trips: [] as Trip[], found: [] as HealthFinding[], notChecked: [] as NotChecked[] };
  let probe: Probe | undefined;
  let cleared: Promise<HealthFinding[]> | undefined;
  try {
    // A virtual host that is created while a node hangs cannot be deleted. This list waits for such a node.
    if (nodes.some(({ answers }) => !answers)) await unlessAborted(signal, () => listNodes(api, ['name', 'running']));
    const [{ vhost, advice }, types, entrances] = await unlessAborted(signal, () =>
      Promise.all([
        chooseVhost(api, id),
        typesInUse(api, result.notChecked),
        entrancesOf(cluster, nodes, options, result.notChecked),
      ]),
    );
    const started: Probe = { cluster, id, vhost, signal, sessions: [] };
    probe = started;
    // After Ctrl-C, the clean-up must not overtake this request.
    if (vhost === id) await unlessAborted(late, () => putVhost(api, id, { description }));
    cleared = clearKilledProbes(api, id, AbortSignal.any([end, options.signal]));
    const trips = await Promise.all(entrances.map((entrance, at) => tripsThrough(started, entrance, at + 1, types)));
    result.trips = trips.flat();
    result.found.push(...tripFindings(result.trips, advice));
  } catch (error) {
    result.found.push(notStarted(asUnknown(error) ?? (error as CliError)));
  } finally {
    if (probe !== undefined) result.found.push(...(await cleanUp(probe, end)));
  }
  result.found.push(...((await cleared) ?? []));
  return result;
}

const description = 'Test messages of rabbitctl health --probe; safe to delete';

function within(ms: number): AbortSignal {
  const controller = new AbortController();
  const seconds = Number((ms / 1000).toFixed(1));
  setTimeout(() => controller.abort(new TimedOut(`no answer within ${seconds} s`)), ms).unref();
  return controller.signal;
}

async function cleanUp({ cluster, id, vhost, sessions }: Probe, end: AbortSignal): Promise<HealthFinding[]> {
  // A node that is blocked or hangs does not answer a close.
  const closing = AbortSignal.any([end, within(500)]);
  await unlessAborted(closing, () => Promise.all(sessions.map((session) => session.close()))).catch(asUnknown);
  for (const session of sessions) session.destroy();
  return removeProbe(cluster.api, vhost, id, end).then(
    () => [],
    (error) => asUnknown(error) ?? [leftBehind(`what this probe created in the virtual host ${vhost}`, error)],
  );
}

/** Tries no type on a guess: the first stream of a cluster would start a stream coordinator, which stays. */
async function typesInUse(api: ManagementApi, notChecked: NotChecked[]): Promise<readonly string[]> {
  const [queues, hidden] = await Promise.all([listQueues(api, undefined, ['type']), hiddenVhosts(api)]);
  const used = new Set(queues.filter(({ name }) => probeIdOf(name) === undefined).map(({ type }) => type));
  const types = queueTypes.filter(
    (type) => used.has(type) || (type === 'classic' && !used.has('quorum') && !used.has('stream')),
  );
  const others = queueTypes.filter((type) => !types.includes(type));
  if (hidden.length > 0 && others.length > 0) {
    const reason = `${others.join(' and ')} queues were not tried, and may be in use: ${hiddenVhostsReason(hidden)}`;
    notChecked.push({ check: 'probe', reason });
  }
  return types;
}

const queueTypes = ['classic', 'quorum', 'stream'];

async function entrancesOf(
  cluster: Cluster,
  nodes: Checked['nodes'],
  { url, hasOneUrl }: ProbeOptions,
  notChecked: NotChecked[],
): Promise<readonly Entrance[]> {
  if (url !== undefined) return [{ url }];
  const indirect = nodes.filter(({ running, answers }) => hasOneUrl && running && !answers);
  const reason =
    "this node was not probed, because it has no address of its own. The test message went to the cluster's address, which may lead to any node. This does not change the exit code";
  notChecked.push(...indirect.map(({ name }) => ({ check: 'probe' as const, node: name, reason })));
  const direct = await cluster.named(nodes.filter((node) => !indirect.includes(node)).map(({ name }) => name));
  return [...direct.map((through) => ({ through })), ...(indirect.length > 0 ? [{}] : [])];
}
