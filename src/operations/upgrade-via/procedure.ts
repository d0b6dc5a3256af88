import { defaultQueueTypeOf, listVhosts, type Vhost } from '../../api/vhosts.ts';
import { setDefaultQueueType } from '../../checks/applications/refusal-advice.ts';
import { joinNames, messageOf } from '../../checks/finding.ts';
import type { Verdict } from '../../checks/preflight/verdict.ts';
import type { LockRecord } from '../../cluster/stored-runs/lock-record.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { defaultTimeouts } from '../../cluster/stored-runs/state-name.ts';
import { endMirroring, policyName } from '../../definitions/mirroring-policies.ts';
import { CheckFailed, Locked } from '../../errors.ts';
import { wasNamed } from '../../runs/engine/consent.ts';
import { type Engine, Paused, type PauseReason, runClusterState } from '../../runs/engine/engine.ts';
import type { Abort, ClosingWords, ClusterProcedure } from '../../runs/engine/procedure.ts';
import { waitUntil } from '../../runs/engine/wait-until.ts';
import { readClusterLock } from '../../runs/lock/read-lock.ts';
import { lockedBy } from '../../runs/lock/run-lock.ts';
import { remindOfRedeclarations } from '../../runs/migration/watch-clients.ts';
import type { RunResult } from '../../runs/records/event.ts';
import type { Plan } from '../../runs/records/plan.ts';
import { type PoliciesStep, stepTitle, type WayStep } from '../../runs/records/way.ts';
import { planPartAbort, resumePart, startPart } from '../../runs/runner/part-runs.ts';
import { saveInitialDefinitions } from '../../runs/steps/before-nodes.ts';
import { enableFlags } from '../../runs/steps/enable-flags.ts';
import { runToolOrThrow } from '../../runs/steps/node-tool.ts';
import { noteApplications, watchApplications } from '../../runs/steps/watch-applications.ts';
import { commandToType } from '../../text/advice.ts';
import { longerOutage, routingBlocker } from './mirrored-queues.ts';
import { hopOptions, migrationOptions, restartOptions, withVersion } from './part-options.ts';
import { planWay } from './plan.ts';
import { isStepDone, lowestVersion, remainingPolicies, wayProgress } from './progress.ts';
import { turnOnRelaxedCheck } from './relaxed-check.ts';
import { whatRemains } from './remains.ts';
import { readRunningVersions } from './route.ts';

/** Upgrades a cluster in several hops. Each hop, and the migration of each virtual host, is a run of its own. */
export const upgradeVia: ClusterProcedure = { plan: planWay, run: takeSteps, progress: wayProgress, planAbort };

async function takeSteps(engine: Engine): Promise<ClosingWords> {
  const { steps = [], overrides = [] } = engine.plan.way ?? {};
  let { options, accepted } = engine.plan;
  await noteApplications(engine);
  for (const [index, step] of steps.entries()) {
    const held = await openPart(engine, step);
    const number = index + 1;
    if (held?.partOf ? held.partOf.step > number : await isDone(engine, step, number)) continue;
    const title = `step ${number} of ${steps.length}, ${stepTitle(step)}`;
    engine.emit({ event: 'note', message: title });
    if (step.state === 'flags' || step.state === 'policies') await saveInitialDefinitions(engine);
    await runClusterState(engine, step.state, async (timeout) => {
      if (step.state === 'flags')
        return enableFlags(engine, timeout, { featureFlags: 'enable', khepri: step.flags.includes('khepri_db') });
      if (step.state === 'shovel-plugin') return enableShovelPlugin(engine, timeout);
      if (step.state === 'relaxed-check') return turnOnRelaxedCheck(engine, timeout);
      if (step.state === 'policies') return replacePolicies(engine, step);
      const own =
        step.state === 'hop'
          ? hopOptions(options, step, number === steps.length)
          : step.state === 'restart'
            ? restartOptions(options, step)
            : migrationOptions(options, step);
      const partOptions: RunOptions = { ...own, partOf: { run: engine.run, step: number } };
      const cluster = withVersion(engine.cluster);
      const compare = (plan: Plan) =>
        step.state === 'migrate' ? longerOutage(step, plan) : changedFile(engine.plan, plan);
      const start = () =>
        startPart(engine, { cluster, options: partOptions, state: step.state, timeout, accepted, compare });
      const resumed = held?.partOf?.step === number && (await resumePart(engine, held, cluster).catch(asPause(step)));
      const result = resumed && resumed.outcome !== 'aborted' ? resumed : await start().catch(asPause(step));
      engine.stopwatch.addWaited(result.waited ?? 0);
      pauseUnlessDone(result, step, title);
      // What `resume` allows or accepts applies to one run.
      options = { ...options, overrides };
      accepted = undefined;
    });
  }
  await watchApplications(engine);
  const migrated = steps.flatMap((step) => (step.state === 'migrate' ? [step.vhost] : []));
  await remindOfRedeclarations(engine, migrated, withVersion(engine.cluster));
  const hint = await whatRemains(engine.cluster.api, engine.plan);
  return { message: `all steps are done, and ${await versionsText(engine)}`, ...(hint && { hint }) };
}

/** The operator has confirmed the settings that the file of `--put` had then. */
function changedFile({ putStamp, options }: Plan, part: Plan): readonly Verdict[] {
  if (part.putStamp === undefined || part.putStamp === putStamp) return [];
  const problem = `${options.put} has changed since the plan was made`;
  const advice = `Abort this upgrade, and repeat its command: ${commandToType('rolling-upgrade', ['abort'])}`;
  return [{ check: 'settings', level: 'blocker', problem, advice, separator: '. ' }];
}

