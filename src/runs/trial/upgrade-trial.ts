import { existsSync } from 'node:fs';
import { exportDefinitions } from '../../api/definitions.ts';
import { parseJson, printJson } from '../../api/json.ts';
import { asRecord } from '../../api/shapes.ts';
import type { Wording } from '../../checks/finding.ts';
import type { RunFinding, Verdict } from '../../checks/preflight/verdict.ts';
import { readSettingsFile } from '../../checks/survey/settings-file.ts';
import { unknownSeriesOverride, untestedText } from '../../checks/upgrade/path.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { defaultTimeouts } from '../../cluster/stored-runs/state-name.ts';
import { CliError } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import { rabbitVersion } from '../../machines/packages/package-manager.ts';
import { anyPackageSystem, detectPackageManager, packageSystems } from '../../machines/packages/package-systems.ts';
import { runAsRoot } from '../../ssh/sudo.ts';
import { lines } from '../../text/advice.ts';
import { seriesOf } from '../../versions/capabilities.ts';
import { isUntestedHop } from '../../versions/upgrade-path.ts';
import { verifyDefinitionsText } from '../backup-files/verify.ts';
import { consentTo, liftAccepted } from '../engine/consent.ts';
import { type Engine, Paused, runClusterState } from '../engine/engine.ts';
import { blockersIn } from '../progress/plan-text.ts';
import { verdictEvent } from '../records/event.ts';
import type { NodePlan } from '../records/plan.ts';
import { withoutLock } from '../steps/before-nodes.ts';
import { definitionSteps } from './agent.ts';
import { strictHider } from './config-files.ts';
import { failedTrial, findingsOn, notTried, toTrialVerdicts } from './judge.ts';
import { explainInterruption, runTrial, type TrialRequest } from './run-trial.ts';
import { requirementsScript } from './sandbox-scripts.ts';

type TrialScope = Pick<Engine, 'cluster' | 'members' | 'plan' | 'signal'>;

/** The state `trial` of a run. Throws Paused if it finds a blocker. */
export async function passTrial(engine: Engine): Promise<void> {
  // The export follows the trial, so its file shows that this run has passed.
  if (engine.plan.options.trial !== true || existsSync(engine.file('definitions.json'))) return;
  await runClusterState(engine, 'trial', async () => {
    const note = (node: string, message: string) => engine.emit({ event: 'note', node, message });
    const found = await engine.stopwatch.waiting(() => trialVerdicts(engine, note));
    const verdicts = found.map((verdict) => liftAccepted(engine.plan.accepted, verdict));
    for (const verdict of verdicts) engine.emit(verdictEvent(verdict));
    const blockers = blockersIn(verdicts).length;
    if (blockers === 0) return;
    const consent = consentTo(verdicts);
    throw new Paused('trial', `the trial of the new version found ${counted(blockers, 'blocker')}`, {
      hint: 'The trial changed no node. Correct the faults above and resume, which repeats the trial.',
      accept: consent && { ...consent, lead: 'To continue despite them' },
    });
  });
}

/** Tries the target version on all nodes that are not done, in parallel. Throws if it is interrupted, and the errors of `readSettingsFile`. */
export async function trialVerdicts(
  scope: TrialScope,
  note?: (node: string, line: string) => void,
): Promise<readonly Verdict[]> {
  const { plan, members, signal } = scope;
  const seconds = plan.options.timeouts.trial ?? defaultTimeouts.trial;
  const { steps, findings } = await readSteps(scope).catch(explainInterruption);
  const content = plan.options.put && readSettingsFile(plan.options.put, plan.putStamp).content;
  const ofNodes = await Promise.all(
    members.map(async (member) => {
      const node = plan.nodes.find(({ name }) => name === member.name);
      if (node === undefined || node.standing === 'done') return [];
      const put = node.settings && { path: node.settings.path, content: content ?? '' };
      const hide = put === undefined ? (text: string) => text : strictHider([put]);
      const found = await tryMember(member, node, {
        put,
        steps,
        seconds,
        signal,
        note: (line) => note?.(member.name, line),
      });
      return findingsOn(member.name, [...found, ...untriedHop(node, found, plan.options)], hide);
    }),
  ).catch(explainInterruption);
  return toTrialVerdicts([...findings, ...ofNodes.flat()], plan.options);
}

/** For a hop that was never tested, a trial that says nothing is not enough. */
function untriedHop({ from, candidate }: NodePlan, found: readonly RunFinding[], options: RunOptions): RunFinding[] {
  const to = rabbitVersion(candidate ?? options.target ?? from);
  if (!isUntestedHop(from, to) || found.some(({ level }) => level === 'ok')) return [];
  const problem = `${untestedText(from, to)}, and no trial boot has passed on this node`;
  return [{ level: 'blocker', problem, override: unknownSeriesOverride(options) }];
}

