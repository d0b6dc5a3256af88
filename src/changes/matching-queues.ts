import { deleteQueue, purgeQueue } from '../api/queues.ts';
import { mapNotFound, noSuchVhost, withPermissionHint } from '../api/refusals.ts';
import { whoAmI } from '../api/users.ts';
import type { Context } from '../cli/declaration/context.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { requireQueueGone } from '../cluster/explain-errors.ts';
import type { Settings } from '../config/settings.ts';
import { DataError, NotFound } from '../errors.ts';
import { counted } from '../format/prose.ts';
import type { Result } from '../format/result.ts';
import { type CountedQueue, type CountRequest, countMessages, messagesText } from '../queues/message-counts.ts';
import { replicasLeftBehind } from '../queues/missing-replicas.ts';
import { type ChangeContext, changeMatches, Kept, type Match, skipped } from './change-matches.ts';

interface CountContext {
  readonly cluster: Cluster;
  readonly settings: Pick<Settings, 'apiOnly'>;
}

type QueueContext<Flags = unknown> = ChangeContext &
  CountContext &
  Pick<Context<unknown, unknown>, 'acceptSideEffects'> & { readonly flags: Flags & { readonly vhost: string } };

/** `delete_queue --pattern`. */
export async function deleteMatchingQueues(
  context: QueueContext<Record<'if-empty' | 'if-unused', boolean>>,
  pattern: RegExp,
): Promise<Result> {
  const { vhost, 'if-empty': ifEmpty, 'if-unused': ifUnused } = context.flags;
  const { api } = context.cluster;
  const matches = await matchingQueues(context, pattern, {
    withConsumers: ifUnused,
    obstacle: ({ type, messages, consumers }) => {
      if ((ifEmpty || ifUnused) && type !== 'classic')
        return type === undefined ? 'it is down' : 'the broker checks the conditions only for classic queues';
      if (ifEmpty && messages) return `it has ${counted(messages, 'message')}`;
      return ifUnused && consumers ? `it has ${counted(consumers, 'consumer')}` : undefined;
    },
    change: async (name) => {
      try {
        const request = deleteQueue(api, vhost, name, { ifEmpty, ifUnused });
        await withPermissionHint(request, vhost, [{ right: 'configure', kind: 'queue', name }]);
      } catch (error) {
        const [, state] = (error instanceof DataError && /(not empty|in use)$/.exec(error.message)) || [];
        throw state === undefined ? error : new Kept(`it is ${state}`);
      }
    },
  });
  const queues = matches.map(({ name, row: [, type] }) => ({ name, type: String(type) }));
  await context.acceptSideEffects(() => replicasLeftBehind(api, vhost, queues));
  return changeMatches(context, { verb: 'Delete', kind, columns }, matches);
}

/** `purge_queue --pattern`. */
export async function purgeMatchingQueues(context: QueueContext, pattern: RegExp): Promise<Result> {
  const { cluster, flags } = context;
  const matches = await matchingQueues(context, pattern, {
    obstacle: ({ type }) => (type === 'stream' ? 'a stream cannot be purged' : undefined),
    change: (name) =>
      withPermissionHint(purgeQueue(cluster.api, flags.vhost, name), flags.vhost, [
        { right: 'read', kind: 'queue', name },
      ]),
  });
  return changeMatches(context, { verb: 'Purge', kind, columns }, matches);
}

const kind = ['queue', 'queues'] as const;
const columns = ['name', 'type', 'messages'];

interface QueueChange extends Pick<CountRequest, 'withConsumers'> {
  /** Why the queue must be skipped. */
  obstacle(queue: CountedQueue): string | undefined;
  change(name: string): Promise<void>;
}

/** Names the skipped queues on stderr. */
async function matchingQueues(
  context: QueueContext,
  pattern: RegExp,
  { obstacle, change, withConsumers = false }: QueueChange,
): Promise<readonly Match[]> {
  const { api } = context.cluster;
  const { vhost } = context.flags;
  const listing = countQueues(context, { vhost, withConsumers, named: pattern });
  const queues = await mapNotFound(listing, noSuchVhost(vhost));
  return queues.flatMap((queue): readonly Match[] => {
    const { name, type = '', messages, exclusive } = queue;
    const shown = JSON.stringify(name);
    const reason = exclusive === true ? 'it is exclusive to a connection' : obstacle(queue);
    if (reason !== undefined) {
      context.note(skipped(shown, reason));
      return [];
    }
    const changeUnlessGone = () =>
      change(name).catch(async (error: unknown) => {
        if (error instanceof NotFound) await requireQueueGone(api, vhost, name);
        throw error;
      });
    return [
      { name, shown, detail: messagesText(messages), row: [name, type, messages ?? null], change: changeUnlessGone },
    ];
  });
}

/** Lists queues with current counts. Quorum queues and streams have one only if the node tool can be used. */
export async function countQueues(
  { cluster, settings }: CountContext,
  request: CountRequest,
): Promise<readonly CountedQueue[]> {
  // The first request finds a node that answers.
  await whoAmI(cluster.api);
  return countMessages(cluster.api, {
    ...request,
    node: settings.apiOnly.value ? undefined : () => cluster.answering(),
  });
}
