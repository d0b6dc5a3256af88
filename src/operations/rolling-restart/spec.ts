import { allowing } from '../../cluster/stored-runs/run-options.ts';
import { restartStates } from '../../cluster/stored-runs/state-name.ts';
import type { OperationSpec, PlannedProgram } from '../../runs/engine/operation-spec.ts';
import type { Plan } from '../../runs/records/plan.ts';
import { rollingSpec } from '../../runs/rolling/rolling-spec.ts';
import { type RestartFlags, restartOptionsOf } from './options.ts';
import { rollingRestart } from './procedure.ts';
import { restartTexts } from './texts.ts';

export const rollingRestartSpec: OperationSpec<Plan, RestartFlags> = {
  ...rollingSpec,
  kind: 'restart',
  options: restartOptionsOf,
  states: ['trial', 'prepare-machines', ...restartStates, ...rollingSpec.states],
  overrides: { ...rollingSpec.overrides, ...allowing('failed-trial') },
  texts: restartTexts,
  procedure: rollingRestart,
  programs: (plan) => [
    ...filesOfPut(plan),
    { option: 'reboot', argv: plan.options.reboot ? ['systemctl', 'reboot'] : undefined, where: 'node' },
  ],
};

/** The local file that `--put` reads, and the files that it writes. */
export function filesOfPut({ options: { put }, nodes }: Plan): readonly PlannedProgram[] {
  const written = [...new Set(nodes.flatMap(({ settings }) => settings?.path ?? []))];
  return [
    { option: 'put', argv: put === undefined ? undefined : [put], where: 'local' },
    { option: 'put', argv: written.length === 0 ? undefined : written, where: 'node' },
  ];
}
