import { CliError, Interrupted } from '../../errors.ts';
import { logWords, readContainerLog, readPreviousLog } from '../../machines/containers/container-log.ts';
import { readContainerState } from '../../machines/containers/container-state.ts';
import { type Container, type ContainerState, containerText, type DeadPhase } from '../../ssh/container.ts';
import { commandOnEngine, lines } from '../../text/advice.ts';
import { explainFailedBoot } from '../facts/failed-boot.ts';
import { isAboutClient, type LogEntry, logEntries, logText, withoutCutEntry } from '../facts/log-entries.ts';

/** Why a node's container does not run. */
export interface DeadContainer {
  readonly phase: DeadPhase;
  /** `pod mq-0 is in CrashLoopBackOff …`, with the reason from its log. */
  readonly problem: string;
  readonly reason?: string | undefined;
  readonly advice: string;
  /** The errors or last lines of a container that has failed. */
  readonly excerpt?: string;
}

/** Asks the engine about a container. Undefined if it runs. Throws like `readContainerState`. */
export async function explainContainer(container: Container): Promise<DeadContainer | undefined> {
  const state = await readContainerState(container);
  if (state.phase !== 'failed' || state.wasOutOfMemory) return describeContainer(container, state);
  const source = state.init === undefined ? container : { ...container, inPod: state.init };
  try {
    return describeContainer(source, state, await readConsoleTail(source));
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    const dead = describeContainer(source, state);
    return dead && { ...dead, advice: `Its reason is unknown, because ${error.message}.\n${dead.advice}` };
  }
}

export function describeContainer(
  container: Container,
  state: ContainerState,
  log?: string,
): DeadContainer | undefined {
  const { phase, text, wasOutOfMemory } = state;
  if (phase === 'running') return undefined;
  const { reason, excerpt } = log === undefined ? { reason: undefined, excerpt: '' } : explainFailedBoot(log);
  const { engine, name } = container;
  const failure = wasOutOfMemory ? outOfMemoryAdvice : `See its log: ${logCommand(container)}`;
  const steps = engine
    .remedies(name, state)
    [phase].map(([lead, words]) => (words === undefined ? lead : `${lead}: ${commandOnEngine(container, words)}`));
  const advice = lines(phase === 'failed' && failure, ...steps);
  const problem = `${containerText(container)} ${text}${reason === undefined ? '' : `: ${reason}`}`;
  return { phase, problem, reason, advice, ...(excerpt !== '' && { excerpt }) };
}

const outOfMemoryAdvice =
  'Raise its memory limit, or set vm_memory_high_watermark.absolute to about 60 % of that limit.';

export const logCommand = (container: Container): string =>
  commandOnEngine(container, logWords(container, ['--tail', '100']));

/** Returns what explains the present state of a container's broker. Throws like `readContainerLog`. */
export async function readConsoleTail(container: Container): Promise<string> {
  const window = { lines: 1000, bytes: 2 ** 20 };
  const { text, isShortened } = await readContainerLog(container, window);
  const entries = logEntries(isShortened ? withoutCutEntry(text) : text);
  const booted = lastWith(entries, 'Server startup complete');
  const failed = lastWith(entries, 'BOOT FAILED');
  // A new attempt has not failed yet.
  if (booted < 0 && !isShortened && failed < 0) {
    const previous = await readPreviousLog(container, window);
    const whole = previous?.isShortened ? withoutCutEntry(previous.text) : (previous?.text ?? '');
    return lastWith(logEntries(whole), 'BOOT FAILED') < 0 ? text : `${whole}${text}`;
  }
  // As in scripts/log-tail.sh, older lines count only if the last ones show trouble.
  let recent = entries.length;
  for (let count = 0; recent > 0 && count <= 60; count += entries[recent]?.lines.length ?? 0) recent -= 1;
  const textFrom = (start: number) => logText(entries.slice(Math.max(0, start)));
  const hasTrouble = textFrom(recent).includes('[error]') || failed > booted;
  return textFrom(hasTrouble ? Math.min(booted, recent) : recent);
}

const lastWith = (entries: readonly LogEntry[], words: string): number =>
  entries.findLastIndex((entry) => entry.text.includes(words) && !isAboutClient(entry));
