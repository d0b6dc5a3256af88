import { backupStates } from '../../cluster/stored-runs/state-name.ts';
import type { OperationSpec } from '../../runs/engine/operation-spec.ts';
import { type OperationFlags, runOptionsOf } from '../../runs/options/operation-flags.ts';
import type { Plan } from '../../runs/records/plan.ts';
import { rollingSpec } from '../../runs/rolling/rolling-spec.ts';
import { backup } from './procedure.ts';
import { backupTexts } from './texts.ts';

export const backupSpec: OperationSpec<Plan, OperationFlags> = {
  ...rollingSpec,
  kind: 'backup',
  options: (flags, names) => runOptionsOf('backup', flags, names),
  states: [...rollingSpec.states, ...backupStates, 'manifest'],
  texts: backupTexts,
  procedure: backup,
};
