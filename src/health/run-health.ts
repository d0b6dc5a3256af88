import type { Queue } from '../api/queues.ts';
import { systemClock } from '../async/clock.ts';
import { withChannelErrors } from '../checks/applications/client-errors.ts';
import { checkNames, type Level, type Thresholds } from '../checks/finding.ts';
import { findPolicyTies } from '../checks/topology/policy-ties.ts';
import type { Cluster } from '../cluster/cluster.ts';
import {
  resolveThreshold,
  type ThresholdName,
  type ThresholdValues,
  thresholdNames,
} from '../config/health-thresholds.ts';
import { targetHint } from '../config/node-settings.ts';
import type { Settings } from '../config/settings.ts';
import { ConfigError, UsageError } from '../errors.ts';
import type { StreamColours } from '../format/colours.ts';
import { folded } from '../format/prose.ts';
import type { Result } from '../format/result.ts';
import { visibleLines } from '../format/visible.ts';
import { hideInReport } from '../text/hide-secrets.ts';
import { nearest } from '../text/nearest.ts';
import { findRefused } from './refused.ts';
import { type HealthReport, reportJson } from './report.ts';
import { findingsText, isUnknown, nagiosLine, reportText } from './report-text.ts';
import { type HealthOptions, takeHealth } from './take-health.ts';
import { unreplicatedWatcher } from './unreplicated.ts';

/** The part of the command context that `health` uses. */
export interface HealthContext {
  readonly cluster: Cluster;
  readonly settings: Settings;
  readonly flags: { readonly [Name in ThresholdName]?: ThresholdValues | undefined } & {
    readonly skip: string | undefined;
    readonly vhosts?: readonly string[] | undefined;
    readonly nagios: boolean;
    readonly probe: boolean;
    readonly 'amqp-url': string | undefined;
    readonly details: boolean;
    readonly vhost: string;
    readonly queues: readonly string[] | undefined;
    readonly 'min-consumers': number | undefined;
    readonly every: number | undefined;
    readonly for: number | undefined;
    readonly record: string | undefined;
    readonly 'on-change': string | undefined;
    readonly node?: string | undefined;
    readonly quiet: boolean;
    readonly silent: boolean;
  };
  readonly outputFormat: 'text' | 'json' | 'erlang';
  readonly colour: StreamColours;
  readonly signal: AbortSignal;
  note(line: string): void;
}

/** Runs the checks, prints the report and exits with 0, 1 or 2. Throws UsageError or ConfigError for an unknown check. */
export function runHealth(context: HealthContext): Result {
  const { cluster, settings, flags, outputFormat, colour } = context;
  const queues = flags.queues && { vhost: flags.vhost, names: flags.queues, minConsumers: flags['min-consumers'] };
  const vhosts = flags.vhosts ?? vhostsIn(settings);
  const options = {
    limits: limitsOf(context),
    skip: skippedBy(context),
    apiOnly: settings.apiOnly.value,
    vhosts,
    queues,
  };
  if (flags.every !== undefined) return repeatedly(context, options, flags.every);
  return {
    kind: 'passed',
    verbatim: true,
    start: async (sink) => {
      const print = (text: string) => sink('stdout', Buffer.from(`${text}\n`));
      let listed: readonly Queue[] | undefined;
      const onListed = (queues: typeof listed) => {
        listed = queues;
      };
      const unreplicated = unreplicatedWatcher();
      const onQueue = flags.nagios ? undefined : unreplicated.visit;
      const check = () => takeHealth(cluster, { ...options, diagnoses: !flags.nagios, onQueue, onListed });
      const checked = await (flags.probe ? (await import('./probe/probe.ts')).checkAndProbe(context, check) : check());
      const readsLogs = !flags.nagios && !options.apiOnly && !options.skip.includes('clock');
      const report = readsLogs ? await withEvidence(cluster, checked) : checked;
      const noted = unreplicated.addNote(report, options.skip);
      const withNotes = async () => ({ ...report, notes: await notesOf(cluster, noted, options, listed) });
      if (flags.nagios) await print(visibleLines(nagiosLine(report, options.limits)));
      else if (outputFormat === 'json') await print(JSON.stringify(reportJson(await withNotes())));
      else if (!flags.quiet && !flags.silent)
        await print(folded(reportText(await withNotes(), colour.stdout, flags.details)));
      else if (report.findings.length > 0) await print(folded(findingsText(report, colour.stdout)));
      const hint = report.nodes.some(({ running }) => running) ? undefined : targetHint(settings, flags.node);
      if (hint && outputFormat === 'text' && !flags.nagios) await print(folded(`\n${hint}`));
      return flags.nagios && isUnknown(report) ? 3 : exitCodeOf[report.level];
    },
  };
}

/** Reads no log while a node is away, because requests may then hang, nor where the check of clocks could not log in. */
async function withEvidence(cluster: Cluster, report: HealthReport): Promise<HealthReport> {
  const { nodes, findings, notes = [], notChecked } = report;
  if (nodes.some(({ running }) => !running) || findings.some(({ check }) => check === 'reach')) return report;
  const names = nodes
    .map(({ name }) => name)
    .filter((name) => !notChecked.some(({ check, node = name }) => check === 'clock' && node === name));
  const all = await withChannelErrors([...findings, ...notes], () => cluster.named(names));
  const noted = report.notes && all.filter((one) => one.level === 'ok');
  return { ...report, findings: all.filter((one) => one.level !== 'ok'), notes: noted };
}

