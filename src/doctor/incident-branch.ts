import { type Branch, type DoctorItem, type ExaminedNode, failure } from '../checks/doctor-item.ts';
import { disabledFlags } from '../checks/facts/boot-failures.ts';
import { withoutResult } from '../checks/facts/node-queries.ts';
import type { Node } from '../cluster/cluster.ts';
import { diagnoseReplicas } from '../diagnosis/diagnose-node.ts';
import { concernsCluster, explanation, type Incident } from '../diagnosis/incident.ts';
import { CliError, Interrupted } from '../errors.ts';
import { commandToType, lines } from '../text/advice.ts';

/** These checks see only symptoms of an incident. Their advice, such as to start the node, would contradict it. */
const symptomChecks = ['service', 'epmd', 'log', 'port', 'HTTP', 'login', 'version'];

/** Puts a node's incident before its checks, unless the checks of its machine already name the cause. */
export function withIncident(examined: ExaminedNode, incident: Incident | undefined, isAlone = false): ExaminedNode {
  if (
    incident === undefined ||
    !(concernsCluster(incident) || incident.overridesChecks || incident.cause === 'application-stopped')
  )
    return examined;
  const own: Branch = {
    title: 'its place in the cluster',
    items: [failure(incident.cause, incident.problem, explanation(incident))],
  };
  // A failed join leaves the application stopped. What made it fail comes first.
  const hindersJoin = ({ name, level }: DoctorItem) =>
    level === 'failed' && (name === 'cookie' || (isAlone && name.includes('@')));
  const place =
    incident.cause === 'application-stopped'
      ? examined.branches.findLastIndex(({ items }) => items.some(hindersJoin)) + 1
      : 0;
  return { node: examined.node, branches: withoutSymptomAdvice(examined.branches).toSpliced(place, 0, own) };
}

const withoutSymptomAdvice = (branches: readonly Branch[]): readonly Branch[] =>
  branches.map(({ title, items }) => ({
    title,
    items: items.map(({ advice, ...item }) =>
      advice === undefined || symptomChecks.includes(item.name) ? item : { ...item, advice },
    ),
  }));

/** Puts a cause among the machine's checks, before its symptoms, and in place of the checks that it contradicts. */
export function withHiddenCause(branches: readonly Branch[], cause: DoctorItem | undefined): readonly Branch[] {
  if (cause === undefined) return branches;
  return (cause.level === 'failed' ? withoutSymptomAdvice(branches) : branches).map(({ title, items }, index) => {
    const kept = items.filter(({ name, level }) => name !== cause.name || level !== 'ok');
    const place = kept.findIndex(({ name }) => name === 'service');
    return { title, items: index === 0 ? kept.toSpliced(place, 0, cause) : kept };
  });
}

/** The usual remedy for different cookies would let the nodes that were given up back in. */
export function withoutCookieCopy({ node, branches }: ExaminedNode, givenUp: readonly string[]): ExaminedNode {
  const advice = `The cookie of ${givenUp.join(' and ')} must differ from that of the members: repair-node --gone has shut out their old data.`;
  const revise = (item: DoctorItem) =>
    givenUp.length > 0 && item.name === 'cookie' && item.level === 'failed'
      ? { ...item, advice: `${advice}\nAmong the members: ${item.advice ?? ''}` }
      : item;
  return { node, branches: branches.map(({ title, items }) => ({ title, items: items.map(revise) })) };
}

/** The usual remedy for different versions, to finish the upgrade, would stop this node from booting too. */
export function withoutUpgrade(examined: ExaminedNode, incidents: readonly Incident[]): ExaminedNode {
  const stuck = incidents.find(({ reason }) => reason === disabledFlags)?.node;
  if (stuck === undefined) return examined;
  const advice = lines(
    `Upgrade no other node yet: ${stuck} cannot boot, because it was upgraded while a required feature flag was off.`,
    `For the steps that bring it back: ${commandToType('doctor', [stuck])}`,
  );
  const revise = (item: DoctorItem) =>
    item.name === 'version' && item.level === 'warning' ? { ...item, advice } : item;
  return { ...examined, branches: examined.branches.map(({ title, items }) => ({ title, items: items.map(revise) })) };
}

/** Adds a branch if a running node has dead replicas, or cannot say. */
export async function withReplicas(examined: ExaminedNode, node: Node): Promise<ExaminedNode> {
  const item = await diagnoseReplicas(node).then(
    (incident) => incident && failure(incident.cause, incident.problem, incident.advice),
    (error: unknown) => {
      if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
      return withoutResult('dead-replicas', error);
    },
  );
  return item ? { ...examined, branches: [...examined.branches, { title: 'its replicas', items: [item] }] } : examined;
}
