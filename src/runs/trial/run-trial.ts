import { getOverview } from '../../api/overview.ts';
import { messageOf } from '../../checks/finding.ts';
import { findBootRefusals } from '../../checks/preflight/boot-refusals.ts';
import { notChecked, type RunFinding } from '../../checks/preflight/verdict.ts';
import { joinFiles, nextBootFiles, readSettingsOnNode } from '../../checks/survey/next-boot.ts';
import type { Node } from '../../cluster/cluster.ts';
import { defaultTimeouts } from '../../cluster/stored-runs/state-name.ts';
import { CheckFailed, CliError, DataError, Interrupted, Unavailable } from '../../errors.ts';
import { type Result, value } from '../../format/result.ts';
import type { configCheck } from '../../output/answers/reports.ts';
import { asReport, reportResult } from '../../output/report.ts';
import { runAsRoot } from '../../ssh/sudo.ts';
import { settingsOf } from '../../versions/config-settings.ts';
import { agent, type DefinitionStep, parseReport, printSteps } from './agent.ts';
import { type BrokerSetup, packagedServer, parseSections, printSections, readBrokerSetup } from './broker-setup.ts';
import { noteIfBusy } from './busy-machine.ts';
import type { ConfigFile } from './config-files.ts';
import { judgeTrial, notTried, type TrialRecord, type TrialResult } from './judge.ts';
import { launchFiles, sandboxScript } from './sandbox-scripts.ts';

export interface TrialRequest {
  /** The version to try, and the program that unpacks it. Default: the installed version. */
  readonly target?: { readonly version: string; readonly isPatch: boolean; readonly unpackArgv: readonly string[] };
  readonly steps: readonly DefinitionStep[];
  /** A file of settings to write in the trial's copy of the machine. */
  readonly put?: ConfigFile | undefined;
  readonly isOfRun?: boolean;
  /** The time limit. */
  readonly seconds: number;
  readonly signal: AbortSignal;
  /** Receives the reason if the trial is slow. */
  readonly note?: (line: string) => void;
}

const [leastKb, mostKb] = [512 * 1024, 4096 * 1024];

/** Boots a broker with the node's configuration in a sandbox on the node's machine. Throws the errors of `runAsRoot`. */
export async function runTrial(
  { host, name }: Pick<Node, 'host' | 'name'>,
  request: TrialRequest,
): Promise<TrialResult> {
  const { target, steps, seconds, signal } = request;
  let setup: BrokerSetup;
  try {
    setup = await readBrokerSetup(host, name, signal);
  } catch (error) {
    if (error instanceof CheckFailed) return notTried(error.message);
    throw error;
  }
  if (target !== undefined && setup.server !== packagedServer) {
    return notTried(`the node runs ${setup.server}, which the package does not replace`);
  }
  // The trials of all brokers on a machine may run at the same time.
  const limitKb = Math.min(Math.floor(setup.availableKb / 2 / (setup.neighbours + 1)), mostKb);
  if (!(limitKb >= leastKb)) return notTried('the machine has less than 1 GiB of memory available for each broker');
  const values = [String(Math.ceil(seconds)), String(limitKb), setup.pid, ...(target?.unpackArgv ?? [])];
  const trial = runAsRoot(host, ['sh', '-c', sandboxScript, 'rabbitctl', ...values], {
    input: printSections({ ...launchFiles(name, setup, request.put), agent, steps: printSteps(steps) }),
    deadline: (seconds + 60) * 1000,
    signal,
  });
  const output = await (request.note ? noteIfBusy(host, trial, request.note) : trial);
  const sections = parseSections(output.stdout);
  const [console, limit] = [sections.get('console'), sections.get('limit')];
  // Older start scripts drop the exit code of the VM, but their shell names the signal.
  const isKilled = limit === 'killed' || /Killed$|: +\d+ Killed /m.test(console ?? '');
  const cutOff = cutOffOf(isKilled && limit !== 'memory' ? 'killed' : limit, seconds, limitKb);
  if (console === undefined) {
    if (cutOff) return notTried(`the broker did not start, because the trial ${cutOff.text}`);
    // The scripts print their own reason last, below the output of the program that failed.
    const lines = (sections.get('setup') ?? output.stderr).trim().split('\n').slice(-8);
    return notTried([lines.pop() || `the trial ended with exit code ${output.code}`, ...lines].join('\n'));
  }
  return judgeTrial({
    console,
    steps,
    version: target?.version,
    environment: setup.environment,
    seconds: output.seconds,
    events: parseReport(sections.get('report') ?? ''),
    isPatch: target?.isPatch === true,
    // The scratch place covers /dev/shm.
    hiddenMounts: [...(sections.get('hidden')?.trim().split('\n') ?? []), '/dev/shm'],
    cutOff,
    isOfRun: request.isOfRun,
  });
}

