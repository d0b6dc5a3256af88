import type { Cluster, Node } from '../cluster/cluster.ts';
import { isRunningViaTool, sortedMembersViaTool } from '../cluster/discovery.ts';
import { readMemberView } from '../cluster/member-states.ts';
import { hostOf, matchingNode } from '../config/addresses.ts';
import { asUnknown, CliError, Interrupted, Unavailable } from '../errors.ts';
import { shownName } from '../format/visible.ts';
import { readForgetLosses } from '../queues/forget-losses.ts';
import { type Loss, queueObject } from '../queues/loss.ts';
import { commandToType, lines } from '../text/advice.ts';

/** `node` is asked to forget `member`, which is spelt as the user typed it. */
export interface Forgetting {
  readonly node: Node;
  readonly member: string;
  readonly isOffline: boolean;
}

/** Returns a running node other than the member; if possible, one that lists it. Throws Unavailable if none answers. */
export async function findRemainingMember(cluster: Cluster, member: string): Promise<Node> {
  const view = await readMemberView(cluster.api, { deadline: 10_000 }).catch(asUnknown);
  // The node that answers may be the member itself, and may have lost its data.
  const known = new Set([...(await cluster.named(view?.members ?? [])), ...cluster.nodes]);
  const isMissing = ({ name }: Node) => Number(view?.missing.includes(name) === true);
  const candidates = [...known].filter(({ name }) => name !== member).toSorted((a, b) => isMissing(a) - isMissing(b));
  const failures: string[] = [];
  let [clustered, alone]: (Node | undefined)[] = [];
  for (const node of candidates) {
    const members = await sortedMembersViaTool(node).catch((error: unknown) => {
      failures.push(`${node.name}: ${reasonOf(error)}`);
    });
    if (members === undefined) continue;
    if (members.includes(fullName(member, node))) return node;
    if (members.length > 1) clustered ??= node;
    else alone ??= node;
  }
  const stranger = clustered ?? alone;
  if (stranger !== undefined) return stranger;
  throw new Unavailable(`no other member of ${cluster.name} answers, so ${member} was not forgotten`, {
    hint: lines(...failures, `To find the cause: ${commandToType('doctor')}`),
  });
}

/** The queues that cannot do without the member. There are none if the node tool will refuse the command. */
export async function forgettingLosses(request: Forgetting): Promise<readonly Loss[]> {
  const { node, isOffline } = request;
  const member = fullName(request.member, node);
  const unknown = (reason: string) => [
    {
      object: `the queues of ${member}`,
      effect: `it is unknown which lose their only copy or their majority: ${reason}`,
    },
  ];
  if (member === node.name) return [];
  if (isOffline) return (await isRunningViaTool(node)) ? [] : unknown('a stopped node cannot list its queues');
  try {
    const { runs, queues } = await readForgetLosses(node, member);
    const avoid = `To see how to keep these queues, start the node and run: ${commandToType('remove-node', ['plan', member])}`;
    return (runs ? [] : queues).map(({ vhost, name, loses }) => ({
      object: queueObject(vhost, name),
      effect:
        loses === 'copy'
          ? `it loses all messages, because its only copy is on ${member}`
          : `it stays unavailable, because no majority of its replicas runs without ${member}`,
      avoid,
    }));
  } catch (error) {
    const reason = reasonOf(error);
    return (await isRunningViaTool(node).catch(asUnknown)) === false ? [] : unknown(reason);
  }
}

/** Explains a wrong name. Returns undefined if the name is right, or if the node tool's `output` has another cause. */
export async function explainName(request: Forgetting, output?: string): Promise<string | undefined> {
  const { node } = request;
  const member = fullName(request.member, node);
  if (member === node.name) return askAnother(member);
  // The node tool can also fail after it has removed the member.
  if (output !== undefined && !/not_a_cluster_node|not in the cluster/.test(output)) return undefined;
  const members = request.isOffline ? undefined : await sortedMembersViaTool(node).catch(asUnknown);
  return members === undefined || members.includes(member) ? undefined : describeStranger(request, members);
}

/** The node tool takes a word without `@` for a node on its own host, although `-n` takes it for a host. */
const fullName = (member: string, { name }: Node): string =>
  member.includes('@') ? member : `${member}@${hostOf(name)}`;

const askAnother = (member: string): string =>
  `${member} cannot forget itself. Give the full name of the node to remove, and omit -n or set it to one of the remaining nodes.`;

function describeStranger({ node, member }: Forgetting, members: readonly string[]): string {
  const [named, another] = members.filter((name) => matchingNode(member, [name], true) !== undefined);
  if (named === undefined || another !== undefined)
    return `${shownName(member)} is not a member. The members are ${members.join(', ')}.`;
  const asked = named === node.name ? members.find((name) => name !== named) : node.name;
  return `${member} is named ${named}: ${commandToType('forget_cluster_node', [named], { node: asked })}`;
}

function reasonOf(error: unknown): string {
  if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
  return error.message;
}
