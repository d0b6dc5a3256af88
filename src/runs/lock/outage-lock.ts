import type { Clock } from '../../async/clock.ts';
import {
  heartbeatIntervalMs,
  type LockRecord,
  machineLockOf,
  planFields,
} from '../../cluster/stored-runs/lock-record.ts';
import type { QueryableMember } from '../../cluster/stored-runs/member.ts';
import type { StateName } from '../../cluster/stored-runs/state-name.ts';
import { checkStored, storedVersion } from '../../cluster/stored-runs/stored-version.ts';
import { CheckFailed, CliError, Locked } from '../../errors.ts';
import { script } from '../../ssh/script.ts';
import { runAsRoot } from '../../ssh/sudo.ts';
import { ifUnreachable } from '../reach/unreachable.ts';
import { currentPlan } from '../records/earlier-formats.ts';
import type { Plan } from '../records/plan.ts';
import { type ClusterLock, lockedBy } from './run-lock.ts';

/**
 * The lock of a run that stops the cluster and starts it again. A stopped cluster stores nothing, so the lock moves to
 * a file on each machine for the outage. Its last copy stays in the cluster's data, and keeps other runs out as soon as
 * a node is up.
 */
export class OutageLock implements ClusterLock {
  readonly #inCluster: ClusterLock;
  readonly #members: readonly QueryableMember[];
  readonly #clock: Clock;
  /** The members on whose machines this process has written the lock. */
  readonly #taken = new Set<QueryableMember>();
  #record: LockRecord;
  #isOnMachines = false;
  #hasLeftMachines = false;
  /** The JSON that each machine stores with the lock. */
  #planText = '';
  #stopBeating: () => void = () => {};
  /** Heartbeats and announcements must not overtake each other. */
  #writing: Promise<unknown> = Promise.resolve();

  constructor(
    inCluster: ClusterLock,
    members: readonly QueryableMember[],
    record: Omit<LockRecord, 'beat' | 'heartbeat' | 'paused'>,
    clock: Clock,
  ) {
    this.#inCluster = inCluster;
    this.#members = members;
    this.#clock = clock;
    this.#record = { ...record, version: storedVersion, beat: 0, heartbeat: '', paused: false };
  }

  /** True from just before the first stop until the nodes are up again. */
  get isOnMachines(): boolean {
    return this.#isOnMachines;
  }

