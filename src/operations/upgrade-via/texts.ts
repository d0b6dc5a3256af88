import { counted } from '../../format/prose.ts';
import type { RunTexts } from '../../runs/progress/run-texts.ts';
import { turnText } from '../../runs/rolling/texts.ts';
import { upgradeTexts } from '../rolling-upgrade/texts.ts';
import { condense } from './condense.ts';

export const upgradeViaTexts: RunTexts = {
  ...upgradeTexts,
  review: () => [],
  isBrief: ({ options }) => !options.details,
  course: (options) =>
    !options.details
      ? ''
      : `No finished step can be undone, and a node cannot go back once a new version has booted on it. Each hop checks the cluster again${options.trial ? ' and tries its version in isolation' : ''}; a new blocker pauses the upgrade. Each node in turn: ${turnText(options, ['upgraded'])}`,
  condense,
  question: ({ cluster, options, way }) => {
    const outages = way?.steps.filter(({ state }) => state === 'migrate').length ?? 0;
    const closing =
      outages === 0
        ? ''
        : ` The clients of ${counted(outages, 'virtual host')} will be disconnected while their queues are converted.`;
    return `Take ${counted(way?.steps.length ?? 0, 'step')} to upgrade ${cluster} to ${options.target}?${closing}`;
  },
};