/** Warns of each node whose machine cannot isolate a trial. Skips the nodes that `preflight` reports as out of reach. */
export async function missingTrialWarnings(
  { plan, members, signal }: Omit<TrialScope, 'cluster'>,
  preflight: readonly Verdict[],
): Promise<readonly Verdict[]> {
  if (plan.options.trial !== true) return [];
  const unreached = preflight.filter(({ check, level }) => check === 'reach' && level === 'blocker');
  const due = members
    .filter(({ name }) => plan.nodes.some((node) => node.name === name && node.standing !== 'done'))
    .filter(({ name }) => !unreached.some(({ node }) => node === name));
  const ofNodes = await Promise.all(
    due.map(async (member): Promise<readonly Verdict[]> => {
      const obstacle = await trialObstacle(member, signal);
      return obstacle === undefined ? [] : [{ check: 'trial', level: 'warning', node: member.name, ...obstacle }];
    }),
  );
  return ofNodes.flat();
}

async function trialObstacle({ node }: Member, signal: AbortSignal): Promise<Wording | undefined> {
  try {
    const { code, stderr } = await runAsRoot(node.host, ['sh', '-c', requirementsScript], { deadline: 60_000, signal });
    if (code === 0) return undefined;
    if (node.host.container) return noTrialInContainer;
    const reason = stderr.trim().split('\n').at(-1) || `the check of the machine ended with exit code ${code}`;
    return noTrial(reason);
  } catch (error) {
    if (!(error instanceof CliError) || signal.aborted) throw error;
    return node.host.container
      ? noTrialInContainer
      : {
          problem: `rabbitctl cannot tell whether this machine can try the new version in a sandbox (a trial boot): ${error.message}`,
          advice: lines('Without a trial boot, the new version first boots after the node has stopped.', error.hint),
        };
  }
}

const noTrial = (reason: string): Wording => ({
  problem: `there will be no trial boot: ${reason}`,
  advice: 'The new version first boots after the node has stopped. Test its configuration elsewhere.',
});

const noTrialInContainer = noTrial('it cannot be isolated inside the container');

async function readSteps({ cluster, plan, signal }: TrialScope) {
  const deadline = (plan.options.timeouts.export ?? defaultTimeouts.export) * 1000;
  try {
    const chunks = await Array.fromAsync(exportDefinitions(cluster.api, undefined, { deadline, signal }));
    const text = Buffer.concat(chunks).toString();
    verifyDefinitionsText(text, `the export of ${cluster.name}`);
    const definitions = asRecord(parseJson(withoutLock(text), true));
    const tried = plan.options.migrateQueues ? withoutMirroringPolicies(definitions) : definitions;
    return { steps: definitionSteps(tried), findings: [] };
  } catch (error) {
    if (!(error instanceof CliError) || signal.aborted) throw error;
    return { steps: [], findings: failedTrial('the definitions', error) };
  }
}

/** `--migrate-queues` replaces these policies before RabbitMQ 4 could refuse them. Operator policies are parameters. */
function withoutMirroringPolicies(definitions: Readonly<Record<string, unknown>>) {
  const without = (objects: unknown) =>
    Array.isArray(objects) ? objects.filter((object) => !printJson(object).includes('"ha-mode"')) : objects;
  return { ...definitions, policies: without(definitions.policies), parameters: without(definitions.parameters) };
}

async function tryMember(
  { node, packages }: Member,
  { candidate, from, erlang = [] }: NodePlan,
  request: TrialRequest,
): Promise<readonly RunFinding[]> {
  if (candidate === undefined) return notTried('no package of the target version was found for this node').findings;
  const isCustom = packages.name === 'command';
  try {
    // Custom commands may act anywhere, so the trial never runs them. It takes the files from the package manager.
    const system = packageSystems[await detectPackageManager(node.host)];
    const version = isCustom ? await system.open(node.host).candidate(candidate) : candidate;
    const unpackArgv = system.unpackArgv(version, erlang);
    const to = rabbitVersion(version);
    const target = { version: to, isPatch: seriesOf(to) === seriesOf(from), unpackArgv };
    return (await runTrial(node, { ...request, target })).findings;
  } catch (error) {
    if (!(error instanceof CliError) || request.signal.aborted) throw error;
    if (isCustom && node.host.container) return notTried('it cannot use another container image').findings;
    if (!isCustom) return failedTrial('the boot', error);
    return notTried(
      `with --packages command, a trial needs root and the files from ${anyPackageSystem}: ${error.message}`,
    ).findings;
  }
}
