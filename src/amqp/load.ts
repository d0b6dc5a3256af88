import { addAbortSignal, Readable } from 'node:stream';
import { AccessRefused } from '../api/errors.ts';
import type { Queue } from '../api/queues.ts';
import { mapNotFound } from '../api/refusals.ts';
import { getExchange } from '../api/topology.ts';
import { type CurrentUser, getCurrentUser } from '../api/users.ts';
import { allInOrder } from '../async/side-by-side.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { CliError, DataError, Interrupted } from '../errors.ts';
import { counted } from '../format/prose.ts';
import type { Loss } from '../queues/loss.ts';
import { changeQueueCommand } from '../queues/rules/arguments.ts';
import { entranceOf, openEntrance, refusedRetries, visiblePermissions } from '../queues/rules/entrance.ts';
import { findDroppingQueues, limitText, overflowLoss } from '../queues/rules/overflow.ts';
import { limitOf, policyDefinitionOf, readVhostPolicies } from '../queues/rules/policy.ts';
import { type QueueFacts, readReadySample } from '../queues/rules/queue-facts.ts';
import { isPredictable, queuesReachedBy, type Routes, reachedQueues, readRoutes } from '../queues/rules/routes.ts';
import { fileError } from '../system/file-error.ts';
import { decodeChunks, EncodingError } from '../text/text-input.ts';
import { Confirms } from './confirms.ts';
import { countQueue } from './count-queue.ts';
import { findQueue } from './find-queue.ts';
import { keepingLeases, type LeasedQueue } from './keep-leases.ts';
import { LoadBudget } from './load-budget.ts';
import type { Message } from './message.ts';
import { parseLine } from './message-line.ts';
import { openAmqp } from './open.ts';
import { OversizedHeaders } from './oversized-headers.ts';
import type { AmqpSession } from './session.ts';
import { WayIn } from './way-in.ts';
import { withProgress } from './with-progress.ts';

export interface LoadRequest {
  readonly vhost: string;
  readonly target: { readonly queue: string } | { readonly exchange: string };
  /** Replaces the routing key of each line. */
  readonly routingKey: string | undefined;
  /** The file, or `stdin`. */
  readonly source: string;
  readonly input: AsyncIterable<Uint8Array>;
  /** Reads the same input in advance. Absent if it can be read only once. */
  readonly preview: (() => AsyncIterable<Uint8Array>) | undefined;
  readonly isDryRun: boolean;
  readonly fromLine: number;
  readonly allowsInexact: boolean;
  readonly allowsOverflow: boolean;
  readonly amqpUrl: string | undefined;
  /** How long to wait for a confirm, in ms. */
  readonly timeout: number | undefined;
  /** Returns the advice on how to continue at a line. `filter` is a command that the rest must pass first. */
  readonly resumeAt: (line: number, filter?: string) => string;
}

export interface LoadContext {
  readonly cluster: Cluster;
  readonly signal: AbortSignal;
  note(line: string): void;
  acceptSideEffects(find: () => Promise<readonly Loss[]>): Promise<void>;
}

/** Twice the largest body, for its escapes, and room for the properties. */
const maxLineLength = 260 * 2 ** 20;

/**
 * Publishes the lines of a message file, and returns how many the broker confirmed, or in a dry run how many there are.
 * An error says where to continue.
 */
