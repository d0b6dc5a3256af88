import { setTimeout as wait } from 'node:timers/promises';
import type { ManagementApi } from '../../api/management-api.ts';
import { deleteGlobalParameter, getGlobalParameter, putGlobalParameter } from '../../api/parameters.ts';
import type { Clock } from '../../async/clock.ts';
import {
  besidePlanParameter,
  clusterParameters,
  commandOfRun,
  describeLockHolder,
  heartbeatIntervalMs,
  type LockParameters,
  type LockRecord,
  lockRecordOf,
  placeOfLock,
} from '../../cluster/stored-runs/lock-record.ts';
import { putRecord } from '../../cluster/stored-runs/packed-records.ts';
import type { StateName } from '../../cluster/stored-runs/state-name.ts';
import { filteredPlanVersion, storedVersion, UnreadableRecord } from '../../cluster/stored-runs/stored-version.ts';
import { CliError, Locked } from '../../errors.ts';
import { commandToType } from '../../text/advice.ts';
import type { Plan } from '../records/plan.ts';
import { withheldVersion, withholdPrograms } from '../records/withheld-programs.ts';

/** The lock methods that a run uses. */
export type ClusterLock = Pick<
  RunLock,
  'read' | 'take' | 'announce' | 'noteUp' | 'check' | 'pause' | 'release' | 'drop'
>;

/** A member, and the API through which it is asked for the lock. */
interface LockMember {
  readonly name: string;
  readonly node: { readonly api: ManagementApi };
}

interface LockRules {
  /** True for a member that is missing or split off. */
  readonly isApart?: ((name: string) => boolean) | undefined;
  /** True if the run may borrow the lock from this holder. */
  readonly worksBeside?: (held: LockRecord) => boolean;
}

/** The cluster's side of the lock: a global parameter that every operator's tool sees. */
export class RunLock {
  readonly #members: readonly LockMember[];
  readonly #names: readonly string[];
  readonly #clock: Clock;
  readonly #parameters: LockParameters;
  readonly #rules: LockRules;
  #record: LockRecord;
  #stopBeating: () => void = () => {};
  /** Heartbeats and announcements must not overtake each other. */
  #writing: Promise<void> = Promise.resolve();
  /** The writes that have not ended. Without a majority, Khepri takes 30 s to refuse each. */
  #openWrites = 0;
  #hasLastWriteFailed = false;

  constructor(
    members: readonly LockMember[],
    record: Omit<LockRecord, 'beat' | 'heartbeat' | 'paused'>,
    clock: Clock,
    parameters = clusterParameters,
    rules: LockRules = {},
  ) {
    this.#rules = rules;
    this.#members = members;
    this.#names = members.map(({ name }) => name);
    this.#clock = clock;
    this.#parameters = parameters;
    this.#record = { ...record, version: storedVersion, beat: 0, heartbeat: '', paused: false };
  }

  /** Returns the lock record, or undefined if there is none for this cluster. Throws if no member answers. */
  read(): Promise<LockRecord | undefined> {
    return this.#ask((api) => this.#readFrom(api));
  }

  async #readFrom(api: ManagementApi): Promise<LockRecord | undefined> {
    const { lock } = this.#parameters;
    try {
      return lockRecordOf(await getGlobalParameter(api, lock), this.#names, placeOfLock(lock));
    } catch (cause) {
      if (!(cause instanceof UnreadableRecord)) throw cause;
      // A newer rabbitctl may have taken the run over.
      throw new Locked(cause.message, { hint: cause.hint ?? '', details: { owner: null }, cause });
    }
  }

