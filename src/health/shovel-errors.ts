import { logEntries } from '../checks/facts/log-entries.ts';
import { answering, type Snapshot } from '../checks/facts/snapshot.ts';
import type { HealthFinding } from '../checks/finding.ts';
import { asUnknown } from '../errors.ts';
import { shorten } from '../format/prose.ts';
import { visible } from '../format/visible.ts';
import { lines } from '../text/advice.ts';
import { hideInLogLine } from '../text/hide-secrets.ts';
import { readLogEnd } from './log-end.ts';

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