export async function loadMessages(request: LoadRequest, context: LoadContext): Promise<number> {
  const { vhost, amqpUrl: url } = request;
  const { cluster, signal, note } = context;
  const found = await checkTarget(request, cluster);
  const [target, user, { dropping, reach, surelyReach }] = await allInOrder([
    found && withLease(cluster, vhost, found),
    getCurrentUser(cluster.api),
    findReach(request, cluster),
  ]);
  const session = await openAmqp(cluster, { vhost, url, signal, name: 'rabbitctl (load-messages)', warn: note });
  const budgets = new Map(
    dropping.map((queue) => [
      queue.name,
      new LoadBudget(queue.name, queue, {
        count: async () => (await countQueue(session, cluster, vhost, queue.definition)).ready,
        sample: () => readReadySample(cluster.api, vhost, queue.name),
      }),
    ]),
  );
  const budgetsOf = (message: Message) =>
    budgets.size === 0 ? [] : reach(message).flatMap((name) => budgets.get(name) ?? []);
  /** Consumers may make room during the load, so their queue is judged by the first message alone. */
  const overflowOf = async (queue: QueueFacts, amount: Amount | undefined): Promise<Loss | undefined> => {
    const budget = budgets.get(queue.name);
    const excess = amount && budget ? await budget.excess(amount.messages, amount.bytes, signal) : 0;
    if (excess === 0) return undefined;
    const { consumers } = await countQueue(session, cluster, vhost, queue.definition);
    if (consumers === 0 || (await budget?.excess(1, 1, signal)) !== 0) return overflowLoss(vhost, queue, excess);
    if (request.isDryRun)
      note(`The load stops at the ${limitText(queue)} of queue "${queue.name}", unless its consumers keep up.`);
    return undefined;
  };
  const wayIn = new WayIn(cluster.api, vhost, (queue) => openForLoad(context, vhost, queue));
  const warn = (text: string) => note(`Warning: ${text}`);
  try {
    if (request.preview && (request.isDryRun || dropping.length > 0)) {
      const { total, amounts, fault } = await measure(request.preview(), request, { user, signal }, surelyReach);
      const losses: Loss[] = [];
      for (const queue of dropping) {
        const loss = await overflowOf(queue, amounts.get(queue.name));
        if (loss) losses.push(loss);
        // The load goes on only if the operator accepts this loss.
        if (loss || request.allowsOverflow) budgets.delete(queue.name);
      }
      await context.acceptSideEffects(async () => losses);
      if (request.isDryRun) return fault ? await Promise.reject(fault) : total;
    }
    if (target?.type === 'quorum' && Number.isFinite(target.expires)) warn(quorumLeaseText(vhost, target));
    return await keepingLeases(cluster, target ? [target] : [], { vhost, url, warn }, () =>
      publishLines(request, { session, wayIn, budgetsOf, user, signal }),
    );
  } finally {
    await session.close();
  }
}

const quorumLeaseText = (vhost: string, { name, expires }: LeasedQueue): string =>
  `quorum queue "${name}" is deleted with its messages once it has had no consumer for ${expires / 1000} s, and loading messages does not restart that timer (x-expires).
Keep a consumer on the queue. A delay queue has no consumer, so it must be a classic queue: ${changeQueueCommand(vhost, name, { 'x-queue-type': 'classic' })}`;

/** Returns the target if it is a queue. Throws DataError if the target does not exist. */
async function checkTarget({ vhost, target }: LoadRequest, cluster: Cluster) {
  if ('queue' in target) return { ...(await findQueue(cluster, vhost, target.queue)), name: target.queue };
  await mapNotFound(
    getExchange(cluster.api, vhost, target.exchange || 'amq.default'),
    (cause) => new DataError(`There is no exchange "${target.exchange}" in virtual host "${vhost}"`, { cause }),
  );
  return undefined;
}

async function withLease(cluster: Cluster, vhost: string, queue: Queue & { name: string; type: string }) {
  const [{ rabbitmq }, policies] = await Promise.all([cluster.version(), readVhostPolicies(cluster.api, vhost)]);
  const expires = limitOf('expires', queue.arguments, policyDefinitionOf(queue, policies, rabbitmq));
  return { name: queue.name, type: queue.type, expires };
}

