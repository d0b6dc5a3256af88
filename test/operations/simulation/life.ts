import type { Clock } from '../../../src/async/clock.ts';
import type { LockRecord } from '../../../src/cluster/stored-runs/lock-record.ts';
import type { StateName } from '../../../src/cluster/stored-runs/state-name.ts';
import { Unavailable, UsageError } from '../../../src/errors.ts';
import type { ChangedOptions } from '../../../src/runs/runner/changed-options.ts';
import type { Random } from './random.ts';
import type { Timeline } from './timeline.ts';

/** The rabbitctl process has died: its pending calls never return. */
export class Killed extends Error {
  override readonly message = 'killed';
}

export interface Fate {
  /** `kill -9` at the nth external call. */
  readonly killedAt?: number;
  /** Killed when the first node enters this state. */
  readonly killedIn?: StateName;
  /** Killed when any event contains this text. */
  readonly killedOn?: string;
  /** Actions that run when the process enters a state. */
  readonly meanwhile?: Readonly<Partial<Record<StateName, () => void>>>;
  /** Ctrl-C when the process enters this state. */
  readonly interruptedIn?: StateName;
  /** Ctrl-C when any event contains this text. */
  readonly interruptedOn?: string;
  /** Ctrl-C at this step. */
  readonly interruptedAt?: number;
  /** Loses its network at this step, for the given ms. */
  readonly cutAt?: number;
  readonly cutFor?: number;
  /** Options that are given to `resume` or `abort`. */
  readonly changed?: ChangedOptions;
  /** Simulates a user who answers the prompts. Without it, the process runs with `--yes`. */
  readonly answers?: (question: string) => boolean;
  /** It has neither a terminal nor `--yes`. */
  readonly cannotAsk?: true;
}

/** One rabbitctl process from start to exit. All its external calls go through this class. */
export class Life {
  readonly owner: LockRecord['owner'];
  readonly clock: Clock;
  readonly interrupt = new AbortController();
  readonly isPerson: boolean;
  readonly hasYes: boolean;
  /** The number of external calls so far. */
  steps = 0;
  dead = false;
  /** True until the process exits. */
  atWork = true;
  readonly #timeline: Timeline;
  readonly #random: Random;
  readonly #fate: Fate;
  readonly #waiting = new Set<(reason: Error) => void>();
  readonly #beats = new Set<() => void>();
  #cutUntil = 0;
  #resolveCut: () => void = () => {};
  /** Resolves when the process loses its network. */
  readonly cut = new Promise<void>((resolve) => {
    this.#resolveCut = resolve;
  });

  constructor(timeline: Timeline, random: Random, owner: LockRecord['owner'], fate: Fate) {
    this.#timeline = timeline;
    this.#random = random;
    this.#fate = fate;
    this.owner = owner;
    this.isPerson = fate.answers !== undefined;
    this.hasYes = !this.isPerson && !fate.cannotAsk;
    this.clock = {
      now: () => timeline.now(),
      sleep: async (ms, signal) => {
        const last = this.#step();
        await this.#wait(ms, signal);
        if (last) this.die();
        if (last) throw new Killed();
      },
      every: (ms, work) => this.#every(ms, work),
    };
  }

  /** An external call. It takes time before or after its effect, and the process may die at any point. */
  async ask<T>(effect: () => T | Promise<T>): Promise<T> {
    const last = this.#step();
    const moment = this.#random.pick([2, 2, 2, 5, 20, 100]);
    if (this.#cutUntil > this.#timeline.now()) {
      await this.#wait(moment);
      throw new Unavailable('no way to the host');
    }
    const before = this.#random.chance(0.5);
    try {
      if (before) await this.#wait(moment);
      const answer = await effect();
      if (!before) await this.#wait(moment);
      if (this.dead || last) throw new Killed();
      return answer;
    } catch (error) {
      throw last || this.dead ? new Killed() : error;
    } finally {
      if (last) this.die();
    }
  }

  answer(question: string): boolean {
    if (this.#fate.cannotAsk) throw new UsageError('there is no terminal', { hint: 'Nothing was changed.' });
    return this.#fate.answers?.(question) ?? true;
  }

  /** The number of active heartbeats. */
  get beating(): number {
    return this.#beats.size;
  }

  /** Receives the events that the process reports. */
  onEvent(event: string): void {
    const { killedIn, killedOn, interruptedOn, meanwhile } = this.#fate;
    const state = /"event":"state",.*"state":"([^"]+)"/.exec(event)?.[1] as StateName | undefined;
    if (state !== undefined) meanwhile?.[state]?.();
    if (state !== undefined && state === this.#fate.interruptedIn) this.interrupt.abort(new Error('interrupted'));
    if (interruptedOn !== undefined && event.includes(interruptedOn)) this.interrupt.abort(new Error('interrupted'));
    const announced = state !== undefined && state === killedIn;
    if (announced || (killedOn !== undefined && event.includes(killedOn))) this.die();
  }

  /** Waits in simulated time. Rejects if the process is killed or the signal aborts. */
  wait(ms: number, signal?: AbortSignal): Promise<void> {
    return this.#wait(ms, signal);
  }

  die(): void {
    this.dead = true;
    for (const beat of this.#beats) beat();
    for (const reject of this.#waiting) reject(new Killed());
    this.#waiting.clear();
  }

  /** Counts a step. Returns true if the process must die after the effect of this step. */
  #step(): boolean {
    if (this.dead) throw new Killed();
    this.steps += 1;
    const { killedAt, interruptedAt, cutAt, cutFor = 0 } = this.#fate;
    if (this.steps === interruptedAt) this.interrupt.abort(new Error('interrupted'));
    if (this.steps === cutAt) {
      this.#cutUntil = this.#timeline.now() + cutFor;
      this.#resolveCut();
    }
    if (this.steps !== killedAt) return false;
    if (this.#random.chance(0.5)) return true;
    this.die();
    throw new Killed();
  }

  #wait(ms: number, signal?: AbortSignal): Promise<void> {
    if (this.dead) return Promise.reject(new Killed());
    if (signal?.aborted) return Promise.reject(signal.reason);
    return new Promise((resolve, reject) => {
      const leave = () => {
        cancel();
        this.#waiting.delete(fail);
        signal?.removeEventListener('abort', abort);
      };
      const fail = (reason: Error) => {
        leave();
        reject(reason);
      };
      const abort = () => fail(signal?.reason);
      const cancel = this.#timeline.after(ms, () => {
        leave();
        resolve();
      });
      this.#waiting.add(fail);
      signal?.addEventListener('abort', abort);
    });
  }

  #every(ms: number, work: () => void): () => void {
    let cancel = () => {};
    const again = () => {
      cancel = this.#timeline.after(ms, () => {
        if (this.dead) return;
        work();
        again();
      });
    };
    again();
    const stop = () => {
      cancel();
      this.#beats.delete(stop);
    };
    this.#beats.add(stop);
    return stop;
  }
}
