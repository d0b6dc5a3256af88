import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type Clock, suspendedMs } from '../../async/clock.ts';
import { commandOfRun, thisOwner } from '../../cluster/stored-runs/lock-record.ts';
import type { Member, RunNodes } from '../../cluster/stored-runs/member.ts';
import { CliError, FileError, UsageError } from '../../errors.ts';
import { hideInReport } from '../../text/hide-secrets.ts';
import { lockOfOnlyNode } from '../lock/only-node.ts';
import { openRenderer, type Renderer } from '../progress/renderer.ts';
import { runCommands } from '../progress/run-commands.ts';
import type { RunEvent, RunEventBody } from '../records/event.ts';
import { Journal, recordedRuns, runDirectory } from '../records/journal.ts';
import type { Plan } from '../records/plan.ts';
import { totalTime } from '../records/sittings.ts';
import type { Engine, RunConsole } from './engine.ts';
import { MemberWatch } from './member-watch.ts';
import type { OperationSpec } from './operation-spec.ts';

/** An engine that writes the run's journal and shows it; `close` when the run has ended. The lock is not taken yet. */
export interface OpenEngine extends Engine {
  close(): void;
}

export function openEngine(
  console: RunConsole,
  spec: OperationSpec,
  run: string,
  plan: Plan,
  { members, outsiders }: RunNodes,
): OpenEngine {
  const { cluster, signal, person } = console;
  const stopwatch = new Stopwatch(console.clock);
  const clock = stopwatch.watchedClock;
  // Opened on the first event: there is no run to record until the lock is held.
  let openedJournal: Journal | undefined;
  const journal = () => {
    openedJournal ??= new Journal(console.stateDirectory, run, plan);
    return openedJournal;
  };
  const standIn = () => (cluster.nodes.length === 1 ? memberWatch.standIn(cluster.nodes[0]?.name ?? '') : undefined);
  const commands = (overrides?: readonly string[] | 'accept') => {
    const { address } = console;
    const node = address?.node && (standIn() ?? address.node);
    return runCommands(commandOfRun(plan.options), { ...address, node }, overrides);
  };
  const look = {
    ...console.look,
    // The operator may have resumed a part with its own command, or named a node that has failed since.
    get commands() {
      return plan.options.partOf === undefined && standIn() === undefined ? console.look.commands : commands();
    },
  };
  const memberWatch: MemberWatch = new MemberWatch({
    cluster,
    members,
    outsiders,
    plan,
    signal,
    emit: (body) => emit(body),
  });
  const isApart = (name: string) => memberWatch.isApart(name);
  const display = new Display(openRenderer(console.renderer, console.screen, clock, look));
  const earlier = existsSync(runDirectory(console.stateDirectory, run)) ? recordedRuns(console.stateDirectory) : [];
  const before = earlier.find((recorded) => recorded.run === run);
  const emit = (body: RunEventBody) => {
    const total = body.event === 'ended' && before && totalTime(before, earlier, body, clock.now());
    const time = new Date(clock.now()).toISOString();
    const event: RunEvent = { version: 1, time, run, ...hideInReport(body), ...(total && { total }) };
    if (event.event !== 'waiting') {
      const warning = writeOrWarn(() => journal().write(event), event);
      if (warning !== undefined) display.show({ ...event, event: 'warning', message: warning });
    }
    display.show(event);
  };
  // The error of a new run would say that nothing was changed.
  const confirm = (question: string) =>
    console.confirm(question).catch((cause: unknown) => {
      if (!(cause instanceof UsageError)) throw cause;
      throw new UsageError(cause.message, { hint: `${question}\nTo confirm: ${commands().resume} --yes`, cause });
    });
  const { kind, target, partOf } = plan.options;
  const record = {
    run,
    kind,
    members: plan.members,
    owner: thisOwner(),
    started: new Date(clock.now()).toISOString(),
    ...(target !== undefined && { target }),
    ...(partOf !== undefined && { partOf }),
    up: plan.nodes.filter(({ wasUp }) => wasUp).map(({ name }) => name),
  };
  return {
    run,
    plan,
    cluster,
    members,
    outsiders,
    clock,
    signal,
    person,
    emit,
    stopwatch,
    spec,
    commands,
    memberWatch,
    lock: lockOfOnlyNode(spec.lock.open({ cluster, members, plan, record, clock, isApart }), cluster, plan, run),
    confirm: (question) => withRendererSuspended(display.renderer, person, () => confirm(question)),
    readSecret: (prompt) => withRendererSuspended(display.renderer, true, () => console.readSecret(prompt)),
    file: (name) => join(journal().directory, name),
    fromPeers: (subject, ask) =>
      firstAnswer(
        members.toSorted((one, other) => Number(isApart(one.name)) - Number(isApart(other.name))),
        subject,
        ask,
      ),
    withConsole: (work) =>
      withRendererSuspended(display.renderer, false, () =>
        work({ ...console, look: { ...console.look, isPart: true } }),
      ),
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

async function withRendererSuspended<T>(renderer: Renderer, prompts: boolean, ask: () => Promise<T>): Promise<T> {
  renderer.suspend(prompts);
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

/** Measures a run's duration and the part spent waiting for the cluster. The rest is rabbitctl's overhead. */
export class Stopwatch {
  readonly #clock: Clock;
  readonly #start: number;
  #waited = 0;
  #waiting = 0;
  #since = 0;
  #asleep = 0;
  #awakeSince = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#start = clock.now();
  }

  get seconds(): number {
    return (this.#clock.now() - this.#start) / 1000;
  }

  /** Seconds in which this machine or process was suspended. They do not count as waiting. */
  get asleep(): number {
    return this.#asleep / 1000;
  }

  /** A clock that detects suspension of this machine by a sleep that takes far too long. */
  get watchedClock(): Clock {
    const clock = this.#clock;
    return {
      now: () => clock.now(),
      every: (ms, work) => clock.every(ms, work),
      sleep: async (ms, signal) => {
        const begun = clock.now();
        await clock.sleep(ms, signal);
        // Count overlapping sleeps once.
        const from = Math.max(begun + ms, this.#awakeSince);
        if (suspendedMs(clock, begun, ms) > 0 && clock.now() > from) {
          this.#asleep += clock.now() - from;
          this.#since += clock.now() - from;
          this.#awakeSince = clock.now();
        }
      },
    };
  }

  /** Seconds spent waiting. Overlapping waits count once. */
  get waited(): number {
    return this.#waited / 1000;
  }

  /** Adds the seconds that a part of this run has waited. */
  addWaited(seconds: number): void {
    this.#waited += seconds * 1000;
  }

  async waiting<T>(work: () => Promise<T>): Promise<T> {
    if (this.#waiting === 0) this.#since = this.#clock.now();
    this.#waiting += 1;
    try {
      return await work();
    } finally {
      this.#waiting -= 1;
      if (this.#waiting === 0) this.#waited += this.#clock.now() - this.#since;
    }
  }
}
