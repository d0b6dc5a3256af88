import { commandToType } from '../../advice.js';
import { errorWithHint } from '../../checks/finding.js';
import { canDrainQueues, diskOfMachines, promotion, reachAndInstall } from '../../checks/preflight/all-at-once.js';
import { capacity, disk, shape } from '../../checks/preflight/capacity.js';
import { clients, declarations } from '../../checks/preflight/clients.js';
import {
  alarms,
  initialSync,
  leaders,
  membership,
  metadataStore,
  mirrorSync,
  mirrors,
  quorum,
  vhosts,
} from '../../checks/preflight/cluster-health.js';
import { deprecatedFeatures, flags } from '../../checks/preflight/features.js';
import { reach } from '../../checks/preflight/reach.js';
import { config, nodeCleanup, partitionHandling, ramNodes } from '../../checks/preflight/settings.js';
import { lasting } from '../../checks/preflight/stop-and-start.js';
import type { Check, Verdict } from '../../checks/preflight/verdict.js';
import { erlang, packages, path, sharedPackages, versions } from '../../checks/preflight/versions.js';
import type { Survey } from '../../checks/survey/survey.js';
import type { RunOptions } from '../../cluster/runs/run-options.js';
import { CliError } from '../../errors.js';

/** The checks for upgrades and restarts, in display order. */
export const rollingChecks: Readonly<Record<string, Check>> = {
  ...{ reach, membership, shape, versions, path, erlang, flags, packages, 'shared-packages': sharedPackages, config },
  ...{ alarms, vhosts, leaders, quorum, mirrors, 'mirror-sync': mirrorSync },
  ...{ 'initial-sync': initialSync, 'metadata-store': metadataStore },
  ...{ 'deprecated-features': deprecatedFeatures, 'ram-nodes': ramNodes, capacity, disk, 'node-cleanup': nodeCleanup },
  'partition-handling': partitionHandling,
  ...{ clients, declarations },
};

/** Runs all checks in parallel and applies the operator's overrides. A check that cannot run is a blocker. */
export async function preflight(
  survey: Survey,
  options: RunOptions,
  checks: Readonly<Record<string, Check>> = rollingChecks,
): Promise<readonly Verdict[]> {
  const found = await Promise.all(
    Object.entries(checks).map(async ([name, check]) => {
      try {
        return await check(survey, options);
      } catch (error) {
        if (!(error instanceof CliError)) throw error;
        return [uncheckedVerdict(name, error)];
      }
    }),
  );
  return applyOverrides(found.flat(), options);
}

/** Turns overridden blockers into warnings that name the override. */
export function applyOverrides(verdicts: readonly Verdict[], { overrides }: RunOptions): readonly Verdict[] {
  return verdicts.map((verdict) => {
    const { level, override, message } = verdict;
    if (level !== 'blocker' || override === undefined || !overrides.includes(override)) return verdict;
    const end = message.includes('\n') ? '\n' : ' ';
    return { ...verdict, level: 'warning', message: `${message}${end}(overridden by --allow-${override})` };
  });
}

function uncheckedVerdict(check: string, error: CliError): Verdict {
  const { node } = error;
  const message = `could not be checked: ${errorWithHint(error)}`;
  return { check, level: 'blocker', message, ...(node !== undefined && { node }) };
}

/** These checks concern a cluster that serves with mixed versions, or with one node down. */
const rollingOnly = ['shape', 'versions', 'quorum', 'mirror-sync', 'initial-sync', 'capacity', 'partition-handling'];

export const allAtOnceChecks: Readonly<Record<string, Check>> = {
  ...Object.fromEntries(Object.entries(rollingChecks).filter(([name]) => !rollingOnly.includes(name))),
  ...{ reach: reachAndInstall, disk: diskOfMachines, mirrors: promotion, lasting, 'drain-queues': canDrainQueues },
};

/** The checks of a rolling upgrade. A lasting blocker advises --all-at-once if the same check passes with that option. */
export const rollingUpgradeChecks: Readonly<Record<string, Check>> = Object.fromEntries(
  Object.entries(rollingChecks).map(([name, check]) => [
    name,
    [...rollingOnly, 'reach', 'path', 'shared-packages'].includes(name)
      ? withAdvice(check, allAtOnceChecks[name])
      : check,
  ]),
);

function withAdvice(check: Check, counterpart: Check | undefined): Check {
  return async (survey, options) => {
    const verdicts = await check(survey, options);
    const isSolvable = (verdict: Verdict) =>
      verdict.level === 'blocker' &&
      verdict.lasting !== 'transient' &&
      !verdict.message.startsWith('could not be checked') &&
      !options.overrides.some((override) => override === verdict.override);
    if (!verdicts.some(isSolvable)) return verdicts;
    const remaining = await counterpart?.(survey, { ...options, kind: 'upgrade-all-at-once' });
    if (remaining?.some(({ level }) => level === 'blocker')) return verdicts;
    const how =
      options.commands === undefined
        ? commandToType('rolling-upgrade', ['plan'], { to: options.target, 'all-at-once': true })
        : 'add --all-at-once';
    const advice = `Or upgrade with one outage of the whole cluster: ${how}`;
    return verdicts.map((one) => (isSolvable(one) ? { ...one, message: `${one.message}\n${advice}` } : one));
  };
}
