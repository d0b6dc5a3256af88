import { listLogFiles, readRefusals } from '../checks/applications/read-refusals.ts';
import { continuesAfter, lastTime, mergeRefusals, refusalsText } from '../checks/applications/refusal.ts';
import { askEach } from '../checks/facts/node-queries.ts';
import type { HealthNote } from '../checks/finding.ts';
import type { Node } from '../cluster/cluster.ts';
import { asUnknown } from '../errors.ts';
import { commandToType, lines } from '../text/advice.ts';

/** Notes the clients that these nodes are refusing now. No statistics show them, so a node without a log has no note. */
export async function findRefused(nodes: readonly Node[]): Promise<readonly HealthNote[]> {
  const files = nodes[0] && (await listLogFiles(nodes[0].api).catch(asUnknown));
  const now = Date.now();
  const { found } = await askEach(nodes, (node) => readRefusals(node, files?.get(node.name) ?? [], now));
  const current = mergeRefusals(found).filter(
    (one) =>
      continuesAfter(one, now - 60_000) &&
      lastTime(one) > now - 15_000 &&
      one.times.filter((time) => time > now - 60_000).length >= 5,
  );
  if (current.length === 0) return [];
  const advice = lines(refusalsText(current), `See the remedies: ${commandToType('doctor')}`);
  return [{ check: 'refused', level: 'ok', problem: 'the broker refuses clients again and again', advice }];
}
