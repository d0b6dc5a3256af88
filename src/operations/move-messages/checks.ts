// The checks that both kinds of move have.

import { checkAlarms } from '../../api/health.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { listQueues } from '../../api/queues.ts';
import { isFound, mapMissingRoute } from '../../api/refusals.ts';
import { getUser, whoAmI } from '../../api/users.ts';
import { systemClock } from '../../async/clock.ts';
import { allInOrder } from '../../async/side-by-side.ts';
import type { RunFinding, Verdict } from '../../checks/preflight/verdict.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { CheckFailed } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import { duration } from '../../format/time-text.ts';
import { visiblePermissions } from '../../queues/rules/entrance.ts';
import type { QueueFacts } from '../../queues/rules/queue-facts.ts';
import { bytesIn, hasLimit } from '../../queues/rules/room.ts';
import { findWithheld, withheldText } from '../../queues/withheld-messages.ts';
import { amqp10Blockers } from '../../runs/steps/moved-messages.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { nearest } from '../../text/nearest.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import type { MoveOptions, PlannedMove } from './options.ts';

export interface Planned {
  /** Absent if a blocker prevented the count. */
  readonly move?: PlannedMove;
  readonly details?: readonly string[];
  readonly verdicts: readonly Verdict[];
}

export const blocker = (problem: string, advice?: string): RunFinding => ({ level: 'blocker', problem, advice });

export const allowsLoss = ({ overrides }: RunOptions): boolean => overrides.includes('message-loss');

/** A blocker that --allow-message-loss turns into a warning. */
export const riskOfLoss = (options: RunOptions, problem: string, advice?: string): RunFinding =>
  allowsLoss(options)
    ? { level: 'warning', problem, advice }
    : { ...blocker(problem, advice), override: 'message-loss' };

/** Returns the blocker for a queue that does not exist. */
export async function missingQueue(api: ManagementApi, vhost: string, name: string): Promise<RunFinding> {
  const names = (await listQueues(api, vhost, ['name'])).map((queue) => queue.name ?? '');
  const likely = nearest(name, names);
  const advice =
    likely === undefined
      ? `To list its queues: ${commandToType('list_queues', [], { vhost })}`
      : `Did you mean ${likely}?`;
  return blocker(`vhost "${vhost}" has no queue ${name}`, advice);
}

/** Returns why no messages can ever move from or to this queue. */
export function unfitness({ name, type, definition }: QueueFacts): string | undefined {
  if (type !== 'classic' && type !== 'quorum')
    return `queue ${name} has the type ${type}; messages move only between classic and quorum queues`;
  return definition.exclusive ? `queue ${name} is exclusive, so only its own connection may use it` : undefined;
}

export function checkQueue(queue: QueueFacts): readonly RunFinding[] {
  const problem = unfitness(queue);
  if (problem !== undefined) return [blocker(problem)];
  return queue.counts ? [] : [blocker(`queue ${queue.name} does not answer`, `Check: ${commandToType('health')}`)];
}

/** Blocks if the queue of --to could lose what the source would keep. */
export function checkTarget(source: QueueFacts, target: QueueFacts, mayLoseBinding: boolean): readonly RunFinding[] {
  return [
    source.definition.durable &&
      !target.definition.durable &&
      blocker(`queue ${target.name} is not durable, so a restart of its node would lose messages of ${source.name}`),
    mayLoseBinding &&
      target.type === 'classic' &&
      blocker(
        `before RabbitMQ 3.12, a cluster can confirm and drop messages for classic queue ${target.name} while its node is down`,
        'Choose a quorum queue as the target, or upgrade.',
      ),
  ].flatMap((found) => found || []);
}

/** Warns of the messages that the source does not deliver now. They stay in it. */
export async function checkWithheld(
  api: ManagementApi,
  vhost: string,
  source: QueueFacts,
): Promise<readonly RunFinding[]> {
  return (await findWithheld(api, vhost, [source.definition], systemClock.sleep)).map((withheld) => ({
    level: 'warning',
    problem: `only ready messages move, so queue ${source.name} keeps ${withheldText(withheld)}`,
    advice: 'Repeat the move when they are ready.',
  }));
}

/** Not every AMQP 1.0 message can be recognised, so the clients count. */
export async function checkProtocols(
  cluster: Cluster,
  options: RunOptions,
  vhost: string,
): Promise<readonly RunFinding[]> {
  const found = await amqp10Blockers(cluster, [vhost]);
  return found.map((one) => (one.unchecked ? one : riskOfLoss(options, one.problem, one.advice)));
}

/** Warns if a target can delete messages after they have arrived. */
export function checkLifetime({ name, messageTtl, expires, deadLetters }: QueueFacts): readonly RunFinding[] {
  return [
    Number.isFinite(messageTtl) &&
      deadLetters.exchange === undefined &&
      `queue ${name} deletes each message that no consumer takes within ${duration(messageTtl / 1000)}`,
    Number.isFinite(expires) &&
      `queue ${name} is deleted with its messages when it has had no consumer for ${duration(expires / 1000)}`,
  ].flatMap((problem) => (problem ? [{ level: 'warning', problem }] : []));
}

