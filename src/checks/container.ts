import { commandOnEngine, startAdvice } from '../advice.js';
import { CliError, Interrupted } from '../errors.js';
import { type Container, containerText } from '../ssh/container.js';
import { logWords, readContainerLog, readPreviousLog } from '../ssh/container-log.js';
import { type ContainerState, readContainerState } from '../ssh/container-state.js';
import { explainFailedBoot } from './failed-boot.js';

/** Why a node's container does not run. */
export interface DeadContainer {
  readonly phase: Exclude<ContainerState['phase'], 'running'>;
  /** `pod mq-0 is in CrashLoopBackOff …`, with the reason from its log. */
  readonly message: string;
  readonly advice: string;
  /** The errors or last lines of a container that has failed. */
  readonly excerpt?: string;
}

/** Asks the engine about a container. Undefined if it runs. Throws like `readContainerState`. */
export async function explainContainer(node: string, container: Container): Promise<DeadContainer | undefined> {
  const state = await readContainerState(container);
  if (state.phase !== 'failed' || state.wasOutOfMemory) return describeContainer(node, container, state);
  const source = state.init === undefined ? container : { ...container, inPod: state.init };
  try {
    return describeContainer(node, source, state, await readConsoleTail(source));
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    const dead = describeContainer(node, source, state);
    return dead && { ...dead, advice: `Its reason is unknown, because ${error.message}.\n${dead.advice}` };
  }
}

export function describeContainer(
  node: string,
  container: Container,
  { phase, text, wasOutOfMemory, isReplaced }: ContainerState,
  log?: string,
): DeadContainer | undefined {
  if (phase === 'running') return undefined;
  const { reason, excerpt } = log === undefined ? { reason: undefined, excerpt: '' } : explainFailedBoot(log);
  const { kind, name } = container;
  const engine = (...words: readonly string[]) => commandOnEngine(container, words);
  // start-node cannot start a container whose command does not name the broker.
  const start = (lead: string) =>
    kind === 'pod' ? startAdvice(node, lead, container) : `${lead}: ${engine('start', name)}`;
  const events = `See its events: ${engine('describe', 'pod', name)}`;
  const replace = `\nA StatefulSet may not update a broken pod. If the old one stays, delete it: ${engine('delete', 'pod', name)}`;
  const correct =
    kind === 'pod'
      ? `Correct the cause. Kubernetes then starts it.${isReplaced ? replace : ''}`
      : start('Correct the cause, then start it');
  const advice = {
    starting: [`Wait for it. ${events}`],
    blocked: kind === 'pod' ? [events, correct] : [correct],
    paused: [`Find out who paused it, then let it continue: ${engine('unpause', name)}`],
    stopped: [start('Start it')],
    failed: [wasOutOfMemory ? outOfMemoryAdvice : `See its log: ${logCommand(container)}`, correct],
    missing: [
      kind === 'pod'
        ? `Check its name in the exec prefix, and the replicas of its StatefulSet: ${engine('get', 'pods,statefulsets')}`
        : `Check its name in the exec prefix, or create it again with its volume. List the containers: ${engine('ps', '-a')}`,
    ],
  }[phase].join('\n');
  const message = `${containerText(container)} ${text}${reason === undefined ? '' : `: ${reason}`}`;
  return { phase, message, advice, ...(excerpt !== '' && { excerpt }) };
}

const outOfMemoryAdvice =
  'Raise its memory limit, or set vm_memory_high_watermark.absolute to about 60 % of that limit.';

export const logCommand = (container: Container): string =>
  commandOnEngine(container, logWords(container, ['--tail', '100']));

/** Returns what explains the present state of a container's broker. Throws like `readContainerLog`. */
export async function readConsoleTail(container: Container): Promise<string> {
  const window = { lines: 1000, bytes: 2 ** 20 };
  const { text, isShortened } = await readContainerLog(container, window);
  const booted = text.lastIndexOf('Server startup complete');
  // A new attempt has not failed yet.
  if (booted < 0 && !isShortened && !text.includes('BOOT FAILED')) {
    const previous = (await readPreviousLog(container, window))?.text ?? '';
    return previous.includes('BOOT FAILED') ? `${previous}${text}` : text;
  }
  // As in scripts/log-tail.sh, older lines count only if the last ones show trouble.
  const last = text.split('\n').slice(-61).join('\n');
  const hasTrouble = last.includes('[error]') || text.lastIndexOf('BOOT FAILED') > booted;
  return hasTrouble ? text.slice(Math.min(Math.max(0, booted), text.length - last.length)) : last;
}
