import { errorWithHint } from '../../checks/message-parts.js';
import { CliError } from '../../errors.js';
import type { RunOptions } from '../engine/run-options.js';
import type { Survey } from '../engine/survey.js';
import { capacity, shape } from './capacity.js';
import { clients, declarations } from './clients.js';
import { alarms, initialSync, leaders, membership, metadataStore, vhosts } from './cluster-health.js';
import { deprecatedFeatures } from './deprecated-features.js';
import { disk } from './disk.js';
import { erlang } from './erlang.js';
import { flags } from './features.js';
import { packages, sharedPackages } from './packages.js';
import { reach } from './reach.js';
import { mirrorSync, mirrors, quorum } from './replicas.js';
import { config, nodeCleanup, partitionHandling, ramNodes } from './settings.js';
import type { Check, Verdict } from './verdict.js';
import { path, versions } from './versions.js';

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
