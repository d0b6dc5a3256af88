import { join } from 'node:path';
import { CliError, FileError } from '../errors.js';
import type { Console } from './console.js';
import type { Engine } from './engine.js';
import type { Happening, RunEvent } from './event.js';
import { Journal } from './journal.js';
import { thisOwner } from './lock-record.js';
import type { Member, Parties } from './member.js';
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

export function openEngine(console: Console, run: string, plan: Plan, { members, outsiders }: Parties): OpenEngine {
  const { cluster, signal, person } = console;
  const stopwatch = new Stopwatch(console.clock);
  const clock = stopwatch.watchedClock;
  // Opened on the first event: there is no run to record until the lock is held.
  let begun: Journal | undefined;
  const journal = () => {
    begun ??= new Journal(console.stateDirectory, run, plan);
    return begun;
  };
  const display = new Display(openRenderer(console.renderer, console.screen, clock, console.look));
  const emit = (happening: Happening) => {
    const event: RunEvent = { version: 1, time: new Date(clock.now()).toISOString(), run, ...happening };
    if (event.event !== 'waiting') {
      const unwritten = writtenOr(() => journal().write(event), event);
      if (unwritten !== undefined) display.show({ ...event, event: 'warning', message: unwritten });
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
    confirm: (question) => betweenFrames(display.renderer, () => console.confirm(question)),
    readSecret: (prompt) => betweenFrames(display.renderer, () => console.readSecret(prompt)),
    file: (name) => join(journal().directory, name),
    fromPeers: (of, ask) => firstAnswer(members, of, ask),
    close: () => {
      begun?.close();
      display.close();
    },
  };
}

/**
 * An action must be journaled before it starts, so a failed write throws FileError. Warnings, notes and the end of the
 * run are shown even if the disk is full. Returns an extra warning to show, if any.
 */
function writtenOr(write: () => void, event: RunEvent): string | undefined {
  try {
    write();
  } catch (error) {
    if (!(error instanceof FileError) || !lastWords.has(event.event)) throw error;
    return event.event === 'ended' && !event.message.includes(error.message) ? error.message : undefined;
  }
  return undefined;
}

const lastWords: ReadonlySet<RunEvent['event']> = new Set(['warning', 'note', 'ended']);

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

async function betweenFrames<T>(renderer: Renderer, ask: () => Promise<T>): Promise<T> {
  renderer.suspend();
  try {
    return await ask();
  } finally {
    renderer.resume();
  }
}

async function firstAnswer<T>(members: readonly Member[], of: Member, ask: (peer: Member) => Promise<T>): Promise<T> {
  let last: unknown;
  const peers = members.filter((member) => member !== of);
  // A single-node cluster has no peer to ask.
  for (const peer of peers.length === 0 ? [of] : peers) {
    try {
      return await ask(peer);
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      last = error;
    }
  }
  throw last;
}