  /** Takes the lock where an earlier process of this run left it, otherwise in the cluster. Throws Locked. */
  async take(plan: Plan, from?: string): Promise<void> {
    const held = await readOutageLock(this.#members);
    if (held?.run !== this.#record.run) return this.#inCluster.take(plan, from);
    this.#record = { ...held, ...this.#record, started: held.started };
    await this.moveToMachines(plan);
  }

  /** Throws if no machine stores the lock. */
  async moveToMachines(plan: Plan): Promise<void> {
    this.#planText = JSON.stringify({ version: storedVersion, run: this.#record.run, plan });
    await this.#write('take');
    this.#inCluster.drop();
    this.#isOnMachines = true;
    // The next heartbeat retries a failed one, and the next announcement reports a lost lock.
    const beat = () => void this.#write('renew').catch((error) => error instanceof Locked && this.#stopBeating());
    this.#stopBeating = this.#clock.every(heartbeatIntervalMs, beat);
  }

  /** Throws while the cluster cannot store the lock; the machines then keep it. */
  async moveToCluster(plan: Plan): Promise<void> {
    if (!this.#isOnMachines) return;
    await this.check();
    this.#inCluster.drop();
    await this.#inCluster.take(plan);
    await this.#leaveMachines();
  }

  async #leaveMachines(): Promise<void> {
    this.#stopBeating();
    await this.#write('delete');
    this.#isOnMachines = false;
    this.#hasLeftMachines = true;
  }

  read(): Promise<LockRecord | undefined> {
    return this.#isOnMachines ? readOutageLock(this.#members) : this.#inCluster.read();
  }

  async announce(node: string | undefined, state: StateName): Promise<string | undefined> {
    const { node: _, ...rest } = this.#record;
    this.#record = { ...rest, state, ...(node !== undefined && { node }) };
    if (!this.#isOnMachines) return this.#inCluster.announce(node, state);
    await this.#write('renew');
    return undefined;
  }

  noteUp(node: string): void {
    this.#record = { ...this.#record, up: [...new Set([...(this.#record.up ?? []), node])] };
    this.#inCluster.noteUp(node);
  }

  check(): Promise<void> {
    return this.#isOnMachines ? this.#write('renew') : this.#inCluster.check();
  }

  pause(): Promise<void> {
    if (!this.#isOnMachines) return this.#inCluster.pause();
    this.drop();
    this.#record = { ...this.#record, paused: true };
    return this.#write('renew');
  }

  async release(): Promise<void> {
    if (this.#isOnMachines) await this.#leaveMachines();
    // An earlier process may have died while it removed the files.
    else if (!this.#hasLeftMachines) await this.#changeFiles(this.#members, 'delete', this.#record);
    await this.#inCluster.release();
  }

  drop(): void {
    this.#stopBeating();
    this.#inCluster.drop();
  }

  /** One machine is enough: the steps report the others. Throws Locked if any machine knows another owner. */
  #write(action: LockAction): Promise<void> {
    const heartbeat = new Date(this.#clock.now()).toISOString();
    const record = { ...this.#record, beat: this.#record.beat + 1, heartbeat };
    this.#record = record;
    const written = this.#writing.then(async () => {
      const missed = action === 'renew' ? this.#members.filter((member) => !this.#taken.has(member)) : [];
      const asked = this.#members.filter((member) => !missed.includes(member));
      const errors = await this.#changeFiles(asked, action, record);
      if (errors.length === asked.length) throw errors[0];
      // A machine that was unreachable gets the lock only after another has confirmed the owner.
      await this.#changeFiles(missed, 'take', record);
    });
    this.#writing = Promise.allSettled([written]);
    return written;
  }

  /** Returns the failures of single machines. Throws Locked. */
  async #changeFiles(members: readonly QueryableMember[], action: LockAction, record: LockRecord): Promise<CliError[]> {
    const results = await Promise.allSettled(
      members.map((member) => changeFile(member, action, record, this.#planText).then(() => this.#taken.add(member))),
    );
    const errors = results.flatMap((result) => (result.status === 'rejected' ? [result.reason] : []));
    const fatal = errors.find((error) => error instanceof Locked || !(error instanceof CliError));
    if (fatal !== undefined) throw fatal;
    return errors;
  }
}

type LockAction = 'take' | 'renew' | 'delete';

/** Returns the newest lock on the reachable machines, unless one of them knows that its outage has ended. */
export async function readOutageLock(members: readonly QueryableMember[]): Promise<LockRecord | undefined> {
  const texts = await readEach(members, 'read');
  const lines = new Set(texts.flatMap((text) => text.split('\n')));
  return members
    .flatMap((member, index) => parseFile(member, texts[index] ?? '') ?? [])
    .filter(({ run }) => !lines.has(`ended ${run}`))
    .toSorted((one, other) => Date.parse(other.heartbeat) - Date.parse(one.heartbeat))[0];
}

/** Returns the plan that a run keeps with its lock. It names programs to run, so only root may write it. */
export async function readOutagePlan(members: readonly QueryableMember[], run: string): Promise<Plan | undefined> {
  for (const [index, text] of (await readEach(members, 'plan')).entries()) {
    if (text === '') continue;
    const origin = `the plan on the machine of ${members[index]?.name}`;
    const place = { origin, hint: 'Use the machine that began the run, which has its own copy.' };
    const stored = checkStored<{ run: string; plan: unknown }>(text, { ...place, fields: { run: 'string' } });
    if (stored.run === run) return currentPlan(checkStored<Plan>(stored.plan, { ...place, fields: planFields }));
  }
  return undefined;
}

/** An unreachable machine yields an empty text. */
const readEach = (members: readonly QueryableMember[], action: 'read' | 'plan'): Promise<string[]> =>
  Promise.all(members.map((member) => runScript(member, [action]).then(({ stdout }) => stdout, ifUnreachable(''))));

async function changeFile(
  member: QueryableMember,
  action: LockAction,
  record: LockRecord,
  plan: string,
): Promise<void> {
  const holder = `${record.run} ${record.owner.host} ${record.owner.pid}`;
  const input = action === 'take' ? `${plan}\n` : '';
  const { code, stdout, stderr } = await runScript(member, [action, holder, JSON.stringify(record)], input);
  if (code === 0) return;
  const node = member.name;
  if (code !== 75) {
    throw new CheckFailed(`the lock cannot be written on the machine of ${node}`, { node, hint: stderr.trim() });
  }
  const held = parseFile(member, stdout);
  if (held !== undefined) throw lockedBy(held);
  throw new Locked(`the lock of this run is missing on the machine of ${node}`, {
    hint: 'Another user may have taken the run over. Check its status before you resume it.',
  });
}

function parseFile({ name }: QueryableMember, text: string): LockRecord | undefined {
  const [, json = ''] = text.split('\n').filter((line) => !line.startsWith('ended '));
  return json === '' ? undefined : machineLockOf(json, name);
}

const runScript = ({ name, node }: QueryableMember, words: readonly string[], input = '') =>
  runAsRoot(node.host, ['sh', '-c', outageLockScript, 'rabbitctl', name, ...words], { deadline: 60_000, input });

export const outageLockScript = script('runs/lock/outage-lock.sh');
