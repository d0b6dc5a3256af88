import { viewFrom } from '../../checks/views.js';
import { TimedOut } from '../../errors.js';
import type { NodeContext } from '../node-context.js';
import { Paused } from '../paused.js';
import { listCopiesOn, queueTitle } from './replicas.js';

/** The peers' remaining references to a removed node. */
interface StaleReferences {
  readonly text: string;
  /** Streams that still list the node as a replica, if these are the only references. */
  readonly streams: readonly string[];
}

/**
 * Waits until no peer reports a reference to a forgotten node. Replica data over HTTP is up to 5 s old and differs by
 * node, and RabbitMQ reconciles streams every 30 s. Warns about streams that keep the node; throws Paused for any other
 * reference.
 */
export async function awaitForgotten(context: NodeContext): Promise<void> {
  const { engine, member } = context;
  const report = (reason: string) => engine.emit({ event: 'waiting', state: 'verify', node: member.name, reason });
  let references: StaleReferences | undefined;
  const poll = async (): Promise<true | string> => {
    references = await findReferences(context);
    return references?.text ?? true;
  };
  try {
    await context.wait(poll, { timeout: 60, every: 1000, report });
  } catch (error) {
    if (!(error instanceof TimedOut)) throw error;
    const streams = references?.streams ?? [];
    if (streams.length === 0) throw new Paused('verify', error.message, { node: member.name, cause: error });
    // Observed on 3.10.8: the stream coordinator asks the removed node to stop the replica every 10 s, forever.
    context.warn(
      `RabbitMQ lists it as a replica of ${streams.join(', ')} until a broker with its name answers; the other replicas are not affected`,
    );
  }
}

async function findReferences({ member, peers }: NodeContext): Promise<StaleReferences | undefined> {
  const streams = new Set<string>();
  let text: string | undefined;
  for (const peer of peers) {
    const [views, copies] = await Promise.all([viewFrom(peer), listCopiesOn(member.name, peer)]);
    if (views.some(({ name }) => name === member.name))
      return { text: `${peer.name} still lists it as a member`, streams: [] };
    const queue = copies.find(({ type }) => type !== 'stream');
    if (queue !== undefined) return { text: `${peer.name} still lists it as a replica of ${queue.name}`, streams: [] };
    for (const stream of copies) streams.add(queueTitle(stream));
    const [first] = copies;
    if (first !== undefined) text ??= `${peer.name} still lists it as a replica of ${first.name}`;
  }
  return text === undefined ? undefined : { text, streams: [...streams] };
}
