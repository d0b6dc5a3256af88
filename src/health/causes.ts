import { withDeadReplicas } from '../checks/dead-replicas.js';
import { type CheckName, type HealthFinding, worstOf } from '../checks/finding.js';
import { hangs } from '../checks/reach.js';
import type { Snapshot } from '../checks/snapshot.js';
import { collectFacts } from '../diagnosis/collect-facts.js';
import { diagnose } from '../diagnosis/diagnose.js';
import { type NodeFacts, usesKhepri } from '../diagnosis/facts.js';
import { concernsCluster, explanation, type Incident } from '../diagnosis/incident.js';

const symptomChecks: readonly CheckName[] = ['running', 'partitions', 'members', 'reach'];

/**
 * Replaces the findings about a node that is down or apart with its diagnosis. Asks the machines only if there is such a
 * finding, and not while a node hangs: every answer would wait for it.
 */
export async function withCauses(
  found: readonly HealthFinding[],
  { cluster, nodes, apiOnly }: Snapshot,
  skipped: readonly string[],
): Promise<readonly HealthFinding[]> {
  const symptoms = found.filter(({ check }) => symptomChecks.includes(check) && !skipped.includes(check));
  const isBooting = (name: string) => nodes.some((node) => node.name === name && node.isBooting);
  const suspects = [...new Set(symptoms.flatMap(subjectsOf))].filter((name) => !isBooting(name));
  if (nodes.some(hangs)) return found;
  if (suspects.length === 0) return apiOnly ? found : withDeadReplicas(found, nodes);
  // Behind a load balancer, a view may come from any node.
  const answers = new Map(nodes.map((node) => [node.name, node.indirect === undefined ? node : {}]));
  const facts = await collectFacts(cluster, [...answers.keys()], { apiOnly, answers });
  const incidents = suspects
    .flatMap((name) => diagnose(name, facts) ?? [])
    .filter(({ cause }) => cause !== 'lost-majority');
  const explained = incidents.flatMap((incident) => {
    const own = symptoms.filter(({ node }) => node === incident.node);
    const named = symptoms.filter((finding) => subjectsOf(finding).includes(incident.node));
    const finding = findingOf(incident, own.length > 0 ? own : named, skipped);
    return finding === undefined ? [] : [finding];
  });
  const explanationOf = (name: string | undefined) => explained.find(({ node }) => node === name);
  const others = found.flatMap((finding) => {
    if (!symptoms.includes(finding)) return [finding];
    const named = finding.check === 'partitions' ? (finding.names ?? []).map(explanationOf) : [];
    const cause = explanationOf(finding.node) ?? (named.includes(undefined) ? undefined : named[0]);
    if (cause === undefined) return [finding];
    // A check that failed must stay in the report, but its own advice may not fit the incident.
    const advice = `The finding "${cause.check}" of ${cause.node} names the cause and the next step.`;
    return cause.check === finding.check ? [] : [{ ...finding, advice }];
  });
  return [...lostMajority(facts, skipped), ...explained, ...others];
}

/** One finding for all survivors, which have no symptoms of their own. */
function lostMajority(facts: readonly NodeFacts[], skipped: readonly string[]): readonly HealthFinding[] {
  const incident = facts.map(({ name }) => diagnose(name, facts)).find((one) => one?.cause === 'lost-majority');
  const check = facts.some(usesKhepri) ? 'metadata-store' : 'quorum';
  if (incident === undefined || skipped.includes(check)) return [];
  const { node, cause, message } = incident;
  return [{ check, level: 'critical', node, cause, message, advice: explanation(incident) }];
}

/** A finding of a partition concerns the node that reports it, and the node that it does not see. */
const subjectsOf = ({ check, node, names = [] }: HealthFinding): readonly string[] => [
  ...(node === undefined ? [] : [node]),
  ...(check === 'partitions' ? names : []),
];

/** Undefined if the node's own findings say more than the diagnosis. */
function findingOf(
  incident: Incident,
  own: readonly HealthFinding[],
  skipped: readonly string[],
): HealthFinding | undefined {
  const [first] = own;
  if (first === undefined) return undefined;
  const { cause, message, advice } = incident;
  const isPlain = !concernsCluster(incident);
  // A node of the config file that is not a member must be added, too.
  if (isPlain && first.check === 'members') return undefined;
  if (cause === 'unknown' && first.check !== 'running') return undefined;
  if (cause === 'stopped' && first.node === incident.node) return { ...first, cause, advice };
  const isApart = cause === 'cut-off' || cause === 'partitioned';
  const names = [...new Set(own.flatMap((finding) => (finding.check === first.check && finding.names) || []))].filter(
    (name) => !isApart || name !== incident.node,
  );
  return {
    ...{
      check: isApart && !skipped.includes('partitions') ? 'partitions' : first.check,
      node: incident.node,
      cause,
      message,
    },
    level: worstOf(own) === 'critical' ? 'critical' : 'warning',
    advice: explanation(incident),
    ...(names.length > 0 && { names }),
  };
}
