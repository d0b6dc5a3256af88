import { errorWithHint } from '../../checks/finding.ts';
import { clusterAlarms } from '../../checks/nodes/resources.ts';
import { defaultTimeouts } from '../../cluster/stored-runs/state-name.ts';
import { CheckFailed, CliError, Locked, TimedOut } from '../../errors.ts';
import { Paused } from '../../runs/engine/engine.ts';
import { runJob, stopFailedBroker } from '../../runs/engine/job.ts';
import {
  checkPeersHealthy,
  type NodeContext,
  nodeContext,
  performStep,
  type Step,
} from '../../runs/engine/node-turn.ts';
import { ifUnreachable } from '../../runs/reach/unreachable.ts';
import { awaitCatchup, awaitRejoin } from '../../runs/rolling/health-gates.ts';
import { hookAfter } from '../../runs/rolling/procedure.ts';
import { awaitBoot, CameBackEmpty, proveDown, StartFailed, start } from '../../runs/rolling/stop-and-start.ts';
import { parseSections } from '../../runs/trial/broker-setup.ts';
import { strictHider } from '../../runs/trial/config-files.ts';
import { script } from '../../ssh/script.ts';
import { type RestartFacts, stoppedUnit } from './restart-facts.ts';
import { readRecord, runOnRecord } from './restart-record.ts';

/** Saves the node's previous file and writes the new one, while the broker is down. */
export const putSettings: Step<RestartFacts> = {
  state: 'put-settings',
  isDone: ({ left }) => !left.includes('put-settings'),
  perform: async (context) => {
    const { engine, member, plan, timeout } = context;
    const argv = [putScript, await stoppedUnit(context)] as const;
    await runOnRecord(engine.run, member, `cannot write ${plan.settings?.path}`, argv, { deadline: timeout * 1000 });
  },
};

/** A wrong limit boots well, but its alarm blocks the publishers of all nodes. `gate` has seen no alarm. */
export const watchAlarms: Step = {
  state: 'watch-alarms',
  isDone: () => false,
  perform: (context) => context.wait(() => checkNoAlarm(context)),
};

/** Asks the node itself. Returns true, or its alarm. Throws the errors of `clusterAlarms`. */
export async function checkNoAlarm({ member }: NodeContext): Promise<true | string> {
  const alarm = (await clusterAlarms(member)).find(({ node }) => node === member.name);
  return alarm === undefined || `it has a ${alarm.resource.replace('_', ' ')} alarm`;
}

/** The node has failed with the new settings. */
export class SettingsFailed extends Paused {
  /** It serves again with its previous settings. */
  readonly isBack: boolean;

  constructor(message: string, node: string, hint: string, isBack: boolean) {
    super('put-back', message, { node, hint });
    this.isBack = isBack;
  }
}

/** Wraps a step that follows the new file. If the node fails in it, it returns to service, and SettingsFailed is thrown. */
export const orPutBack = (step: Step): Step => ({
  ...step,
  perform: (context) =>
    step.perform(context).catch(async (error: unknown) => {
      const isOfNode = error instanceof CheckFailed || error instanceof TimedOut || error instanceof CameBackEmpty;
      throw isOfNode && !context.engine.signal.aborted ? await returnToService(context, error) : error;
    }),
});

/** Wraps a step that waits for the whole cluster. Only a lasting alarm of the node itself brings its previous file back. */
export const orPutBackAtAlarm = (step: Step): Step => ({
  ...step,
  perform: async (context) => {
    const { engine, state } = context;
    const limitMs = (engine.plan.options.timeouts['watch-alarms'] ?? defaultTimeouts['watch-alarms']) * 1000;
    let since: number | undefined;
    let lasting: Paused | undefined;
    const wait: NodeContext['wait'] = (ask, options) =>
      context.wait(async (progressed) => {
        const alarm = await checkNoAlarm(context).catch(ifUnreachable(true as const));
        since = alarm === true ? undefined : (since ?? engine.clock.now());
        if (alarm === true || engine.clock.now() - (since ?? 0) < limitMs) return ask(progressed);
        lasting = new Paused(state, alarm);
        throw lasting;
      }, options);
    await step.perform({ ...context, wait }).catch(async (error: unknown) => {
      throw lasting === undefined || engine.signal.aborted ? error : await returnToService(context, lasting);
    });
  },
});

async function returnToService(context: NodeContext, failure: CliError): Promise<CliError> {
  const { engine, member, plan } = context;
  // A run that was taken over checks finished nodes again. They keep their file.
  if (!(await readRecord(engine, member)).isSaved) return failure;
  const hide = await settingsHider(context);
  const message = `${member.name} fails with the new ${plan.settings?.path}: ${hide(failure.message)}`;
  // The hint of the failure is left out, because it is about a node that stays down.
  const log = failure instanceof StartFailed ? failure.excerpt.split('\n') : [];
  const errors = log.filter((line) => !/\[(debug|info|notice)\]/.test(line));
  const result = (lines: string, isBack: boolean) =>
    new SettingsFailed(message, member.name, [...errors.map(hide), lines].filter(Boolean).join('\n'), isBack);
  try {
    for (const step of [putBack, start, awaitBoot, awaitRejoin, awaitCatchup, hookAfter]) {
      await performStep(step, nodeContext(engine, member, plan, step.state));
    }
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Locked || engine.signal.aborted) throw error;
    return result(`The rollback to the previous settings failed too: ${hide(errorWithHint(error))}`, false);
  }
  return result(
    'If the fault is on that machine, repair it and resume, which tries the same file again. To change the file, abort first.',
    true,
  );
}

/** Stops the broker, whether it runs or systemd retries it, and restores the previous file. */
export const putBack: Omit<Step, 'isDone'> = {
  state: 'put-back',
  perform: async (context) => {
    const { engine, member, plan } = context;
    await engine.lock.check().catch(ifUnreachable(undefined));
    // A broker that runs may be needed for a majority.
    if ((await member.service.probe()).service !== 'active') await stopFailedBroker(context);
    else await runJob(context, 'stop', member.service.stopArgv, checkPeersHealthy);
    await proveDown.perform(context);
    await runOnRecord(engine.run, member, `cannot restore ${plan.settings?.path}`, [putBackScript]);
  },
};

/** Returns a function that hides the secrets of the new and the previous file: a broker logs the values that it refuses. */
export async function settingsHider({ engine, member, plan }: NodeContext): Promise<(text: string) => string> {
  const files = parseSections(await runOnRecord(engine.run, member, 'cannot read its settings', [readFilesScript]));
  return strictHider([...files.values()].map((content) => ({ path: plan.settings?.path ?? '', content })));
}

export const putScript = script('operations/rolling-restart/scripts/put-settings.sh');
export const keepScript = script('operations/rolling-restart/scripts/keep-settings.sh');
export const putBackScript = script('operations/rolling-restart/scripts/put-back.sh');
export const readFilesScript = script('operations/rolling-restart/scripts/read-put-files.sh');
