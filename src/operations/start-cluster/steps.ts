import { commandToType } from '../../advice.js';
import { readLogTail } from '../../checks/machine-inspection.js';
import { forceBootWarning } from '../../checks/preflight/stop-and-start.js';
import { reasonInLog } from '../../checks/tables/boot-failures.js';
import { isApplicationRunning, readLocalView } from '../../checks/views.js';
import { CheckFailed, CliError, TimedOut } from '../../errors.js';
import { runAsRoot } from '../../ssh/sudo.js';
import { runJob } from '../engine/job.js';
import { type NodeContext, nodeConditions, type Turn } from '../engine/node-turn.js';
import { isRetryableAfterStart } from '../engine/wait-until.js';
import { ifUnreachable } from '../nodes/open-run-nodes.js';
import { allowBootAlone, awaitElections, revokeBootAlone } from './after-restore.js';

/** A node's progress in start-cluster. It comes from the node tools, because the other nodes may be down. */
export interface StartFacts {
  readonly runs: boolean;
}

/** The steps for each node of start-cluster. */
export const startTurn: Turn<StartFacts> = {
  steps: [
    { state: 'start', isDone: ({ runs }) => runs, perform: start },
    {
      state: 'await-boot',
      isDone: () => false,
      perform: (context) => context.wait(() => hasBooted(context), { every: 1000, helps: isRetryableAfterStart }),
    },
    {
      state: 'await-catchup',
      applies: ({ engine }) => engine.plan.restored !== undefined,
      isDone: () => false,
      perform: awaitElections,
    },
  ],
  look: async ({ member }) => ({
    runs: (await member.service.probe()).service === 'active' && (await isApplicationRunning(member)),
  }),
  isBegun: ({ runs }) => runs,
  touchesIn: 'start',
  stopped: async ({ context, error }) => nodeConditions[error instanceof BootFailed ? 'prove-down' : context.state],
};

class BootFailed extends CheckFailed {}

const hasBooted = async ({ member }: NodeContext): Promise<true | string> =>
  (await isApplicationRunning(member)) || 'RabbitMQ is starting';

/** Starts the service, which returns when the broker is up. If the nodes start in parallel, the job is already running. */
async function start(context: NodeContext): Promise<void> {
  const { member } = context;
  const { service } = await member.service.probe();
  if (service === 'active') {
    // Starting an active service would do nothing. RabbitMQ may be about to boot.
    await context
      .wait(async () => (await isApplicationRunning(member)) || 'RabbitMQ is not running', { timeout: 60 })
      .catch((error: unknown) => {
        if (!(error instanceof TimedOut)) throw error;
        throw new CheckFailed(
          `the Erlang runtime of ${member.name} is running, but the RabbitMQ application was stopped`,
          {
            node: member.name,
            hint: `Find out who stopped it, then run: ${commandToType('start_app', [], { node: member.name })}`,
          },
        );
      });
    return;
  }
  await allowBootAlone(context);
  try {
    await runJob(context, 'start', member.service.startArgv);
  } catch (error) {
    if (!(error instanceof CheckFailed)) throw error;
    if ((await member.service.probe()).service === 'active') return;
    throw await handleBootFailure(context, error);
  }
}

/** Stops a broker that fails to boot and returns the error. Otherwise systemd would retry forever and hide the cause. */
async function handleBootFailure({ member, plan, engine }: NodeContext, error: CheckFailed): Promise<CheckFailed> {
  const log = await readLogTail(member.node);
  await runAsRoot(member.node.host, [...member.service.stopArgv], { deadline: 120_000 });
  await revokeBootAlone(engine, member.name);
  const reason = reasonInLog(log);
  const others = engine.plan.nodes.filter(({ name }) => name !== plan.name).map(({ name }) => name);
  const paused = await findPausedNodes(engine.members.filter((other) => other !== member));
  return new BootFailed(`the broker of ${member.name} failed to start${reason === undefined ? '' : `: ${reason}`}`, {
    ...{ node: member.name, cause: error },
    hint: `${log.trim().split('\n').slice(-12).join('\n')}\nThe broker is now stopped. ${paused.map(pausedNodeHint).join('')}${forceBootWarning(others)}`,
  });
}

/** Returns the members whose runtime is up while RabbitMQ is stopped, waiting for other nodes. */
async function findPausedNodes(members: readonly NodeContext['member'][]): Promise<readonly string[]> {
  const isPaused = async (member: NodeContext['member']) =>
    (await member.service.probe()).service === 'active' && !(await isApplicationRunning(member));
  const answers = await Promise.all(members.map((member) => isPaused(member).catch(ifUnreachable(false))));
  return members.filter((_, index) => answers[index]).map(({ name }) => name);
}

const pausedNodeHint = (name: string): string =>
  `${name} may be waiting for it (cluster_partition_handling). To start ${name} without it: ${commandToType('start_app', [], { node: name })}\n`;

/**
 * Returns true if each started node reports the full member list, all started nodes running and no partition; otherwise
 * the problem.
 */
export async function checkViewsAgree(
  members: readonly NodeContext['member'][],
  started: readonly string[],
): Promise<true | string> {
  const expected = members.map(({ name }) => name).toSorted();
  for (const member of members.filter(({ name }) => started.includes(name))) {
    const view = await readLocalView(member).catch((error: unknown) => {
      if (error instanceof CliError) return error.message;
      throw error;
    });
    if (typeof view === 'string') return `${member.name} does not report its cluster status: ${view}`;
    if (view.members.join() !== expected.join()) return `${member.name} lists ${view.members.join(', ')} as members`;
    const down = started.filter((name) => view.running[name] === undefined);
    if (down.length > 0) return `${member.name} sees ${down.join(', ')} down`;
    if (view.partitioned.length > 0) return `${member.name} sees a partition`;
  }
  return true;
}
