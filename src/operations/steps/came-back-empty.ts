import { commandToType } from '../../advice.js';
import { CliError, NotPermitted } from '../../errors.js';
import { runAsRoot } from '../../ssh/as-root.js';
import { applicationRuns, ownView } from '../membership/own-view.js';
import type { NodeContext } from '../node-context.js';
import { Paused } from '../paused.js';

/** A member has lost its data, or they are on a disk that is not mounted: it runs as a cluster of its own. It was stopped. */
export class CameBackEmpty extends Paused {}

/** ms between two looks: each starts two tools on a node that may be booting. */
const every = 10_000;

/** ms: whoever is only late to join has done so by then. */
const patience = 60_000;

/**
 * The same question to a node that was started; while the answer is not yes, the node is asked whom it knows. A member that has
 * its data knows the others, running or not. Throws CameBackEmpty when it goes on to know nobody: waiting does not help, and
 * clients would use an empty broker meanwhile.
 */
export function unlessEmpty(context: NodeContext, ask: () => Promise<true | string>): () => Promise<true | string> {
  const { clock } = context.engine;
  let lookedAt = clock.now();
  let aloneSince: number | undefined;
  const look = async () => {
    const now = clock.now();
    if (now - lookedAt < every) return;
    lookedAt = now;
    aloneSince = (await isAlone(context)) ? (aloneSince ?? now) : undefined;
    if (aloneSince !== undefined && now - aloneSince >= patience) throw await stopped(context);
  };
  return async () => {
    try {
      const answer = await ask();
      if (answer !== true) await look();
      return answer;
    } catch (error) {
      // It has lost its users with all else. One that does not answer at all is not up yet.
      if (error instanceof NotPermitted) await look();
      throw error;
    }
  };
}

/** Nobody is judged before RabbitMQ runs there: peer discovery may join it to the others as it boots. */
async function isAlone({ engine, member }: NodeContext): Promise<boolean> {
  if (engine.members.length === 1) return false;
  try {
    return (await applicationRuns(member)) && (await ownView(member)).members.join() === member.name;
  } catch (error) {
    if (error instanceof CliError) return false;
    throw error;
  }
}

async function stopped({ engine, member }: NodeContext): Promise<CameBackEmpty> {
  const { name: node, service } = member;
  await engine.lock.check();
  await runAsRoot(member.node.host, [...service.stopArgv], { deadline: 120_000 });
  return new CameBackEmpty('await-boot', `${node} came back without its data: it runs, and knows no other member`, {
    node,
    hint: `It is stopped again, so that no client uses an empty broker. Is the disk with its data mounted? Once they are there, go on with the run.\nIf they are lost, its replicas live on the other nodes. Give up the run, then: ${commandToType('remove-node', [node])}\nand after that: ${commandToType('add-node', [node])}`,
  });
}
