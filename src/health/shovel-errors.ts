import { logEntries } from '../checks/facts/log-entries.js';
import { answering, type Snapshot } from '../checks/facts/snapshot.js';
import type { HealthFinding } from '../checks/finding.js';
import { asUnknown } from '../errors.js';
import { shorten } from '../format/prose.js';
import { visible } from '../format/visible.js';
import { lines } from '../text/advice.js';
import { hideInLogLine } from '../text/hide-secrets.js';
import { readLogEnd } from './log-end.js';

/** Adds the last logged failure of each shovel. One that keeps trying reports only `starting`, without a reason. */
export async function withShovelErrors(finding: HealthFinding, { nodes, apiOnly }: Snapshot): Promise<HealthFinding> {
  if (finding.check !== 'shovels' || finding.objects === undefined || apiOnly) return finding;
  const logs = await Promise.all(answering(nodes).map(({ node }) => readLogEnd(node).catch(asUnknown)));
  const failures = logs
    .flatMap((log) => logEntries(log ?? ''))
    .filter(({ text }) => /^Shovel '.*' failed /.test(text))
    .toSorted((one, other) => one.time.localeCompare(other.time));
  const reasons = finding.objects.slice(0, 5).flatMap(({ name }) => {
    const [line] = failures.findLast(({ text }) => text.startsWith(`Shovel '${name}' `))?.text.split('\n') ?? [];
    return line === undefined ? [] : shorten(visible(hideInLogLine(line)), 300);
  });
  return { ...finding, advice: lines(...reasons, finding.advice) };
}