/** Returns the queues that would drop their oldest messages, and those that a message reaches. Other full queues stop a load by refusing. */
async function findReach({ vhost, target, allowsOverflow, preview }: LoadRequest, cluster: Cluster) {
  const isIdle = allowsOverflow && preview === undefined;
  const find = async (names?: readonly string[]) => (isIdle ? [] : findDroppingQueues(cluster, vhost, names));
  if ('queue' in target) {
    const reach = () => [target.queue];
    return { dropping: await find(reach()), reach, surelyReach: reach };
  }
  const { exchange } = target;
  const routes: Routes = exchange === '' || isIdle ? new Map() : await readRoutes(cluster.api, vhost);
  const along =
    (some: Routes) =>
    ({ routingKey, properties }: Message) =>
      queuesReachedBy(some, exchange, routingKey, properties.headers);
  return {
    dropping: await find(exchange === '' ? undefined : reachedQueues(routes, { exchange })),
    reach: along(routes),
    // An exchange of another type, such as a hash exchange, may choose any one of its queues.
    surelyReach: along(new Map([...routes].filter(([, { type }]) => isPredictable(type)))),
  };
}

interface Amount {
  readonly messages: number;
  readonly bytes: number;
}

/** Adds up what each queue would get. Like the load, it ends at the first line with a `fault`. */
async function measure(
  input: AsyncIterable<Uint8Array>,
  request: LoadRequest,
  { user, signal }: Pick<Publishing, 'user' | 'signal'>,
  reach: (message: Message) => readonly string[],
) {
  const { source, fromLine } = request;
  const amounts = new Map<string, Amount>();
  let [line, total] = [1, 0];
  if (input instanceof Readable) addAbortSignal(signal, input);
  try {
    for await (const texts of splitLines(input, source)) {
      for (const text of texts) {
        if (line >= fromLine && /\S/.test(text)) {
          const message = acceptLine(text, request, user);
          for (const name of reach(message)) {
            const { messages = 0, bytes = 0 } = amounts.get(name) ?? {};
            amounts.set(name, { messages: messages + 1, bytes: bytes + message.body.length });
          }
          total++;
        }
        line++;
      }
    }
    if (fromLine > line) throw new DataError(`the input ends before line ${fromLine}`);
    return { total, amounts };
  } catch (error) {
    if (signal.aborted) throw new Interrupted('interrupted', { cause: error });
    if (!(error instanceof DataError)) throw fileError(error, source, 'read');
    return { total, amounts, fault: atLine(error, line, source) };
  }
}

/** An encoding error names the input itself, and may lie in a later line. */
function atLine<T>(error: T, line: number, source: string): T {
  if (error instanceof CliError && !(error instanceof EncodingError))
    error.message = `line ${line} of ${source}: ${error.message}`;
  return error;
}

/** Opens the queue's entrance, and warns of consumers that cannot retry through it. Throws AccessRefused. */
async function openForLoad({ cluster: { api }, note }: LoadContext, vhost: string, queue: string): Promise<string> {
  const opened = openEntrance(api, vhost, queue).catch((refusal: unknown) => {
    if (!(refusal instanceof AccessRefused)) throw refusal;
    throw new AccessRefused(refusal.message, {
      hint: `Keeping the routing keys needs all permissions for exchange ${entranceOf(queue)}, and write for the queue.\nWith the queue's name as --routing-key, messages without a CC header need only write for amq.default.`,
      username: refusal.username,
      cause: refusal,
    });
  });
  const [exchange, permissions] = await allInOrder([opened, visiblePermissions(api, vhost)]);
  for (const { problem, advice } of refusedRetries(permissions ?? [], vhost, [queue]))
    note(`Warning: ${problem}\n${advice}`);
  if (permissions === undefined)
    note(
      `The messages arrive through another exchange. A consumer that republishes a message to the exchange it came from needs the permission to write to ${exchange}.`,
    );
  return exchange;
}

interface Publishing {
  readonly session: AmqpSession;
  readonly wayIn: WayIn;
  readonly budgetsOf: (message: Message) => readonly LoadBudget[];
  readonly user: CurrentUser;
  readonly signal: AbortSignal;
}

