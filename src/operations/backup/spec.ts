import { backupStates } from '../../cluster/stored-runs/state-name.js';
import type { OperationSpec } from '../../runs/engine/operation-spec.js';
import type { Plan } from '../../runs/records/plan.js';
import { rollingSpec } from '../../runs/rolling/rolling-spec.js';
import { type BackupFlags, backupOptionsOf } from './options.js';
import { backup } from './procedure.js';
import { backupTexts } from './texts.js';

export const backupSpec: OperationSpec<Plan, BackupFlags> = {
  ...rollingSpec,
  kind: 'backup',
  options: backupOptionsOf,
  states: [...rollingSpec.states, ...backupStates, 'manifest'],
  texts: backupTexts,
  procedure: backup,
};
