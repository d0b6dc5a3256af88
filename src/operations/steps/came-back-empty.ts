import { commandToType } from '../../advice.js';
import { CliError, NotPermitted } from '../../errors.js';
import { runAsRoot } from '../../ssh/as-root.js';
import { isApplicationRunning, readLocalView } from '../membership/own-view.js';
import type { NodeContext } from '../node-context.js';
import { Paused } from '../paused.js';

/** A member started as a cluster of its own, because its data is lost or on an unmounted disk. The run has stopped it. */
export class CameBackEmpty extends Paused {}

/** Polling interval in ms. Each poll starts two node tools on a node that may be booting. */
const pollIntervalMs = 10_000;

/** Time in ms that is enough for a slow node to join. */
const joinGraceMs = 60_000;

/**
 * Wraps `ask` for a newly started node: until it returns true, also checks the node's member list. A node with its data
 * lists the other members, running or not. Throws CameBackEmpty if it keeps listing only itself: waiting does not help,
 * and clients would use an empty broker meanwhile.
 */
export function withEmptyNodeCheck(
  context: NodeContext,
  ask: () => Promise<true | string>,
): () => Promise<true | string> {
  const { clock } = context.engine;
  let lookedAt = clock.now();
  let aloneSince: number | undefined;
  const look = async () => {
    const now = clock.now();
    if (now - lookedAt < pollIntervalMs) return;
    lookedAt = now;
    aloneSince = (await isAlone(context)) ? (aloneSince ?? now) : undefined;
    if (aloneSince !== undefined && now - aloneSince >= joinGraceMs) throw await stopEmptyNode(context);
  };
  return async () => {
    try {
      const answer = await ask();
      if (answer !== true) await look();
      return answer;
    } catch (error) {
      // An empty node has lost its users too. A node that does not answer at all is not up yet.
      if (error instanceof NotPermitted) await look();
      throw error;
    }
  };
}

/** Whether the node lists only itself. False until RabbitMQ runs, because peer discovery may join it during the boot. */
async function isAlone({ engine, member }: NodeContext): Promise<boolean> {
  if (engine.members.length === 1) return false;
  try {
    return (await isApplicationRunning(member)) && (await readLocalView(member)).members.join() === member.name;
  } catch (error) {
    if (error instanceof CliError) return false;
    throw error;
  }
}

async function stopEmptyNode({ engine, member }: NodeContext): Promise<CameBackEmpty> {
  const { name: node, service } = member;
  await engine.lock.check();
  await runAsRoot(member.node.host, [...service.stopArgv], { deadline: 120_000 });
  return new CameBackEmpty('await-boot', `${node} came back without its data: it started, but lists no other member`, {
    node,
    hint: `It was stopped again so that no client uses an empty broker. Check that its data disk is mounted. Once the data is back, resume the run.\nIf the data is lost, the other nodes still have their replicas. Abort the run, then: ${commandToType('remove-node', [node])}\nand after that: ${commandToType('add-node', [node])}`,
  });
}