async function publishLines(request: LoadRequest, { session, wayIn, budgetsOf, user, signal }: Publishing) {
  const { source, input, fromLine, target } = request;
  const confirms = new Confirms(session, signal, request.timeout);
  // A pipe may stay silent for long.
  if (input instanceof Readable) addAbortSignal(confirms.stopped, input);
  /** The line that is being read or sent. */
  let line = 1;
  let failure: unknown;
  try {
    for await (const texts of splitLines(input, source)) {
      for (const text of texts) {
        if (line >= fromLine && /\S/.test(text)) {
          const message = acceptLine(text, request, user);
          const exchange =
            'queue' in target
              ? (wayIn.known(target.queue, message) ?? (await wayIn.find(target.queue, message)))
              : target.exchange;
          for (const budget of budgetsOf(message)) {
            if (budget.take(message.body.length)) continue;
            await confirms.awaitAll();
            await budget.recount(message.body.length, signal);
          }
          if (!confirms.hasRoomFor(text.length)) await confirms.awaitRoomFor(text.length);
          confirms.publish({ ...message, exchange }, line, text.length);
        }
        line++;
      }
    }
    if (fromLine > line) throw new DataError(`the input ends before line ${fromLine}`);
    await confirms.awaitAll();
    return confirms.confirmed;
  } catch (error) {
    failure = confirms.stopped.aborted ? confirms.stopped.reason : fileError(error, source, 'read');
  }
  await confirms.awaitRest();
  const open = confirms.firstOpen;
  const error = atLine(open?.error ?? failure, open?.line ?? line, source);
  const next = Math.max(fromLine, open?.line ?? line);
  const loaded = `${counted(confirms.confirmed, 'message')} ${confirms.confirmed === 1 ? 'was' : 'were'} loaded.`;
  const repeats = open?.repeats ? [`Continuing can duplicate up to ${counted(open.repeats, 'message')}.`] : [];
  const filter = error instanceof OversizedHeaders ? error.filter : undefined;
  const progress = [
    [loaded, ...repeats].join(' '),
    ...(next > 1 || filter ? [request.resumeAt(next, filter)] : []),
  ].join('\n');
  throw withProgress(error, signal, progress, { loaded: confirms.confirmed, next_line: next });
}

/** Throws DataError. */
function acceptLine(text: string, { allowsInexact, routingKey }: LoadRequest, user: CurrentUser): Message {
  const message = parseLine(text.charCodeAt(0) === 0xfeff ? text.slice(1) : text);
  if (message.inexact !== undefined && !allowsInexact)
    throw new DataError(`the message cannot be loaded exactly: ${message.inexact.reasons.join('; ')}`, {
      hint: '--allow-inexact loads it with the properties that the line shows.',
    });
  const { user_id: owner } = message.properties;
  // The broker would close the channel, and lose the confirms of the lines before.
  if (typeof owner === 'string' && owner !== user.name && !user.tags.includes('impersonator'))
    throw new DataError(`its user_id is "${owner}", and the broker accepts only "${user.name}" from this login`, {
      hint: "Log in as that user or as one with the tag impersonator, or drop the property: jq -c 'del(.properties.user_id)'",
    });
  return routingKey === undefined ? message : { ...message, routingKey };
}

/** Yields the lines in batches. `decodeLines` has a lower limit, and makes its reader await each line. */
async function* splitLines(input: AsyncIterable<Uint8Array>, name: string): AsyncGenerator<readonly string[], void> {
  let unfinished = '';
  for await (const text of decodeChunks(input, { name })) {
    const lines = text.split('\n');
    lines[0] = unfinished + lines[0];
    unfinished = lines.pop() ?? '';
    yield lines;
    if (unfinished.length > maxLineLength) throw new DataError(`it is longer than ${maxLineLength / 2 ** 20} MiB`);
  }
  if (unfinished !== '') yield [unfinished];
}
