import { allowing } from '../../cluster/runs/run-options.js';
import { restartStates } from '../../cluster/runs/state-name.js';
import type { OperationSpec } from '../../runs/engine/operation-spec.js';
import { rollingSpec } from '../../runs/rolling/rolling-spec.js';
import { type RestartFlags, type RestartPlan, restartOptionsOf } from './options.js';
import { rollingRestart } from './procedure.js';
import { restartTexts } from './texts.js';

export const rollingRestartSpec: OperationSpec<RestartPlan, RestartFlags> = {
  ...rollingSpec,
  kind: 'restart',
  options: restartOptionsOf,
  states: ['trial', 'prepare-machines', ...restartStates, ...rollingSpec.states],
  overrides: { ...rollingSpec.overrides, ...allowing('failed-trial') },
  texts: restartTexts,
  procedure: rollingRestart,
  programs: ({ options: { hookStopped, put, reboot }, nodes }) => {
    const written = [...new Set(nodes.flatMap(({ settings }) => settings?.path ?? []))];
    return [
      { option: 'hook-stopped', argv: hookStopped?.argv, where: 'node' },
      { option: 'put', argv: put === undefined ? undefined : [put], where: 'local' },
      { option: 'put', argv: written.length === 0 ? undefined : written, where: 'node' },
      { option: 'reboot', argv: reboot ? ['systemctl', 'reboot'] : undefined, where: 'node' },
    ];
  },
};
