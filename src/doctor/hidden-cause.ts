import { type DoctorItem, failure, warning } from '../checks/doctor-item.ts';
import { withoutClientEntries } from '../checks/facts/log-entries.ts';
import type { InspectedNode } from '../checks/machine/connectivity.ts';
import { areUsedUp, describeUsedUp } from '../checks/machine/descriptors.ts';
import { readLogTail } from '../checks/machine/machine-inspection.ts';
import { hangingAdvice } from '../checks/nodes/reach.ts';
import type { Node } from '../cluster/cluster.ts';
import { isRunningViaTool } from '../cluster/discovery.ts';
import { ToolCannotConnect } from '../cluster/tool-connection.ts';
import { askHttp } from '../diagnosis/collect-facts.ts';
import { asUnknown } from '../errors.ts';
import { commandToType, containerOfNode, lines } from '../text/advice.ts';

/**
 * Finds a fault of which the other checks see only symptoms, or nothing: no file descriptors, a host name with a stale
 * address, or a broker that runs with a former cookie. A node that `isSilent` gets no questions.
 */
export async function findHiddenCause(
  target: InspectedNode,
  others: readonly InspectedNode[],
  isSilent = false,
): Promise<DoctorItem | undefined> {
  const { node, machine } = target;
  const { descriptors, staleName } = machine.facts ?? {};
  if (descriptors !== undefined && areUsedUp(descriptors)) {
    const { problem, advice } = await describeUsedUp(node.name, descriptors, await answeringPeer(others));
    return failure('file descriptors', `the node ${problem}`, advice);
  }
  if (isSilent) return undefined;
  const { service, result } = machine.probe ?? {};
  if (staleName !== undefined && service !== undefined && service !== 'unknown') {
    // Behind NAT, a foreign address can lead back to the machine.
    if (service === 'active' && !(await isShutOut(node, { needsEpmd: true }))) return undefined;
    const isUntried = service === 'inactive' && result === undefined;
    return (isUntried ? warning : failure)('own name', staleName.problem, staleName.advice);
  }
  return (await refusesItsFile(target)) ? describeCookie(target, others) : undefined;
}

async function answeringPeer(others: readonly InspectedNode[]): Promise<Node | undefined> {
  const views = await Promise.all(others.map(async ({ node }) => (await askHttp(node, 10_000)).view));
  return others.find((_, index) => (views[index]?.length ?? 0) > 1)?.node;
}

/** Other failures, such as sudo's, are left to the checks that need the node tool. */
const isShutOut = (node: Node, options?: { needsEpmd: boolean }): Promise<boolean> =>
  isRunningViaTool(node, options).then(
    () => false,
    (error: unknown) => error instanceof ToolCannotConnect || (asUnknown(error) ?? false),
  );

/** A broker reads the file once, and each node tool reads it anew. */
async function refusesItsFile({ node, machine: { probe, facts } }: InspectedNode): Promise<boolean> {
  if (probe?.service !== 'active' || facts?.cookieChangedAt === undefined || facts.cookieSetting) return false;
  return facts.cookieChangedAt >= (probe.startedAt ?? 0) - 1 && isShutOut(node);
}

async function describeCookie({ node, machine }: InspectedNode, others: readonly InspectedNode[]): Promise<DoctorItem> {
  const log = await readLogTail(node).catch(asUnknown);
  // The tool prints the same for a broker that hangs.
  if (!/Connection attempt from (disallowed )?node 'rabbitmqcli/.test(withoutClientEntries(log ?? '')))
    return failure(
      'node tool',
      'cannot connect to the broker, although it runs',
      // A broker writes the file itself during its first boot.
      (machine.facts?.cookieChangedAt ?? 0) > (machine.probe?.startedAt ?? 0) + 30
        ? 'Its cookie file has changed since its start. If it has another cookie now, put the former one back.'
        : hangingAdvice(node.name),
    );
  const refusing = await Promise.all(others.map(refusesItsFile));
  const alike = others.filter((_, index) => refusing[index]).map((other) => other.node.name);
  const doubts = cookieDoubts(machine.facts?.cookieHash, others);
  return failure(
    'cookie',
    'the broker runs with another cookie than its file has now: it refuses every node tool, and nodes with the new cookie',
    lines(
      'If the file was changed by mistake, put the former cookie back. That needs no restart.',
      ...(doubts.length > 0
        ? [`Do not restart it unless all members have the new cookie: ${doubts.join(', and ')}.`]
        : restartLines(node.name, alike, alike.length === others.length)),
    ),
  );
}

/** A node that restarts with the new cookie loses each member that lacks it. */
function cookieDoubts(own: string | undefined, others: readonly InspectedNode[]): readonly string[] {
  const names = (matches: (hash: string | undefined) => boolean) =>
    others
      .filter(({ machine }) => matches(own && machine.facts?.cookieHash))
      .map(({ node }) => node.name)
      .join(', ');
  const different = names((hash) => hash !== undefined && hash !== own);
  const unknown = names((hash) => hash === undefined);
  return [different && `it differs on ${different}`, unknown && `it is unknown on ${unknown}`].filter(Boolean);
}

function restartLines(node: string, alike: readonly string[], isEveryNode: boolean): readonly string[] {
  const all = [node, ...alike];
  if (isEveryNode && all.some(containerOfNode))
    return [`To use the new cookie, restart these together: ${all.join(', ')}.`];
  if (containerOfNode(node)?.engine.scheduler)
    return [
      `To use the new cookie, restart these one at a time: ${all.join(', ')}. First check that the queues keep their majority: ${commandToType('restart-node', ['plan', node])}`,
    ];
  if (alike.length === 0 || !isEveryNode)
    return [
      `To use the new cookie, restart the node${alike.length === 0 ? '' : `. It then cannot reach ${alike.join(', ')} until they restart too`}:`,
      `  ${commandToType('stop-node', [node])}`,
      `  ${commandToType('start-node', [node])}`,
    ];
  return [
    'All nodes have this fault, and one that restarts alone cannot reach the others. The new cookie needs a full stop:',
    ...all.map((name) => `  ${commandToType('stop-node', [name], { 'allow-unavailable-queues': true })}`),
    `  ${commandToType('start-cluster')}`,
  ];
}
