import { backupStates } from '../../cluster/stored-runs/state-name.ts';
import type { OperationSpec } from '../../runs/engine/operation-spec.ts';
import type { Plan } from '../../runs/records/plan.ts';
import { rollingSpec } from '../../runs/rolling/rolling-spec.ts';
import { type BackupFlags, backupOptionsOf } from './options.ts';
import { backup } from './procedure.ts';
import { backupTexts } from './texts.ts';

export const backupSpec: OperationSpec<Plan, BackupFlags> = {
  ...rollingSpec,
  kind: 'backup',
  options: backupOptionsOf,
  states: [...rollingSpec.states, ...backupStates, 'manifest'],
  texts: backupTexts,
  procedure: backup,
};
