import { counted } from '../../format/prose.ts';
import type { RunTexts } from '../../runs/progress/run-texts.ts';
import { rollingTexts, turnText } from '../../runs/rolling/texts.ts';

export const backupTexts: RunTexts = {
  ...rollingTexts,
  course: (options) =>
    `First the definitions and configuration of all nodes are copied. Then each node in turn: ${turnText(options)} If its disk has room, a node is down only for a local copy, which is downloaded afterwards. Finally, leaders are rebalanced and the cluster is compared with its current state.`,
  question: ({ nodes, cluster }) =>
    `Stop ${counted(nodes.length, 'node')} of ${cluster}, one by one, and copy the data?`,
  leftOnMachine: (_, run) =>
    `Delete rabbitctl-copy-${run}-* beside its data directory, if it exists: it is a copy of the data.`,
  nothing: () => 'every node has already been copied',
  done: ({ options }) => ({ message: `the backup is in ${options.backupDir}` }),
};
