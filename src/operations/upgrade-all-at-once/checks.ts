import { consumerTimeouts } from '../../checks/applications/timeout-check.ts';
import { canDrainQueues, diskOfMachines, promotion, reachAndInstall } from '../../checks/preflight/all-at-once.ts';
import { backlogOf } from '../../checks/preflight/backlog.ts';
import { bootDefinitions } from '../../checks/preflight/boot-definitions.ts';
import { bootRefusals } from '../../checks/preflight/boot-refusals.ts';
import { clients, declarations } from '../../checks/preflight/clients.ts';
import { alarms, leaders, membership, metadataStore, vhosts } from '../../checks/preflight/cluster-health.ts';
import { confirms } from '../../checks/preflight/confirms.ts';
import { deadLetters } from '../../checks/preflight/dead-letters.ts';
import { erlang } from '../../checks/preflight/erlang.ts';
import { deprecatedFeatures, flags } from '../../checks/preflight/features.ts';
import { khepri } from '../../checks/preflight/khepri.ts';
import { metadataFiles } from '../../checks/preflight/metadata-files.ts';
import { withoutSsh } from '../../checks/preflight/reach.ts';
import { config, nodeCleanup, ramNodes } from '../../checks/preflight/settings.ts';
import { lasting } from '../../checks/preflight/stop-and-start.ts';
import type { Check } from '../../checks/preflight/verdict.ts';
import { lastingVersions, packages, path, sharedPackages } from '../../checks/preflight/versions.ts';

/** The checks of a full stop, in display order. None concerns a cluster that serves with one node down. */
export const allAtOnceChecks: Readonly<Record<string, Check>> = {
  reach: reachAndInstall,
  'without-ssh': withoutSsh,
  membership,
  path,
  erlang,
  flags,
  khepri,
  packages,
  'shared-packages': sharedPackages,
  config,
  'boot-definitions': bootDefinitions,
  'boot-refusals': bootRefusals,
  alarms,
  vhosts,
  leaders,
  mirrors: promotion,
  'metadata-store': metadataStore,
  'metadata-files': metadataFiles,
  'deprecated-features': deprecatedFeatures,
  'ram-nodes': ramNodes,
  disk: diskOfMachines,
  'node-cleanup': nodeCleanup,
  backlog: backlogOf(),
  'dead-letters': deadLetters,
  confirms,
  clients,
  'consumer-timeouts': consumerTimeouts,
  declarations,
  versions: lastingVersions,
  lasting,
  'drain-queues': canDrainQueues,
};
