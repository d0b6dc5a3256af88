import type { Snapshot } from '../checks/facts/snapshot.ts';
import { type CheckName, type HealthFinding, namesOf, subjectsNamed, worstOf } from '../checks/finding.ts';
import { hangs } from '../checks/nodes/reach.ts';
import { askHttp, collectFacts, type HttpAnswer } from '../diagnosis/collect-facts.ts';
import { diagnose } from '../diagnosis/diagnose.ts';
import { type NodeFacts, usesKhepri } from '../diagnosis/facts.ts';
import { concernsCluster, explanation, type Incident } from '../diagnosis/incident.ts';

const symptomChecks: readonly CheckName[] = ['running', 'partitions', 'members', 'reach'];

const symptomsIn = (found: readonly HealthFinding[], skipped: readonly string[]): readonly HealthFinding[] =>
  found.filter(({ check }) => symptomChecks.includes(check) && !skipped.includes(check));

function suspectsOf(symptoms: readonly HealthFinding[], nodes: Snapshot['nodes']): readonly string[] {
  const isBooting = (name: string) => nodes.some((node) => node.name === name && node.isBooting);
  return [...new Set(symptoms.flatMap(subjectsOf))].filter((name) => !isBooting(name));
}

/**
 * Asks the machines only if a node is down, apart or `givenUp`. While a node hangs or is awaited, every answer of its peers would
 * wait for it. Without `diagnoses`, asks only whether the nodes that were given up answer over HTTP.
 */
export async function factsForCauses(
  found: readonly HealthFinding[],
  { cluster, nodes, apiOnly }: Snapshot,
  { skipped, diagnoses, givenUp }: { skipped: readonly string[]; diagnoses: boolean; givenUp: readonly string[] },
): Promise<readonly NodeFacts[]> {
  const hasSuspects = suspectsOf(symptomsIn(found, skipped), nodes).length > 0;
  const asksMachines = diagnoses && !nodes.some((node) => (hangs(node) || node.sight) && !givenUp.includes(node.name));
  if (givenUp.length === 0 && !(hasSuspects && asksMachines)) return [];
  // Behind a load balancer, a view may come from any node.
  const answers = new Map<string, HttpAnswer>(
    nodes.map((node) => [node.name, node.indirect === undefined ? node : {}]),
  );
  // These machines are probably off, and a monitoring system must not wait for them.
  const unasked = await cluster.named(givenUp.filter((name) => !answers.has(name)));
  await Promise.all(unasked.map(async (node) => answers.set(node.name, await askHttp(node, 3000))));
  return collectFacts(cluster, [...answers.keys(), ...givenUp], { apiOnly: apiOnly || !asksMachines, answers });
}

/** Replaces the findings about a node that is down or apart with its diagnosis. */
export async function withCauses(
  found: readonly HealthFinding[],
  { nodes }: Snapshot,
  facts: readonly NodeFacts[],
  skipped: readonly string[],
): Promise<readonly HealthFinding[]> {
  const symptoms = symptomsIn(found, skipped);
  const suspects = suspectsOf(symptoms, nodes);
  if (nodes.some(hangs) || suspects.length === 0) return found;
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
    const named = finding.check === 'partitions' ? namesOf(finding.objects ?? []).map(explanationOf) : [];
    const cause = explanationOf(finding.node) ?? (named.includes(undefined) ? undefined : named[0]);
    if (cause === undefined) return [finding];
    // A check that failed must stay in the report, but its own advice may not fit the incident.
    const which = cause.check === 'running' ? 'critical finding' : `finding "${cause.check}"`;
    const advice = `The ${which} of ${cause.node} names the cause and the next step.`;
    return cause.check === finding.check ? [] : [{ ...finding, advice }];
  });
  return [...lostMajority(facts, skipped), ...explained, ...others];
}

/** One finding for all survivors, which have no symptoms of their own. */
function lostMajority(facts: readonly NodeFacts[], skipped: readonly string[]): readonly HealthFinding[] {
  const incident = facts.map(({ name }) => diagnose(name, facts)).find((one) => one?.cause === 'lost-majority');
  const check = facts.some(usesKhepri) ? 'metadata-store' : 'quorum';
  if (incident === undefined || skipped.includes(check)) return [];
  const { node, cause, problem } = incident;
  return [{ check, level: 'critical', node, cause, problem, advice: explanation(incident) }];
}

/** A finding of a partition concerns the node that reports it, and the node that it does not see. */
const subjectsOf = ({ check, node, objects = [] }: HealthFinding): readonly string[] => [
  ...(node === undefined ? [] : [node]),
  ...(check === 'partitions' ? namesOf(objects) : []),
];

/** Undefined if the node's own findings say more than the diagnosis. */
function findingOf(
  incident: Incident,
  own: readonly HealthFinding[],
  skipped: readonly string[],
): HealthFinding | undefined {
  const [first] = own;
  if (first === undefined) return undefined;
  const { cause, problem, advice } = incident;
  const isPlain = !concernsCluster(incident);
  // A node of the config file that is not a member must be added, too.
  if (isPlain && first.check === 'members')
    return cause === 'boot-failure' ? { ...first, advice: `It ${problem}.\n${first.advice}` } : undefined;
  if (cause === 'unknown' && first.check !== 'running') return undefined;
  if (cause === 'stopped' && first.node === incident.node) return { ...first, cause, advice };
  const isApart = cause === 'cut-off' || cause === 'partitioned';
  const names = [
    ...new Set(own.flatMap((finding) => (finding.check === first.check ? namesOf(finding.objects ?? []) : []))),
  ].filter((name) => !isApart || name !== incident.node);
  return {
    check: isApart && !skipped.includes('partitions') ? 'partitions' : first.check,
    node: incident.node,
    cause,
    problem,
    level: worstOf(own) === 'critical' ? 'critical' : 'warning',
    advice: explanation(incident),
    ...(names.length > 0 && { objects: subjectsNamed('node', names) }),
  };
}