/** Before 4.0, the broker reads the x-death header of a published message, and drops a message that runs in a cycle. */
export function checkCycle(options: RunOptions, target: QueueFacts, version: string): readonly RunFinding[] {
  if (
    hasFeature(version, 'ignores_published_x_death') ||
    target.deadLetters.exchange === undefined ||
    !Number.isFinite(target.messageTtl)
  )
    return [];
  const problem = `queue ${target.name} dead-letters its messages when they expire. RabbitMQ ${version} drops those that would return to a queue in which they have died, unless a consumer rejected them there`;
  return [
    riskOfLoss(
      options,
      problem,
      'Move the messages straight to the queue that should finally get them, or use --to-origin.',
    ),
  ];
}

/**
 * Both sides of a partition confirm messages for a mirrored queue, and one side loses them. A mirrored source gets them
 * back from the side that wins.
 */
export function checkMirrors(options: RunOptions, source: QueueFacts, target: QueueFacts): readonly RunFinding[] {
  if (!target.isMirrored || source.isMirrored) return [];
  const problem = `queue ${target.name} is mirrored, so a partition during the move can lose a batch that has left ${source.name}`;
  const advice = 'dump-messages --remove and load-messages move them through a file, which stays as a copy.';
  return [source.type === 'quorum' ? riskOfLoss(options, problem, advice) : { level: 'warning', problem, advice }];
}

/** Checks that a target has room for the messages. `bytes` is their greatest possible size, if it is known. */
export function checkRoom(
  options: RunOptions,
  target: QueueFacts,
  needed: { readonly messages: number; readonly bytes: number | undefined },
): readonly RunFinding[] {
  if (!hasLimit(target) || target.counts === undefined || needed.messages === 0) return [];
  const { name, maxLength, maxBytes, refuses } = target;
  const excess = `It would ${refuses ? 'refuse the rest' : 'drop its oldest messages'}. Let consumers shorten it, or raise its limit.`;
  const room = Math.max(0, maxLength - target.counts.messages);
  if (needed.messages > room) {
    const problem = `queue ${name} has room for ${room} of ${counted(needed.messages, 'message')}: its limit is ${maxLength}`;
    return [blocker(problem, lines(excess, room > 0 && options.move && partAdvice(options.move, room)))];
  }
  if (Number.isFinite(maxBytes)) {
    const used = bytesIn(target);
    if (used === undefined || needed.bytes === undefined) {
      const problem = `queue ${name} has a limit of ${maxBytes} bytes, and the statistics do not show the size of the messages`;
      return [
        riskOfLoss(
          options,
          problem,
          'Try again in a few seconds. If the management statistics are disabled, the sizes stay unknown.',
        ),
      ];
    }
    if (used + needed.bytes > maxBytes) {
      const problem = `queue ${name} has room for ${counted(Math.max(0, maxBytes - used), 'byte')}, and the messages have up to ${needed.bytes}`;
      return [riskOfLoss(options, problem, excess)];
    }
  }
  if (refuses) return [];
  const problem = `queue ${name} drops its oldest messages at its length limit. It has room now, but other publishers can fill it between two checks`;
  return [{ level: 'warning', problem }];
}

function partAdvice({ vhost, source, to, filter }: MoveOptions, room: number): string | undefined {
  const part = commandToType('move-messages', ['run', source], { vhost, to, filter, limit: String(room) });
  return to === undefined ? undefined : `To move what fits: ${part}`;
}

/** Describes the alarms, which block every publisher. Undefined if there is no alarm. */
export async function alarmText(api: ManagementApi): Promise<string | undefined> {
  const tooOld = (cause: Error) => new CheckFailed('moving messages needs RabbitMQ 3.8.10 or later', { cause });
  const alarms = (await mapMissingRoute(checkAlarms(api), tooOld)).map(
    ({ node, resource }) => `${node} has an alarm (${resource})`,
  );
  return alarms.length === 0 ? undefined : `publishing is blocked: ${alarms.join(', ')}`;
}

/** Only the run can find that permissions are missing if the user is external or no administrator. */
export async function checkPermissions(api: ManagementApi, vhost: string): Promise<readonly RunFinding[]> {
  const [user, permissions] = await allInOrder([whoAmI(api), visiblePermissions(api, vhost)]);
  if (permissions === undefined || permissions.some((row) => row.user === user)) return [];
  if (!(await isFound(getUser(api, user)))) return [];
  const grant = commandToType('set_permissions', [user, '.*', '.*', '.*'], { vhost });
  return [blocker(`user ${user} has no permissions in vhost "${vhost}"`, `Grant them: ${grant}`)];
}
