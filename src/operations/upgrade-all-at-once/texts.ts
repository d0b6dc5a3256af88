import { counted } from '../../format/prose.ts';
import type { RunTexts } from '../../runs/progress/run-texts.ts';
import { upgradeEndText, upgradeTexts } from '../rolling-upgrade/texts.ts';

export const allAtOnceTexts: RunTexts = {
  ...upgradeTexts,
  course: (options) =>
    `While the cluster serves, the packages are downloaded${options.trial ? ' and tried,' : ''} and the definitions are exported. ${options.drainQueues ? 'Publishers are then blocked, and consumers empty the queues. ' : ''}Then the downtime begins: all nodes are stopped, ${options.coldBackup ? 'backed up, ' : ''}upgraded and started, last down first (with Khepri: together). Transient messages in classic queues are lost. Once a node is up, there is no rollback. ${upgradeEndText(options)}`,
  question: ({ nodes, cluster }) =>
    `Stop and upgrade ${counted(nodes.length, 'node')} of ${cluster}, all at once? The cluster will be unavailable to clients.`,
  subject: ({ nodes }) => `${counted(nodes.length, 'node')}, in stop order`,
  // After a full stop, a single node must not go back.
  advisesBringingBack: false,
};