/** A critical cluster may let further requests hang, so its policies and logs are not read. */
async function notesOf(
  cluster: Cluster,
  { level, nodes, notes, notChecked }: HealthReport,
  { skip, apiOnly }: HealthOptions,
  listed: readonly Queue[] | undefined,
) {
  const version = nodes.find((node) => node.version !== undefined)?.version;
  if (level === 'critical' || version === undefined) return notes;
  // The logs share the login of the check of clocks, and must not cause one by themselves.
  const skipsLogs = [...skip, ...notChecked.map(({ check }) => check)].some((one) =>
    ['clock', 'refused'].includes(one),
  );
  const logging = apiOnly || skipsLogs ? [] : nodes.filter(({ answers }) => answers).map(({ name }) => name);
  const more = await Promise.all([
    skip.includes('policies') ? [] : findPolicyTies(cluster.api, version, listed),
    logging.length === 0 ? [] : cluster.named(logging).then(findRefused),
  ]);
  return [...(notes ?? []), ...hideInReport(more.flat())];
}

function repeatedly(context: HealthContext, checks: HealthOptions, every: number): Result {
  const { cluster, flags, outputFormat, colour, signal, note } = context;
  return {
    kind: 'passed',
    verbatim: true,
    writesFiles: flags.record !== undefined,
    start: async (sink) => {
      const { monitorHealth } = await import('./monitor.ts');
      const worst = await monitorHealth(cluster, {
        checks,
        every,
        duration: flags.for,
        record: flags.record,
        onChange: flags['on-change'],
        colour: colour.stdout,
        clock: systemClock,
        signal,
        note,
        output: outputFormat === 'json' ? 'records' : flags.quiet || flags.silent ? 'changes' : 'lines',
        write: (text) => sink('stdout', Buffer.from(text)),
      });
      return exitCodeOf[worst];
    },
  };
}

/** The options of `health` without any flags. Throws ConfigError for an unknown check in the config file. */
export function configuredOptions(settings: Settings): HealthOptions {
  const context = { settings, flags: { skip: undefined } };
  return { limits: limitsOf(context), skip: skippedBy(context), apiOnly: settings.apiOnly.value, diagnoses: true };
}

/** The findings and notes that `doctor` tries to explain. It makes the skipped checks itself, or has nothing to add to them. */
export async function findSymptoms({ cluster, settings }: Pick<HealthContext, 'cluster' | 'settings'>) {
  const options = configuredOptions(settings);
  const skip = [
    ...options.skip,
    'clock',
    'certificates',
    'feature-flags',
    'deprecated-features',
    'unroutable',
    'access',
  ];
  let listed: readonly Queue[] | undefined;
  const onListed = (queues: typeof listed) => {
    listed = queues;
  };
  const report = await takeHealth(cluster, { ...options, skip, onListed });
  const found = [...report.findings, ...(report.notes ?? [])];
  // Policies can explain only what is found about a queue.
  if (!found.some(({ objects }) => objects?.[0]?.kind === 'queue')) return found;
  return [...report.findings, ...((await notesOf(cluster, report, { ...options, skip }, listed)) ?? [])];
}

/** An empty list in the config file means all, so that a cluster can undo the defaults. */
const vhostsIn = ({ health: { vhosts } }: Settings) => (vhosts?.value.length ? vhosts.value : undefined);

interface CheckChoice {
  readonly settings: Settings;
  readonly flags: Pick<HealthContext['flags'], ThresholdName | 'skip'>;
}

/** Precedence: flag, config file, default. */
function limitsOf({ settings, flags }: CheckChoice): Thresholds {
  const entries = thresholdNames.map((name) => [
    name,
    resolveThreshold(name, flags[name] ?? settings.health[name]?.value),
  ]);
  return Object.fromEntries(entries) as Thresholds;
}

function skippedBy({ settings, flags }: CheckChoice): readonly string[] {
  const typed = flags.skip?.split(',').map((name) => name.trim());
  const skip = typed ?? settings.health.skip?.value ?? [];
  const wrong = skip.find((name) => !skippable.includes(name));
  if (wrong === undefined) return skip;
  const hint = `${suggestion(wrong)}Available checks: ${skippable.join(', ')}.`;
  if (typed !== undefined) throw new UsageError(`--skip: there is no check ${wrong}`, { hint });
  throw new ConfigError(`${settings.health.skip?.origin}: there is no check ${wrong}`, { hint });
}

const skippable: readonly string[] = [...checkNames, 'policies', 'unreplicated', 'refused', 'access'];

function suggestion(wrong: string): string {
  const likely = nearest(wrong, skippable);
  return likely === undefined ? '' : `Did you mean ${likely}? `;
}

/** Exit code per level, matching the Nagios states. */
export const exitCodeOf: Readonly<Record<Level, number>> = { ok: 0, warning: 1, critical: 2 };
