import { viewFrom } from '../../checks/views.js';
import { TimedOut } from '../../errors.js';
import type { NodeContext } from '../node-context.js';
import { Paused } from '../paused.js';
import { copiesOn, titleOf } from './replicas.js';

/** The peers' remaining references to a removed node. */
interface Left {
  readonly text: string;
  /** Streams that still list the node as a replica, if these are the only references. */
  readonly streams: readonly string[];
}

/**
 * Waits until no peer reports a reference to a forgotten node. Replica data over HTTP is up to 5 s old and differs by
 * node, and RabbitMQ reconciles streams every 30 s. Warns about streams that keep the node; throws Paused for any other
 * reference.
 */
export async function nothingLeft(context: NodeContext): Promise<void> {
  const { engine, member } = context;
  const report = (reason: string) => engine.emit({ event: 'waiting', state: 'verify', node: member.name, reason });
  let left: Left | undefined;
  const ask = async (): Promise<true | string> => {
    left = await leftOf(context);
    return left?.text ?? true;
  };
  try {
    await context.wait(ask, { timeout: 60, every: 1000, report });
  } catch (error) {
    if (!(error instanceof TimedOut)) throw error;
    const streams = left?.streams ?? [];
    if (streams.length === 0) throw new Paused('verify', error.message, { node: member.name, cause: error });
    // Observed on 3.10.8: the stream coordinator asks the removed node to stop the replica every 10 s, forever.
    context.warn(
      `RabbitMQ lists it as a replica of ${streams.join(', ')} until a broker with its name answers; the other replicas are not affected`,
    );
  }
}

async function leftOf({ member, peers }: NodeContext): Promise<Left | undefined> {
  const streams = new Set<string>();
  let text: string | undefined;
  for (const peer of peers) {
    const [views, copies] = await Promise.all([viewFrom(peer), copiesOn(member.name, peer)]);
    if (views.some(({ name }) => name === member.name))
      return { text: `${peer.name} still lists it as a member`, streams: [] };
    const other = copies.find(({ type }) => type !== 'stream');
    if (other !== undefined) return { text: `${peer.name} still lists it as a replica of ${other.name}`, streams: [] };
    for (const of of copies) streams.add(titleOf(of));
    const [first] = copies;
    if (first !== undefined) text ??= `${peer.name} still lists it as a replica of ${first.name}`;
  }
  return text === undefined ? undefined : { text, streams: [...streams] };
}