/** Returns the lock of this run's open part, if any. Throws Paused if another run has the cluster. */
async function openPart({ cluster, run }: Engine, step: WayStep): Promise<LockRecord | undefined> {
  const { held } = await readClusterLock(cluster);
  return held === undefined || held.partOf?.run === run ? held : asPause(step)(lockedBy(held));
}

/** The way still has its own lock if another run has the cluster, so it pauses as usual. */
const asPause =
  ({ state }: WayStep) =>
  (error: unknown): never => {
    if (!(error instanceof Locked)) throw error;
    throw new Paused(state, error.message, { cause: error, hint: error.hint });
  };

async function isDone(engine: Engine, step: WayStep, number: number): Promise<boolean> {
  const { run, cluster, clock, signal, plan, emit } = engine;
  if (plan.finishedSteps?.includes(number)) return true;
  let done = false;
  const ask = async () => {
    const lowest = await lowestVersion(cluster);
    if (lowest === undefined) return `a node does not report its version. For the cause: ${commandToType('health')}`;
    done = await isStepDone(cluster, step, lowest, { run, step: number }, plan.options.keepClassic);
    return true;
  };
  const report = (reason: string) => emit({ event: 'waiting', state: step.state, reason });
  await waitUntil(ask, { clock, signal, report, timeout: plan.options.timeouts.gate ?? defaultTimeouts.gate });
  return done;
}

function pauseUnlessDone(
  { outcome, reason, node, message, hint, accept }: RunResult,
  { state }: WayStep,
  title: string,
): void {
  if (outcome === 'done' || outcome === 'nothing-to-do') return;
  throw new Paused((reason as PauseReason | undefined) ?? state, `${title}: ${message}`, { node, hint, accept });
}

async function enableShovelPlugin({ members, stopwatch, signal }: Engine, timeout: number): Promise<void> {
  for (const member of members) {
    signal.throwIfAborted();
    await stopwatch.waiting(() => runToolOrThrow(member, 'rabbitmq-plugins', ['enable', 'rabbitmq_shovel'], timeout));
  }
}

async function replacePolicies({ cluster, emit, plan }: Engine, step: PoliciesStep): Promise<void> {
  const policies = await remainingPolicies(cluster, step, plan.options.keepClassic);
  await demandPromisedTypes(cluster, plan);
  for (const policy of policies) {
    const [blocker] = routingBlocker(policy);
    if (blocker !== undefined) throw new CheckFailed(messageOf(blocker));
    if (policy.convertible.length === 0) continue;
    throw new CheckFailed(`the ${policyName(policy)} still mirrors queues: ${joinNames(policy.convertible)}`, {
      hint: `Convert them, then resume: ${commandToType('migrate-queues plan', [], { vhost: policy.vhost, policy: policy.policy.name })}`,
    });
  }
  for (const policy of policies) {
    await endMirroring(cluster.api, policy, step.from);
    emit({
      event: 'note',
      message: `the ${policyName(policy)} was ${policy.replacements.length === 0 ? 'deleted' : 'replaced'}`,
    });
  }
}

/** A conversion finds nothing to do while expiring queues have no consumers, and then sets no default. */
async function demandPromisedTypes({ api }: Engine['cluster'], plan: Plan): Promise<void> {
  const { way, options } = plan;
  const promised = way?.steps.flatMap((step) => (step.state === 'migrate' && step.setsQuorum ? step.vhost : [])) ?? [];
  if (promised.length === 0 || options.overrides.includes('refused-clients')) return;
  const finding = (name = '') => `the default queue type of ${joinNames([name])} has not become quorum`;
  const isBroken = (vhost: Vhost) => promised.includes(vhost.name ?? '') && defaultQueueTypeOf(vhost) !== 'quorum';
  const broken = (await listVhosts(api)).filter(isBroken).map(({ name = '' }) => name);
  const [name] = broken;
  if (name === undefined || broken.every((one) => wasNamed(plan.accepted, finding(one)))) return;
  throw new CheckFailed(`the default queue type of ${joinNames(broken)} has not become quorum, as the plan promised`, {
    hint: `The migration sets that type only after it has converted a queue, and it skips queues with x-expires that have no consumers. If ${name} has such queues, start their consumers, then resume.\nIf it has no durable classic queue at all, set the type yourself, then resume: ${setDefaultQueueType(name, 'quorum')}`,
    accept: {
      override: 'refused-clients',
      findings: broken.map(finding),
      lead: 'To go on, although queues that are declared afterwards get no replicas',
    },
  });
}

async function planAbort(engine: Engine): Promise<Abort> {
  const { held } = await readClusterLock(engine.cluster);
  if (held?.beside?.partOf?.run === engine.run) throw lockedBy(held);
  const isOwn = held?.partOf?.run === engine.run;
  const part = held && isOwn ? await planPartAbort(engine, held, withVersion(engine.cluster)) : undefined;
  return {
    lines: [...(part?.lines ?? []), 'Steps that are done stay done, and the others are dropped.'],
    go: async () => {
      await part?.go();
      return {
        message: await versionsText(engine),
        hint: 'To go on later, repeat the command that began this upgrade.',
      };
    },
  };
}

async function versionsText({ members }: Engine): Promise<string> {
  const { versions, isComplete } = await readRunningVersions(members);
  if (versions.length === 0) return 'no node reports its version';
  return `the nodes ${isComplete ? '' : 'that answer '}run ${versions.join(' and ')}`;
}
