import { join } from 'node:path';
import { CliError, FileError } from '../errors.js';
import type { RunConsole } from './console.js';
import type { Engine } from './engine.js';
import type { RunEvent, RunEventBody } from './event.js';
import { Journal } from './journal.js';
import { thisOwner } from './lock-record.js';
import type { Member, RunNodes } from './member.js';
import type { Plan } from './plan.js';
import { openRenderer, type Renderer } from './progress/renderer.js';
import { mayBeStopped } from './run-kind.js';
import { RunLock } from './run-lock.js';
import { lockWhileUp } from './stopping/lock-while-up.js';
import { isRestoredLock } from './stopping/restored-lock.js';
import { Stopwatch } from './stopwatch.js';

/** An engine that writes the run's journal and shows it; `close` when the run has ended. The lock is not taken yet. */
export interface OpenEngine extends Engine {
  close(): void;
}

export function openEngine(console: RunConsole, run: string, plan: Plan, { members, outsiders }: RunNodes): OpenEngine {
  const { cluster, signal, person } = console;
  const stopwatch = new Stopwatch(console.clock);
  const clock = stopwatch.watchedClock;
  // Opened on the first event: there is no run to record until the lock is held.
  let openedJournal: Journal | undefined;
  const journal = () => {
    openedJournal ??= new Journal(console.stateDirectory, run, plan);
    return openedJournal;
  };
  const display = new Display(openRenderer(console.renderer, console.screen, clock, console.look));
  const emit = (body: RunEventBody) => {
    const event: RunEvent = { version: 1, time: new Date(clock.now()).toISOString(), run, ...body };
    if (event.event !== 'waiting') {
      const warning = writeOrWarn(() => journal().write(event), event);
      if (warning !== undefined) display.show({ ...event, event: 'warning', message: warning });
    }
    display.show(event);
  };
  const { kind, target } = plan.options;
  const record = {
    ...{ run, kind, members: plan.members, owner: thisOwner(), started: new Date(clock.now()).toISOString() },
    ...(target !== undefined && { target }),
    up: plan.nodes.filter(({ wasUp }) => wasUp).map(({ name }) => name),
  };
  const lock = new RunLock(members, record, clock);
  return {
    ...{ run, plan, cluster, members, outsiders, clock, signal, person, emit },
    stopwatch,
    lock: mayBeStopped(kind)
      ? lockWhileUp(lock, async (held) => kind === 'start-cluster' && (await isRestoredLock(held, members)))
      : lock,
    confirm: (question) => withRendererSuspended(display.renderer, () => console.confirm(question)),
    readSecret: (prompt) => withRendererSuspended(display.renderer, () => console.readSecret(prompt)),
    file: (name) => join(journal().directory, name),
    fromPeers: (subject, ask) => firstAnswer(members, subject, ask),
    close: () => {
      openedJournal?.close();
      display.close();
    },
  };
}

/**
 * An action must be journaled before it starts, so a failed write throws FileError. Warnings, notes and the end of the
 * run are shown even if the disk is full. Returns an extra warning to show, if any.
 */
function writeOrWarn(write: () => void, event: RunEvent): string | undefined {
  try {
    write();
  } catch (error) {
    if (!(error instanceof FileError) || !alwaysShownEvents.has(event.event)) throw error;
    return event.event === 'ended' && !event.message.includes(error.message) ? error.message : undefined;
  }
  return undefined;
}

const alwaysShownEvents: ReadonlySet<RunEvent['event']> = new Set(['warning', 'note', 'ended']);

/** Keeps the display from affecting the run: a renderer error is thrown only after the run has ended. */
class Display {
  readonly renderer: Renderer;
  #defect: unknown;

  constructor(renderer: Renderer) {
    this.renderer = renderer;
  }

  show(event: RunEvent): void {
    if (this.#defect !== undefined) return;
    try {
      this.renderer.event(event);
    } catch (error) {
      this.#defect = error;
    }
  }

  close(): void {
    this.renderer.close();
    if (this.#defect !== undefined) throw this.#defect;
  }
}

async function withRendererSuspended<T>(renderer: Renderer, ask: () => Promise<T>): Promise<T> {
  renderer.suspend();
  try {
    return await ask();
  } finally {
    renderer.resume();
  }
}

async function firstAnswer<T>(
  members: readonly Member[],
  subject: Member,
  ask: (peer: Member) => Promise<T>,
): Promise<T> {
  let lastError: unknown;
  const peers = members.filter((member) => member !== subject);
  // A single-node cluster has no peer to ask.
  for (const peer of peers.length === 0 ? [subject] : peers) {
    try {
      return await ask(peer);
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      lastError = error;
    }
  }
  throw lastError;
}