/** A `catch` handler that names the trial instead of the remote program that a signal ended. */
export function explainInterruption(error: unknown): never {
  if (!(error instanceof Interrupted)) throw error;
  throw new Interrupted('interrupted in the trial, which changed no node', { cause: error });
}

function cutOffOf(limit: string | undefined, seconds: number, limitKb: number): TrialRecord['cutOff'] {
  if (!limit) return undefined;
  if (limit === 'time') return { isTime: true, text: `reached its time limit of ${seconds} s` };
  if (limit === 'memory') return { isTime: false, text: `reached its memory limit of ${limitKb >> 10} MiB` };
  return { isTime: false, text: 'was killed, probably for lack of memory' };
}

interface CheckConfigInput {
  readonly node: Node;
  readonly flags: { readonly timeout?: number | undefined };
  readonly signal: AbortSignal;
  readonly outputFormat: 'text' | 'json' | 'erlang';
  note(line: string): void;
}

/**
 * Tries the installed version with the configuration on disk. Throws DataError if it does not boot, and Unavailable
 * if the trial is inconclusive: a script must not take that for permission to restart.
 */
export async function checkConfig({ node, flags, signal, outputFormat, note }: CheckConfigInput): Promise<Result> {
  const seconds = Math.min(flags.timeout ?? defaultTimeouts.trial, longestSeconds);
  const { boots, findings: ofTrial } = await runTrial(node, {
    steps: [],
    seconds,
    signal,
    note: (line) => note(`${node.name}: ${line}`),
  }).catch(explainInterruption);
  const ofCluster = boots === true && !ofTrial.some(isBlocker) ? await refusalsOfCluster(node) : [];
  const isRefused = ofCluster.some(isBlocker);
  const findings = isRefused
    ? [...ofCluster, ...ofTrial.filter(({ level }) => level !== 'ok')]
    : [...ofTrial, ...ofCluster];
  const messages = findings.map(messageOf);
  // A broker may boot and then stop.
  const fails = findings.some(isBlocker);
  if (boots === true && !fails) {
    const [message = '', ...warnings] = messages;
    if (outputFormat === 'text') return value(messages.join('\n'));
    return reportResult<typeof configCheck>(asReport({ node: node.name, boots, message, warnings }));
  }
  const [problem, ...details] = messages.join('\n').split('\n');
  const facts = { node: node.name, ...(details.length > 0 && { hint: details.join('\n') }) };
  throw new (fails ? DataError : Unavailable)(`${node.name}: ${problem}`, facts);
}

const isBlocker = ({ level }: RunFinding): boolean => level === 'blocker';

/** The isolated copy does not see the cluster's data. */
async function refusalsOfCluster(node: Node): Promise<readonly RunFinding[]> {
  try {
    const named = { name: node.name, node };
    const { rabbitmq_version: version = '' } = await getOverview(node.api);
    const settings = settingsOf(joinFiles(nextBootFiles(await readSettingsOnNode(named))));
    return await findBootRefusals(node.api, [{ ...named, settings }], version);
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    return [notChecked(`whether the cluster uses a deprecated feature that these settings deny: ${error.message}`)];
  }
}

/** Even with `--timeout infinity`, a trial ends. */
const longestSeconds = 86_400;
