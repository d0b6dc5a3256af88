import { consumerTimeouts } from '../../checks/applications/timeout-check.ts';
import { reachAndInstall } from '../../checks/preflight/all-at-once.ts';
import { backlogOf } from '../../checks/preflight/backlog.ts';
import { bootDefinitions } from '../../checks/preflight/boot-definitions.ts';
import { bootRefusals } from '../../checks/preflight/boot-refusals.ts';
import { capacity, disk, shape } from '../../checks/preflight/capacity.ts';
import { clients, declarations } from '../../checks/preflight/clients.ts';
import {
  alarms,
  initialSync,
  leaders,
  membership,
  metadataStore,
  mirrorSync,
  mirrors,
  quorum,
  unreplicated,
  vhosts,
} from '../../checks/preflight/cluster-health.ts';
import { compose } from '../../checks/preflight/compose.ts';
import { confirms } from '../../checks/preflight/confirms.ts';
import { consumersOf } from '../../checks/preflight/consumers.ts';
import { deadLetters } from '../../checks/preflight/dead-letters.ts';
import { erlang } from '../../checks/preflight/erlang.ts';
import { deprecatedFeatures, flags } from '../../checks/preflight/features.ts';
import { khepri } from '../../checks/preflight/khepri.ts';
import { metadataFiles } from '../../checks/preflight/metadata-files.ts';
import { needrestart } from '../../checks/preflight/needrestart.ts';
import { reach, withoutSsh } from '../../checks/preflight/reach.ts';
import { config, nodeCleanup, partitionHandling, ramNodes } from '../../checks/preflight/settings.ts';
import { temporaryQueues } from '../../checks/preflight/temporary-queues.ts';
import { type Check, type Verdict, withAdvice } from '../../checks/preflight/verdict.ts';
import { lastingVersions, packages, path, sharedPackages, versions } from '../../checks/preflight/versions.ts';
import { upgradeCommand } from '../../cluster/stored-runs/command-line.ts';

/** The checks of a rolling upgrade, in display order. */
export const rollingUpgradeChecks: Readonly<Record<string, Check>> = {
  reach: orAllAtOnce(reach, reachAndInstall),
  'without-ssh': withoutSsh,
  membership,
  shape: orAllAtOnce(shape),
  versions: orAllAtOnce(versions, lastingVersions),
  path: orAllAtOnce(path, path),
  erlang,
  flags,
  khepri,
  packages,
  'shared-packages': orAllAtOnce(sharedPackages, sharedPackages),
  compose,
  config,
  'boot-definitions': bootDefinitions,
  'boot-refusals': bootRefusals,
  alarms,
  vhosts,
  leaders,
  quorum: orAllAtOnce(quorum),
  unreplicated: orAllAtOnce(unreplicated),
  consumers: orAllAtOnce(consumersOf()),
  mirrors,
  'mirror-sync': orAllAtOnce(mirrorSync),
  'initial-sync': orAllAtOnce(initialSync),
  'metadata-store': metadataStore,
  'metadata-files': metadataFiles,
  'deprecated-features': deprecatedFeatures,
  'ram-nodes': ramNodes,
  capacity: orAllAtOnce(capacity),
  disk,
  'node-cleanup': nodeCleanup,
  needrestart,
  backlog: backlogOf(),
  'dead-letters': deadLetters,
  'temporary-queues': temporaryQueues,
  confirms,
  'partition-handling': orAllAtOnce(partitionHandling),
  clients,
  'consumer-timeouts': consumerTimeouts,
  declarations,
};

/** A full stop takes none of the other options here. */
const fullStop = {
  'all-at-once': true,
  nodes: false,
  canary: false,
  soak: false,
  put: false,
  via: false,
  'migrate-queues': false,
};

/** Advises --all-at-once for a lasting blocker, unless `counterpart`, the same check of a full stop, blocks too. */
function orAllAtOnce(check: Check, counterpart?: Check): Check {
  return async (survey, options) => {
    const verdicts = await check(survey, options);
    const isSolvable = (verdict: Verdict) =>
      verdict.level === 'blocker' &&
      verdict.lasting !== 'transient' &&
      verdict.unchecked !== true &&
      !options.overrides.some((override) => override === verdict.override);
    if (options.byEngine || !verdicts.some(isSolvable)) return verdicts;
    const remaining = await counterpart?.(survey, { ...options, kind: 'upgrade-all-at-once' });
    if (remaining?.some(({ level }) => level === 'blocker')) return verdicts;
    const advice = `Or upgrade with one downtime of the whole cluster: ${upgradeCommand(options, fullStop, ['plan'])}`;
    return verdicts.map((one) => (isSolvable(one) ? withAdvice(one, advice) : one));
  };
}
