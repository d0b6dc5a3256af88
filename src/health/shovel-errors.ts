import { answering, type Snapshot } from '../checks/facts/snapshot.js';
import type { HealthFinding } from '../checks/finding.js';
import { asUnknown } from '../errors.js';
import { shorten } from '../format/prose.js';
import { lines } from '../text/advice.js';
import { hideSecrets } from '../text/hide-secrets.js';
import { readLogEnd } from './log-end.js';

/** Adds the last logged failure of each shovel. One that keeps trying reports only `starting`, without a reason. */
export async function withShovelErrors(finding: HealthFinding, { nodes, apiOnly }: Snapshot): Promise<HealthFinding> {
  if (finding.check !== 'shovels' || finding.objects === undefined || apiOnly) return finding;
  const logs = await Promise.all(answering(nodes).map(({ node }) => readLogEnd(node).catch(asUnknown)));
  // A line begins with its time, so this orders the lines of all nodes.
  const failures = logs.flatMap((log) => log?.match(/^.* Shovel '.*' failed .*$/gm) ?? []).toSorted();
  const reasons = finding.objects.slice(0, 5).flatMap(({ name }) => {
    const line = failures.findLast((one) => one.includes(`Shovel '${name}' `));
    return line === undefined ? [] : shorten(hideSecrets(line.slice(line.indexOf("Shovel '"))), 300);
  });
  return { ...finding, advice: lines(...reasons, finding.advice) };
}
