import { backlogOf } from '../../checks/preflight/backlog.js';
import { bootDefinitions } from '../../checks/preflight/boot-definitions.js';
import { bootRefusals } from '../../checks/preflight/boot-refusals.js';
import { capacity, disk, shape } from '../../checks/preflight/capacity.js';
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
} from '../../checks/preflight/cluster-health.js';
import { confirms } from '../../checks/preflight/confirms.js';
import { consumersOf } from '../../checks/preflight/consumers.js';
import { deadLetters } from '../../checks/preflight/dead-letters.js';
import { erlang } from '../../checks/preflight/erlang.js';
import { flags } from '../../checks/preflight/features.js';
import { metadataFiles } from '../../checks/preflight/metadata-files.js';
import { needrestart } from '../../checks/preflight/needrestart.js';
import { reach, withoutSsh } from '../../checks/preflight/reach.js';
import { config, nodeCleanup, partitionHandling, ramNodes } from '../../checks/preflight/settings.js';
import { temporaryQueues } from '../../checks/preflight/temporary-queues.js';
import type { Check } from '../../checks/preflight/verdict.js';
import { versions } from '../../checks/preflight/versions.js';

/** The checks before nodes stop and start in turn, in display order. */
export const restartChecks: Readonly<Record<string, Check>> = {
  reach,
  'without-ssh': withoutSsh,
  membership,
  shape,
  versions,
  erlang,
  flags,
  config,
  'boot-definitions': bootDefinitions,
  'boot-refusals': bootRefusals,
  alarms,
  vhosts,
  leaders,
  quorum,
  unreplicated,
  consumers: consumersOf(),
  mirrors,
  'mirror-sync': mirrorSync,
  'initial-sync': initialSync,
  'metadata-store': metadataStore,
  'metadata-files': metadataFiles,
  'ram-nodes': ramNodes,
  capacity,
  disk,
  'node-cleanup': nodeCleanup,
  needrestart,
  backlog: backlogOf(),
  'dead-letters': deadLetters,
  'temporary-queues': temporaryQueues,
  confirms,
  'partition-handling': partitionHandling,
};
