import { goneForGoodAdvice } from '../../checks/nodes/lost-majority.ts';
import { type Verdict, withAdvice } from '../../checks/preflight/verdict.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { collectFacts } from '../../diagnosis/collect-facts.ts';
import { diagnose } from '../../diagnosis/diagnose.ts';
import { concernsCluster, explanation } from '../../diagnosis/incident.ts';
import { largestSide } from '../../diagnosis/sides.ts';
import { commandToType, lines } from '../../text/advice.ts';

/** The checks that only see that a joining or leaving node is down or apart. */
const symptomChecks = ['newcomer', 'leaver', 'membership'];

/** Replaces the blockers about the state of a joining or leaving node with its diagnosis, if that says more. */
export async function withDiagnosis(
  cluster: Cluster,
  { kind, nodes = [] }: RunOptions,
  verdicts: readonly Verdict[],
): Promise<readonly Verdict[]> {
  const symptoms = verdicts.filter(
    ({ level, check, node = '', override }) =>
      level === 'blocker' && override === undefined && symptomChecks.includes(check) && nodes.includes(node),
  );
  const lacksMajority = ({ level, check }: Verdict) => level === 'blocker' && check === 'majority';
  if (symptoms.length === 0 && !verdicts.some(lacksMajority)) return verdicts;
  const facts = await collectFacts(cluster, nodes);
  const side = largestSide(facts, facts);
  return verdicts.flatMap((verdict) => {
    // In a larger cluster, `membership` names the way out.
    if (lacksMajority(verdict) && side?.members.length === 2 && side.names.length === 1)
      return [withAdvice(verdict, goneForGoodAdvice(side.names, side.members))];
    const { check, node = '' } = verdict;
    const incident = symptoms.includes(verdict) ? diagnose(node, facts) : undefined;
    if (incident === undefined || !(concernsCluster(incident) || incident.cause === 'boot-failure')) return [verdict];
    if (symptoms.find((symptom) => symptom.node === node) !== verdict) return [];
    const removal =
      kind === 'remove-node' && `To remove it instead, first stop it: ${commandToType('stop-node', [node])}`;
    return [
      { check, level: 'blocker', node, problem: incident.problem, advice: lines(explanation(incident), removal) },
    ];
  });
}
