import { headOf } from '../../config/addresses.ts';
import { CheckFailed, CliError, TimedOut, Unavailable } from '../../errors.ts';
import { localHost } from '../../ssh/local.ts';
import { runAsOwner } from '../../ssh/sudo.ts';
import { type Engine, Paused } from './engine.ts';
import type { NodeContext } from './node-turn.ts';

/** A step that runs as a transient unit, which outlives the connection. */
export type Job = 'stop' | 'install' | 'start' | 'way-back' | 'hook';

/** Includes the node name, so that brokers on one machine have separate jobs. Omits it for nodes called `rabbit`. */
export function jobName({ run, plan }: Pick<Engine, 'run' | 'plan'>, job: Job, node: string): string {
  const head = (plan.jobsNamedAfter ?? headOf(node)).replace(/[^A-Za-z0-9.-]/g, '_');
  return `rabbitctl-${run}-${head === 'rabbit' ? '' : `${head}-`}${job}`;
}

/** Says what a running job does. */
export function jobText({ member, engine }: Pick<NodeContext, 'member' | 'engine'>, job: Job): string {
  const { target } = engine.plan.options;
  const doing = {
    stop: 'stopping RabbitMQ',
    install: `installing RabbitMQ${target === undefined ? '' : ` ${target}`}`,
    start: 'starting RabbitMQ',
    'way-back': 'reinstalling the previous packages',
    hook: 'running your hook',
  };
  return `${doing[job]} on ${member.name}`;
}

/** Resolves to true if a job may start now, otherwise to the reason. */
export type JobPrecondition = (context: NodeContext) => Promise<true | string>;

/**
 * Starts a job, or finds the one from an earlier attempt, and waits for it to end. Calls `mayBegin` just before
 * starting, because the machine or its peers may have changed while it was unreachable. `isRunning` means that the job
 * was just seen running, so its result counts. Throws Paused if `mayBegin` refuses, CheckFailed with the last output
 * lines if the job fails, and TimedOut if it takes too long; the job then keeps running.
 */
export async function runJob(
  context: NodeContext,
  job: Job,
  argv: readonly string[],
  mayBegin: JobPrecondition = async () => true,
  isRunning = false,
): Promise<void> {
  const { member, engine } = context;
  const name = jobName(engine, job, member.name);
  const begin = jobStarter(context, name, argv, mayBegin, isRunning);
  // These two end within seconds, so a longer pause would be a large part of them.
  const every = job === 'stop' || job === 'start' ? 500 : 1000;
  let code: number | undefined;
  let isSeenRunning = false;
  await context.wait(
    async () => {
      await begin();
      // The first answer comes at once, so that the operator sees what is happening.
      const now = await member.launcher.state(name, isSeenRunning);
      code = now.state === 'absent' ? 1 : now.code;
      isSeenRunning = now.state === 'running';
      return isSeenRunning ? jobText(context, job) : true;
    },
    { every, helps: (error) => error instanceof Unavailable || error instanceof TimedOut },
  );
  if (code === 0) return;
  const output = await member.launcher.output(name);
  throw new CheckFailed(
    `${job === 'way-back' ? 'the rollback' : job} failed on ${member.name} with code ${code ?? 1}`,
    {
      node: member.name,
      ...(output !== '' && { hint: output }),
    },
  );
}

/**
 * Returns a function that starts the job at most once. It asks the machine, because a dropped connection does not show
 * whether the job started.
 */
function jobStarter(
  context: NodeContext,
  name: string,
  argv: readonly string[],
  mayBegin: JobPrecondition,
  isRunning: boolean,
) {
  const { launcher } = context.member;
  let [tried, sent, begun] = [false, isRunning, false];
  return async (): Promise<void> => {
    if (begun) return;
    const isRetry = tried;
    tried = true;
    const { state } = await launcher.state(name);
    if (state !== 'running' && !(sent && state !== 'absent')) {
      // A finished job belongs to an earlier attempt and must not be mistaken for this one.
      if (state !== 'absent') await launcher.clear(name);
      if (isRetry) await context.engine.lock.check();
      await assertPrecondition(context, mayBegin);
      sent = true;
      await launcher.begin(name, argv);
    }
    begun = true;
  };
}

async function assertPrecondition(context: NodeContext, mayBegin: JobPrecondition): Promise<void> {
  const { member, state } = context;
  const answer = await mayBegin(context).catch((error: unknown) => {
    if (error instanceof CliError) return error.message;
    throw error;
  });
  if (answer !== true) throw new Paused(state, `not started, because ${answer}`, { node: member.name });
}

/** Stops a broker that did not start properly, outside any job. A custom command runs where its job would, without root. */
export async function stopFailedBroker({ member, engine }: Pick<NodeContext, 'member' | 'engine'>): Promise<void> {
  const { commands, byEngine } = engine.plan.options;
  const { node, service } = member;
  const limits = { deadline: 120_000 };
  if (byEngine) await node.host.container?.machine.run(service.stopArgv, limits);
  else if (commands === undefined) await runAsOwner(node.host, service.stopArgv, limits);
  else await (commands.where === 'local' ? localHost() : node.host).run(service.stopArgv, limits);
}
