import type { Cluster, Node } from '../../cluster/cluster.js';
import { sortedMembersViaTool } from '../../cluster/discovery.js';
import { readMemberView } from '../../cluster/member-states.js';
import { hostOf, matchingNode } from '../../config/addresses.js';
import { asUnknown, CliError, Interrupted, Unavailable } from '../../errors.js';
import { counted } from '../../format/prose.js';
import { shownName } from '../../format/visible.js';
import { type QueueLoss, readForgetLosses } from '../../queues/forget-losses.js';
import { commandToType, lines } from '../../text/advice.js';
import { andMore } from '../../text/first-few.js';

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

/** Says what the command would do, with at most `most` queues in each list. Missing data is stated, and throws nothing. */
export async function describeForgetting(
  request: Forgetting,
  most: number,
): Promise<{ readonly text: string; readonly obstacle?: 'stranger' | 'running' }> {
  const { node, isOffline } = request;
  const member = fullName(request.member, node);
  const unknown = (reason: string) => ({
    text: `It is unknown which queues lose their only copy or their majority with ${member}: ${reason}.`,
  });
  if (isOffline) return unknown('a stopped node cannot list its queues');
  if (member === node.name) return { text: askAnother(member), obstacle: 'stranger' };
  try {
    const members = await sortedMembersViaTool(node);
    if (!members.includes(member)) return { text: describeStranger(request, members), obstacle: 'stranger' };
    const { runs, queues } = await readForgetLosses(node, member);
    const text = describeLosses(member, queues, most);
    if (!runs) return { text };
    const stillRuns = `${member} is running, and only a stopped node can be forgotten. To remove a running node: ${commandToType('remove-node', [member])}`;
    return { text: lines(text, stillRuns), obstacle: 'running' };
  } catch (error) {
    return unknown(reasonOf(error));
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

function describeLosses(member: string, queues: readonly QueueLoss[], most: number): string {
  if (queues.length === 0) return `No queue loses its only copy or its majority with ${member}.`;
  const list = (kind: QueueLoss['loses'], heading: string) => {
    const selected = queues.filter(({ loses }) => loses === kind);
    if (selected.length === 0) return [];
    const shown = selected
      .slice(0, most)
      .map(({ name, vhost, type }) => `  ${shownName(name)} in ${shownName(vhost)} (${type})`);
    const rest = andMore(selected.length - shown.length, '  ', ' (--dry-run lists all)');
    return [`${counted(selected.length, 'queue')} ${heading}:`, ...shown, ...rest];
  };
  return [
    ...list('copy', `would lose all messages, because the only copy is on ${member}`),
    ...list('majority', `would be unavailable, because no majority of the replicas runs without ${member}`),
    `To see how to keep these queues, start the node and run: ${commandToType('remove-node', ['plan', member])}`,
  ].join('\n');
}

function reasonOf(error: unknown): string {
  if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
  return error.message;
}
