import { type RunTexts, runningVersionText } from '../../runs/progress/run-texts.ts';
import { commandToType } from '../../text/advice.ts';
import type { RestorePlan } from './options.ts';

export const restoreTexts: RunTexts<RestorePlan> = {
  nodeVersions: runningVersionText,
  course: ({ restores = [] }) =>
    [
      ...(restores.includes('data') ? ['The data of each node is replaced with the backup. No node is started.'] : []),
      ...(restores.includes('definitions') ? ['Definitions are imported: nothing is deleted.'] : []),
      ...(restores.includes('configuration') && !restores.includes('data')
        ? ['Files are written; they take effect at the next start. No node is restarted.']
        : []),
    ].join(' '),
  question: ({ options, cluster }) => `Restore ${(options.restores ?? []).join(' and ')} of ${cluster}?`,
  nothing: () => 'everything in the backup is already in place',
  done: ({ options }) => ({
    message: `${(options.restores ?? []).join(' and ')}: everything in the backup is in place`,
    ...(options.restores?.includes('configuration') && {
      hint: `The files take effect at the next start of each node. To restart the nodes one by one: ${commandToType('rolling-restart')}`,
    }),
  }),
  noRun: () =>
    'To continue an interrupted restore with --data, or one without HTTP, repeat the command instead of using resume. The history subcommand lists past runs.',
};
