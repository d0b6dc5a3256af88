import type { FeatureFlag } from '../api/feature-flags.ts';
import { listNodes } from '../api/nodes.ts';
import { askEach } from '../checks/facts/node-queries.ts';
import {
  askToolAboutFlags,
  type FlagMember,
  flagObstacle,
  fromRow,
  khepriObstacle,
  readFlagMembers,
} from '../checks/features/flag-guard.ts';
import { enablesRiskyFlag, judgeRiskyFlag, mayHaveOldQueues } from '../checks/features/old-queues.ts';
import { messageOf } from '../checks/finding.ts';
import { mayServeMqtt, retainedLoss } from '../checks/preflight/khepri.ts';
import type { Cluster, Node } from '../cluster/cluster.ts';
import type { Settings } from '../config/settings.ts';
import { CheckFailed, type CliError } from '../errors.ts';
import { commandToType } from '../text/advice.ts';

interface Caller {
  readonly cluster: Cluster;
  readonly settings: Settings;
  note(line: string): void;
}

interface Request {
  /** A flag, or `all`. */
  readonly name: string;
  readonly optIn: boolean;
  readonly allowsRetainedLoss: boolean;
}

/** Throws CheckFailed if the request could do harm. `flags` is undefined if HTTP does not answer. */
export async function guardFlag(caller: Caller, request: Request, flags?: readonly FeatureFlag[]): Promise<void> {
  await guardOldQueues(caller, request.name, flags);
  const { cluster } = caller;
  const viaTool = flags === undefined ? await askAnyTool(caller) : undefined;
  // The node tool of early 3.13 enables an experimental flag without an opt-in.
  const effective = { ...request, optIn: request.optIn || viaTool !== undefined };
  const names = (viaTool?.off ?? flags ?? []).filter((flag) => wouldEnable(effective, flag)).map(({ name }) => name);
  if (names.includes('khepri_db')) return guardKhepri(caller, request, viaTool?.members);
  if (names.length === 0) return;
  // The broker itself refuses any other flag that a running member lacks. Old versions overlook a stopped member.
  const members = viaTool?.members ?? (await listNodes(cluster.api, ['name', 'running'])).map(fromRow);
  if (members.some(({ isDown }) => isDown))
    throw refusal([`${names.join(', ')} cannot be enabled now: ${flagObstacle(members)}`]);
}

const wouldEnable = ({ name, optIn }: Request, { name: own, state, stability = 'stable' }: FeatureFlag): boolean =>
  state !== 'enabled' &&
  (name === 'all' ? stability === 'stable' : name === own && (optIn || stability !== 'experimental'));

async function guardKhepri(caller: Caller, request: Request, viaTool?: readonly FlagMember[]): Promise<void> {
  const { cluster, settings } = caller;
  const nodes = await (viaTool ? cluster.named(viaTool.map(({ name }) => name)) : cluster.members());
  const known = nodes.map((node) => ({ name: node.name, node }));
  let members = viaTool ?? (await readFlagMembers(cluster.api, known));
  if (!settings.apiOnly.value && members.some(({ isDown, version }) => !isDown && !version)) {
    // If the node tool fails too, the refusal names the members that are unknown.
    const { found } = await askEach([caller], async () => [await askAnyTool(caller)]);
    members = found[0]?.members ?? members;
  }
  const obstacle = khepriObstacle(members);
  if (obstacle !== undefined) {
    const allowsOthers = request.name === 'all' && flagObstacle(members) === undefined;
    const others = `Enable the other flags by name. To list them: ${commandToType('list_feature_flags')}`;
    throw refusal([`khepri_db cannot be enabled now: ${obstacle}`, ...(allowsOthers ? [others] : [])]);
  }
  if (request.allowsRetainedLoss || (viaTool === undefined && !(await mayServeMqtt(cluster.api)))) return;
  const [loss] = await retainedLoss(known);
  if (loss === undefined) return;
  const options = { 'opt-in': request.optIn, 'allow-retained-loss': true };
  const accept = commandToType('enable_feature_flag', [request.name], options);
  throw new CheckFailed(messageOf(loss), { hint: `No flag was enabled. To accept the loss: ${accept}` });
}

/** Throws the first node's error if no node tool answers. */
async function askAnyTool(caller: Caller) {
  const errors: CliError[] = [];
  for (const node of await toolNodes(caller)) {
    const { found, unchecked } = await askEach([node], async () => [await askToolAboutFlags(node)]);
    if (found[0] !== undefined) return found[0];
    errors.push(...unchecked.map(({ error }) => error));
  }
  throw errors[0];
}

async function toolNodes({ cluster, settings }: Caller): Promise<readonly Node[]> {
  if (settings.apiOnly.value) return [];
  return [...new Set([await cluster.answering(), ...(settings.nodeGiven ? [] : cluster.nodes)])];
}

/** The first line is the problem, and the rest its remedy. */
function refusal([message = '', ...remedy]: readonly string[]): CheckFailed {
  return new CheckFailed(message, {
    hint: [...remedy, 'No flag was enabled. Run this command again afterwards.'].join('\n'),
  });
}

/** Refuses a flag that would ruin a quorum queue, and notes what it cannot check. */
async function guardOldQueues(caller: Caller, name: string, flags?: readonly FeatureFlag[]): Promise<void> {
  const { cluster, note } = caller;
  if (name !== 'all' && !enablesRiskyFlag(name)) return;
  if (flags !== undefined) {
    if (!mayHaveOldQueues(flags, undefined) || !mayHaveOldQueues(flags, (await cluster.version()).rabbitmq)) return;
  }
  const { obstacle, unchecked } = await judgeRiskyFlag(await toolNodes(caller));
  if (unchecked !== undefined) note(`Warning: ${unchecked}`);
  if (obstacle !== undefined) throw refusal(obstacle.split('\n'));
}