  /**
   * Takes the lock. A PUT gives no mutual exclusion, so the record is read back after a short delay. Throws Locked if
   * another run holds the lock, unless that run is `from`, the run being taken over.
   */
  async take(plan: Plan, from?: string): Promise<void> {
    const held = await this.read();
    const isOther = held !== undefined && held.run !== this.#record.run && held.run !== from;
    if (isOther && !this.#rules.worksBeside?.(held)) throw lockedBy(held);
    const beside = isOther ? held : held?.beside;
    // Until the next step, the lock must still show a node that this run has stopped.
    if (!isOther && held?.node && held.state && this.#record.state === undefined)
      this.#record = { ...this.#record, node: held.node, state: held.state };
    await this.#write(beside === undefined ? {} : { beside }, true);
    await this.#clock.sleep(500);
    await this.check();
    const { baseline: _, ...rest } = withholdPrograms(plan, this.#record.run);
    const version = rest.options.move?.filter ? filteredPlanVersion : rest.withheld ? withheldVersion : storedVersion;
    const storedPlan: PlanParameter = { ...rest, version, run: this.#record.run };
    const parameter = beside ? besidePlanParameter : this.#parameters.plan;
    await this.#ask((api) => putRecord(api, parameter, storedPlan));
    this.#stopBeating = this.#clock.every(heartbeatIntervalMs, () => {
      if (this.#openWrites === 0) this.#write({}).catch((error) => this.#missed(error));
    });
  }

  /**
   * Writes the current node and state to the lock. A failed write must not stop the turn, so its message is returned.
   * Throws Locked if the owner has changed: the run may have been taken over while this process was disconnected.
   */
  async announce(node: string | undefined, state: StateName): Promise<string | undefined> {
    const { node: _, state: __, ...rest } = this.#record;
    this.#record = { ...rest, state, ...(node !== undefined && { node }) };
    try {
      const written = this.#write({}).then(() => undefined);
      if (!this.#hasLastWriteFailed) return await written;
      // This step may be what gives the cluster its majority back, so it waits only for the check of the owner.
      if ((await Promise.race([written, wait(2000, 'late', { ref: false })])) === undefined) return undefined;
      await this.check();
      return 'the cluster does not accept writes';
    } catch (error) {
      if (!(error instanceof CliError) || error instanceof Locked) throw error;
      return error.message;
    }
  }

  /** Records that the node runs the new version. The next announcement publishes this. */
  noteUp(node: string): void {
    this.#record = { ...this.#record, up: [...new Set([...(this.#record.up ?? []), node])] };
  }

  /** Throws Locked if the lock is missing or has another owner. */
  check(): Promise<void> {
    return this.#ask((api) => this.#demandOurs(api));
  }

  /** Keeps the lock and marks it as paused, so that the run can be resumed. */
  async pause(): Promise<void> {
    this.#stopBeating();
    await this.#write({ paused: true });
  }

  /** Deletes the lock, or returns a borrowed one. Throws Locked if it is missing or has another owner. */
  async release(): Promise<void> {
    this.#stopBeating();
    await this.#writing;
    await this.check();
    const { beside } = this.#record;
    await this.#ask(async (api) => {
      if (beside !== undefined) {
        await putGlobalParameter(api, this.#parameters.lock, { ...beside, paused: true });
        await deleteGlobalParameter(api, besidePlanParameter);
        return;
      }
      await deleteGlobalParameter(api, this.#parameters.lock);
      await deleteGlobalParameter(api, this.#parameters.plan);
      if (this.#parameters.progress !== undefined) await deleteGlobalParameter(api, this.#parameters.progress);
    });
  }

  /** Stops the heartbeat and leaves the lock unchanged. */
  drop(): void {
    this.#stopBeating();
  }

  /** Writes the record: unconditionally with `taken`, otherwise only if this process still owns the lock. */
  #write(change: Partial<LockRecord>, taken = false): Promise<void> {
    this.#record = {
      ...this.#record,
      ...change,
      beat: this.#record.beat + 1,
      heartbeat: new Date(this.#clock.now()).toISOString(),
    };
    const record = this.#record;
    const put = async (api: ManagementApi) => {
      if (!taken) await this.#demandOurs(api);
      await putGlobalParameter(api, this.#parameters.lock, record);
    };
    const written = this.#writing.then(() => this.#ask(put));
    const ended = (hasFailed: boolean) => () => {
      this.#openWrites--;
      this.#hasLastWriteFailed = hasFailed;
    };
    this.#openWrites++;
    this.#writing = written.then(ended(false), ended(true));
    return written;
  }

  async #demandOurs(api: ManagementApi): Promise<void> {
    const held = await this.#readFrom(api);
    const { run, owner } = this.#record;
    if (held?.run === run && held.owner.pid === owner.pid && held.owner.host === owner.host) return;
    if (held !== undefined) throw lockedBy(held);
    throw new Locked('the lock of this run was removed from the cluster', {
      hint: `That can happen when a network partition heals. Check whether anyone else is working on this cluster. If not: ${commandToType(commandOfRun(this.#record), ['resume'], { 'take-over': true })}`,
    });
  }

  /** Stops the heartbeat if the lock is lost. After any other failure, the next heartbeat is the retry. */
  #missed(error: unknown): void {
    if (error instanceof Locked) this.#stopBeating();
  }

  /** Tries each member, but the current node and those that are apart last. The writes are idempotent. */
  async #ask<T>(ask: (api: ManagementApi) => Promise<T>): Promise<T> {
    let lastError: unknown;
    const rank = ({ name }: LockMember) => (this.#rules.isApart?.(name) ? 2 : Number(name === this.#record.node));
    for (const { node } of this.#members.toSorted((one, other) => rank(one) - rank(other))) {
      try {
        return await ask(node.api);
      } catch (error) {
        if (!(error instanceof CliError) || error instanceof Locked) throw error;
        lastError = error;
      }
    }
    throw lastError;
  }
}

/** Returns the error for a lock that another run holds. */
export function lockedBy(held: LockRecord): Locked {
  const command = commandOfRun(held);
  const title = held.target === undefined ? command : `${command} to ${held.target}`;
  const takeOver = commandToType(command, ['resume'], { 'take-over': true });
  return new Locked(`${title} ${held.run} has locked this cluster: ${describeLockHolder(held)}`, {
    hint: held.paused
      ? `It is paused. Its owner can resume it with: ${commandToType(command, ['resume'])}\nFrom another machine: ${takeOver}`
      : `Ask its owner. If that process is dead: ${takeOver}`,
    details: { run: held.run, owner: held.owner },
  });
}

/** The plan stored next to the lock. */
type PlanParameter = Omit<Plan, 'baseline'> & { readonly version: number; readonly run: string };

/** The process that wrote the lock died before it wrote the plan. */
export const isPlanMissing = ({ nodes, toDo }: Plan): boolean => nodes.length === 0 && toDo === undefined;
