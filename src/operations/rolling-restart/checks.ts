import { backlogOf } from '../../checks/preflight/backlog.ts';
import { bootDefinitions } from '../../checks/preflight/boot-definitions.ts';
import { bootRefusals } from '../../checks/preflight/boot-refusals.ts';
import { capacity, disk, shape } from '../../checks/preflight/capacity.ts';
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
import { confirms } from '../../checks/preflight/confirms.ts';
import { consumersOf } from '../../checks/preflight/consumers.ts';
import { deadLetters } from '../../checks/preflight/dead-letters.ts';
import { erlang } from '../../checks/preflight/erlang.ts';
import { flags } from '../../checks/preflight/features.ts';
import { metadataFiles } from '../../checks/preflight/metadata-files.ts';
import { needrestart } from '../../checks/preflight/needrestart.ts';
import { reach, withoutSsh } from '../../checks/preflight/reach.ts';
import { config, nodeCleanup, partitionHandling, ramNodes } from '../../checks/preflight/settings.ts';
import { temporaryQueues } from '../../checks/preflight/temporary-queues.ts';
import type { Check } from '../../checks/preflight/verdict.ts';
import { versions } from '../../checks/preflight/versions.ts';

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
