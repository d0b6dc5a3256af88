// Puts the advised settings and a corrected boot file into an order that works.

import { type Rollout, restartWith } from '../../checks/preflight/advised-settings.ts';
import { mirrorSync } from '../../checks/preflight/cluster-health.ts';
import type { Verdict } from '../../checks/preflight/verdict.ts';
import type { Survey } from '../../checks/survey/survey.ts';
import { inSeveralHops, upgradeCommand } from '../../cluster/stored-runs/command-line.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { relaxCheck } from '../../runs/migration/plan/client-checks.ts';
import { lines } from '../../text/advice.ts';
import { rolloutByUpgrade } from '../rolling-upgrade/plan.ts';

const correctsBootFile = ({ rule }: Verdict): boolean => rule === 'boot-file';

/** A hop or restart before the conversion would apply corrected boot definitions too early. */
export function afterBoot(verdict: Verdict, options: RunOptions, version: string | false | undefined): Verdict {
  if (!correctsBootFile(verdict)) return verdict;
  const first = version
    ? `Upgrade to ${version} before you type the commands below: ${upgradeCommand(options, { ...inSeveralHops(options), to: version, erlang: false, 'migrate-queues': false, khepri: false })}`
    : `Roll out the settings before you type the commands below: ${restartWith(options.put ?? '', options.syncMirrors)}`;
  return { ...verdict, advice: lines(first, verdict.advice) };
}

/**
 * Chooses the command for the advised settings. `converting` is today's cluster if the conversion precedes all hops: its
 * settings then cost a restart, which must also precede a corrected boot file.
 */
export async function rolloutOf(
  verdicts: readonly Verdict[],
  options: RunOptions,
  converting: Survey | undefined,
): Promise<Rollout> {
  const restarts = verdicts.some(
    ({ settings = [], rule, check }) =>
      settings.includes(relaxCheck) || (rule === 'global-prefetch' && check === 'clients'),
  );
  if (converting === undefined || !restarts) return rolloutByUpgrade(options);
  const syncs = (await mirrorSync(converting, { ...options, kind: 'restart' })).some(
    ({ level }) => level === 'warning',
  );
  if (!verdicts.some(correctsBootFile)) return rolloutByUpgrade(options, syncs);
  return { command: (file) => restartWith(file, syncs), put: options.put };
}
