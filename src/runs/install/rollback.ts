import { CliError } from '../../errors.ts';
import { type Engine, Paused } from '../engine/engine.ts';
import { jobName, runJob } from '../engine/job.ts';
import type { NodeContext } from '../engine/node-turn.ts';
import type { NodeAfterAbort, NodeStatusInput, Rollback } from '../engine/procedure.ts';
import { joiningNodeContext, joinRollback, joinStatus } from '../membership/rollback.ts';
import type { NodeStatus } from '../progress/status-text.ts';
import type { NodePlan } from '../records/plan.ts';
import { admitsRemoteGuest } from './configuration.ts';
import { readFiles } from './files.ts';
import { keepFirstNode } from './first-node.ts';
import { disableScript, readMachine, releaseScript, runScript, type Stage } from './machine.ts';
import { type InstallFacts, ownerOf, readInstallFacts } from './steps.ts';

/** Deletes nothing: purging the package would also delete the certificates that the operator put on the machine. */
export async function installRollback(engine: Engine, node: NodePlan): Promise<Rollback> {
  const context = joiningNodeContext(engine, node);
  const { member } = context;
  for (const job of ['install', 'start'] as const) {
    if ((await member.launcher.state(jobName(engine, job, node.name))).state !== 'running') continue;
    throw new Paused(job, `${job} is still in progress on ${node.name}: abort again when it has ended`, {
      node: node.name,
    });
  }
  const { words, go } = await chooseRollback(context, await readInstallFacts(context));
  return {
    words,
    go: async () => {
      await engine.lock.check();
      await go();
      await runScript(member, 'cannot be released', releaseScript, ownerOf(context));
    },
  };
}

async function chooseRollback(context: NodeContext, { isMember, stage }: InstallFacts): Promise<Rollback> {
  const { engine, member, plan } = context;
  if (isMember) return joinRollback(engine, plan);
  if (stage === undefined) return { words: undefined, go: async () => {} };
  const disable = async () =>
    void (await runScript(member, 'cannot disable the service', disableScript, ownerOf(context)));
  if (stage === 'claimed') {
    return {
      words: `${member.name} keeps its host names and packages; if this run began to install its service, that will be disabled`,
      go: disable,
    };
  }
  if (stage !== 'started' || (await member.service.probe()).service !== 'active') {
    return {
      words: `${member.name} will stay stopped, with its service disabled; its packages, files, cookie and host names stay`,
      go: disable,
    };
  }
  if (engine.cluster.awaitsInstall) {
    return {
      words: `${member.name} will keep running alone, and the administrator user will be created on it`,
      go: () => keepFirstNode(context),
    };
  }
  if (admitsRemoteGuest(await readFiles(member, 'rabbitmq'))) {
    return {
      words: `${member.name} is not a member; it will be stopped and disabled, because anyone could log in to it as guest`,
      go: () => runJob(context, 'stop', member.service.stopArgv).then(disable),
    };
  }
  const { go } = await joinRollback(engine, plan);
  return {
    words: `${member.name} is not a member; it will run standalone, with the cluster's cookie and settings`,
    go,
  };
}

/** Returns a node's state after an abort. */
export async function installEnd(engine: Engine, node: NodePlan): Promise<NodeAfterAbort> {
  const context = joiningNodeContext(engine, node);
  const [{ isMember }, { service }] = await Promise.all([readInstallFacts(context), context.member.service.probe()]);
  const standing = isMember ? 'done' : service === 'unknown' ? 'to-do' : 'half-way';
  return { standing, inService: service === 'active' };
}

/** Returns a node's progress, according to its machine until it is a member. */
export async function installStatus(input: NodeStatusInput): Promise<NodeStatus> {
  const { member, seenBy, run } = input;
  const { name } = member;
  if (seenBy?.some((view) => view.name === name)) return joinStatus(input);
  try {
    const { claim } = await readMachine(member);
    if (claim?.run !== run) return { name, standing: input.done ? 'done' : 'to-do' };
    return { name, standing: 'half-way', problem: stageTexts[claim.stage] };
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return { name, standing: 'half-way', problem: error.message };
  }
}

const stageTexts: Readonly<Record<Stage, string>> = {
  claimed: 'not installed yet',
  installed: 'installed, not configured yet',
  configured: 'configured, not started yet',
  started: 'it has been started, but is not a member yet',
};
