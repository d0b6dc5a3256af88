import { joinNames } from '../../checks/finding.ts';
import { type Acceptance, CheckFailed, Locked, TimedOut, Unavailable } from '../../errors.ts';
import { erlangIn } from '../../machines/packages/erlang-packages.ts';
import { rabbitVersion } from '../../machines/packages/package-manager.ts';
import { isAccepted } from '../../runs/engine/consent.ts';
import { Paused } from '../../runs/engine/engine.ts';
import { jobName, runJob } from '../../runs/engine/job.ts';
import { hasReachedPhase } from '../../runs/engine/node-facts.ts';
import type { NodeContext, Step } from '../../runs/engine/node-turn.ts';
import { isRetryableAfterStart } from '../../runs/engine/wait-until.ts';
import { changesText, packageChanges } from '../../runs/progress/words.ts';
import { ifUnreachable } from '../../runs/reach/unreachable.ts';
import type { Plan } from '../../runs/records/plan.ts';
import { checkBrokerDown } from '../../runs/rolling/stop-and-start.ts';
import { script } from '../../ssh/script.ts';
import { commandOnMachine } from '../../text/advice.ts';
import { isErlangSupported, unmetErlangMinimum } from '../../versions/version-requirements.ts';
import { type RestartFacts, stoppedUnit } from './restart-facts.ts';
import { readRecord, recordArgv, runOnRecord } from './restart-record.ts';

/** Runs the operator's hook as a job while nothing can start the broker, and then checks the packages. */
export const hookStopped: Step<RestartFacts> = {
  state: 'hook-stopped',
  isDone: (facts) => hasReachedPhase(facts, 'starting'),
  perform: async (context: NodeContext<Plan>) => {
    const { engine, member } = context;
    if ((await readRecord(engine, member)).left.includes('hook-stopped')) {
      const { cluster, options } = engine.plan;
      const hook = [`NODE=${member.name}`, `CLUSTER=${cluster}`, ...(options.hookStopped?.argv ?? [])];
      const argv = recordArgv(engine.run, member.name, [hookScript, await stoppedUnit(context), ...hook]);
      await runJob(context, 'hook', argv, checkBrokerDown);
      const output = await member.launcher.output(jobName(engine, 'hook', member.name));
      // dpkg redraws its progress on one line.
      const lines = output.split('\n').map((line) => line.trimEnd().split('\r').at(-1) ?? '');
      for (const line of lines.filter(Boolean).slice(-10)) context.note(line);
    }
    const changed = await checkPackages(context);
    if (changed !== undefined)
      context.warn(`packages have changed although the run held them at their versions: ${changed}`);
  },
};

/**
 * A hook can override a hold. Returns its harmless changes to RabbitMQ and Erlang, if any. Throws CheckFailed if the
 * broker must not start with the present packages.
 */
export async function checkPackages({ engine, member, plan }: NodeContext): Promise<string | undefined> {
  const refuse = (problem: string, accept?: Acceptance): never => {
    // The holds are for the previous versions, so they can stay.
    const commands = member.packages.wayBack(plan.packages);
    const reinstall = commands.find((argv) => argv.includes('install')) ?? commands[0] ?? [];
    throw new CheckFailed(`${member.name} must not start, because ${problem}`, {
      node: member.name,
      hint: `Reinstall the previous packages as root ${commandOnMachine(member.name, reinstall)}`,
      accept,
    });
  };
  const now = await member.packages.installed();
  const changes = packageChanges(plan.packages, now.packages);
  if (changes.length === 0) return undefined;
  const missing = changes.flatMap(({ name, to }) => (to === undefined ? name : []));
  if (missing.length > 0) refuse(`the hook has removed or half installed ${joinNames(missing)}`);
  const rabbitmq = rabbitVersion(plan.installed);
  if (now.rabbitmq !== rabbitmq) refuse(`the hook has replaced RabbitMQ ${rabbitmq} with ${now.rabbitmq}`);
  const erlang = erlangIn(now.packages);
  if (erlang !== undefined && erlang !== erlangIn(plan.packages)) {
    const problem = `the hook has installed Erlang ${erlang}, which RabbitMQ ${rabbitmq} does not support`;
    if (unmetErlangMinimum(rabbitmq, erlang) !== undefined) refuse(problem);
    const accept = {
      override: 'unsupported-erlang',
      findings: [`${member.name}: ${problem}`],
      lead: 'To start it anyway',
    };
    if (isErlangSupported(rabbitmq, erlang) === false && !isAccepted(engine, accept)) refuse(problem, accept);
  }
  return changesText(changes);
}

/** Reboots the machine. Only a new boot id proves that: a lost connection does not. */
export const reboot: Step<RestartFacts> = {
  state: 'reboot',
  isDone: ({ left }) => !left.includes('reboot'),
  perform: async (context) => {
    const { engine, member } = context;
    let isAsked = false;
    const hasRebooted = async () => {
      const { left, bootId, awaitsReboot } = await readRecord(engine, member);
      if (!left.includes('reboot')) return true;
      // A connection that was lost does not show whether the request arrived.
      if (!isAsked || !awaitsReboot) await requestReboot(context, bootId);
      isAsked = true;
      return 'its machine has not rebooted yet';
    };
    // A machine that boots or shuts down also refuses logins.
    await context.wait(hasRebooted, { helps: (error) => isRetryableAfterStart(error) && !(error instanceof Locked) });
  },
};

async function requestReboot(context: NodeContext, bootId: string): Promise<void> {
  const { engine, member } = context;
  const node = member.name;
  await stoppedUnit(context);
  const { others = [] } = await member.service.probe();
  if (others.length > 0) {
    throw new Paused('reboot', `a reboot would also stop ${joinNames(others)} on the machine of ${node}`, { node });
  }
  await engine.lock.check().catch(ifUnreachable(undefined));
  await runOnRecord(engine.run, member, 'refuses to reboot', [rebootScript, bootId]).catch((error: unknown) => {
    // The shutdown may end the script or the connection. The next poll shows what happened.
    if (error instanceof Unavailable || error instanceof TimedOut) return;
    if (!(error instanceof CheckFailed)) throw error;
    return throwIfRefused(context, error);
  });
}

/** A refused request leaves no note in the record. */
async function throwIfRefused({ engine, member }: NodeContext, { message, hint = '' }: CheckFailed): Promise<void> {
  const { left, awaitsReboot } = await readRecord(engine, member);
  if (left.includes('reboot') && !awaitsReboot) throw new Paused('reboot', message, { node: member.name, hint });
}

export const hookScript = script('operations/rolling-restart/scripts/hook-stopped.sh');
export const rebootScript = script('operations/rolling-restart/scripts/reboot.sh');
