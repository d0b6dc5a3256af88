import { viewFrom } from '../../checks/views.js';
import { CliError } from '../../errors.js';
import { runJob } from '../job.js';
import { majorityOf } from '../membership/replicas.js';
import type { NodeContext } from '../node-context.js';
import type { Turn } from '../node-turn.js';
import { nodeConditions } from '../tables/state-truths.js';
import { checkBrokerDown, isDown } from './is-down.js';

/** A node's progress in stop-cluster. It comes from its machine, because the other nodes may be down. */
export interface StopFacts {
  readonly down: boolean;
}

/** The steps for each node of stop-cluster. */
export const stopTurn: Turn<StopFacts> = {
  steps: [
    { state: 'gate', isDone: ({ down }) => down, perform: gate },
    { state: 'stop', isDone: ({ down }) => down, perform: stop },
    {
      state: 'prove-down',
      isDone: () => false,
      perform: (context) => context.wait(() => checkNodeDown(context), { every: 1000 }),
    },
  ],
  look: async ({ member }) => ({ down: isDown(await member.service.probe()) }),
  isBegun: ({ down }) => down,
  touchesIn: 'stop',
  stopped: async ({ context }) => nodeConditions[context.state],
};

/** Checks the lock, if still held, and waits until there is no partition: each side would have its own last node to stop. */
async function gate(context: NodeContext): Promise<void> {
  await context.engine.lock.check();
  await context.wait(() => checkNoPartition(context));
}

async function checkNoPartition({ engine }: NodeContext): Promise<true | string> {
  for (const member of engine.members) {
    const views = await viewFrom(member).catch(ignoreCliError);
    const partitioned = views?.find(({ partitions }) => partitions.length > 0);
    if (partitioned !== undefined)
      return `${member.name} sees a partition between ${partitioned.name} and ${partitioned.partitions.join(', ')}`;
  }
  return true;
}

/**
 * Stops the service, so the broker closes its connections and files. Releases the lock before the cluster loses its
 * majority.
 */
async function stop(context: NodeContext): Promise<void> {
  const { member, engine } = context;
  const probes = await Promise.all(engine.members.map((peer) => peer.service.probe()));
  const running = probes.filter((probe) => !isDown(probe)).length;
  if (running - 1 < majorityOf(engine.members.length)) await engine.lock.release();
  await runJob(context, 'stop', member.service.stopArgv);
}

/** Returns true if the machine and all running peers see the node as down, otherwise the reason. */
async function checkNodeDown({ member, engine }: NodeContext): Promise<true | string> {
  const status = checkBrokerDown(await member.service.probe());
  if (status !== true) return status;
  for (const peer of engine.members.filter((other) => other !== member)) {
    const views = await viewFrom(peer).catch(ignoreCliError);
    if (views?.some(({ name, running }) => name === member.name && running))
      return `${peer.name} still sees it running`;
  }
  return true;
}

/** Ignores a CliError: a stopped node does not answer. */
function ignoreCliError(error: unknown): undefined {
  if (!(error instanceof CliError)) throw error;
}
