import { consumerTimeouts } from '../../checks/applications/timeout-check.js';
import { canDrainQueues, diskOfMachines, promotion, reachAndInstall } from '../../checks/preflight/all-at-once.js';
import { backlogOf } from '../../checks/preflight/backlog.js';
import { bootDefinitions } from '../../checks/preflight/boot-definitions.js';
import { bootRefusals } from '../../checks/preflight/boot-refusals.js';
import { clients, declarations } from '../../checks/preflight/clients.js';
import { alarms, leaders, membership, metadataStore, vhosts } from '../../checks/preflight/cluster-health.js';
import { confirms } from '../../checks/preflight/confirms.js';
import { deadLetters } from '../../checks/preflight/dead-letters.js';
import { erlang } from '../../checks/preflight/erlang.js';
import { deprecatedFeatures, flags } from '../../checks/preflight/features.js';
import { khepri } from '../../checks/preflight/khepri.js';
import { metadataFiles } from '../../checks/preflight/metadata-files.js';
import { withoutSsh } from '../../checks/preflight/reach.js';
import { config, nodeCleanup, ramNodes } from '../../checks/preflight/settings.js';
import { lasting } from '../../checks/preflight/stop-and-start.js';
import type { Check } from '../../checks/preflight/verdict.js';
import { lastingVersions, packages, path, sharedPackages } from '../../checks/preflight/versions.js';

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
