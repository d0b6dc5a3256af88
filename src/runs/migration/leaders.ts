// The broker drops a request whose client has gone. A quorum queue whose declaration ends like that is listed as running,
// but never holds its first election.

import { connectionLimit } from '../../api/limits.ts';
import { deleteQueue, quorumStatus } from '../../api/queues.ts';
import { isFound } from '../../api/refusals.ts';
import { listBindings } from '../../api/topology.ts';
import { joinNames } from '../../checks/finding.ts';
import { asUnknown, CheckFailed, CliError } from '../../errors.ts';
import { typeOfQueue } from '../../queues/quorum/convert.ts';
import { commandToType } from '../../text/advice.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { binaryOf, linesFromAnyNode } from '../steps/broker-calls.ts';
import { hasMessages, type MigrationRun } from './migration-run.ts';
import { inForm } from './plan/targets.ts';

/**
 * Repairs the new quorum queues that an earlier process may have left without a leader. The node tool starts their
 * election. Where that fails or cannot run, the queues that no message can have reached are deleted, and the caller
 * declares them again. Returns the queues that are known to have no leader still.
 */
export async function repairLeaders(run: MigrationRun, vhost = run.record.vhost): Promise<readonly string[]> {
  const { api, record } = run;
  const queues = await run.queues(vhost);
  const made = record.queues.map(({ name }) => name).filter((name) => typeOfQueue(queues.get(name) ?? {}) === 'quorum');
  if (made.length === 0) return [];
  const leaderless = await electLeaders(run, vhost);
  const doubtful = made.filter((name) => leaderless?.has(name) ?? true);
  if (doubtful.length === 0) return [];
  // A queue is bound only after the broker has confirmed its declaration, and a shovel needs a binding too.
  const bindings = await listBindings(api, vhost, ['source', 'destination']);
  const bound = new Set(bindings.filter(({ source }) => source !== '').map(({ destination }) => destination));
  const isClosed =
    vhost === record.into ||
    (record.access !== undefined && record.done.at(-1) === 'move-out' && (await connectionLimit(api, vhost)) === 0);
  const declared = new Set(inForm('new', record.queues, queues).map(({ name }) => name));
  const unused = new Set(
    doubtful.filter((name) => isClosed && declared.has(name) && !bound.has(name) && !hasMessages(queues, name)),
  );
  await run.each('deleting unconfirmed queues', [...unused], async (name) => {
    if (leaderless !== undefined || !(await hasLeader(run, vhost, name))) await isFound(deleteQueue(api, vhost, name));
  });
  return leaderless === undefined ? [] : doubtful.filter((name) => !unused.has(name));
}

/** Like `repairLeaders`, but waits for the queues that remain without one. Throws TimedOut. */
export const demandLeaders = (run: MigrationRun, vhost?: string): Promise<void> =>
  run.wait(async () => {
    const names = await repairLeaders(run, vhost);
    const { message: reason, hint = '' } = noLeaderError(names);
    return names.length === 0 || { reason, hint, left: names.length };
  });

/** Asks the replicas over HTTP, and leaves them time for an election. Undefined if the server does not tell. */
export async function hasLeader(run: MigrationRun, vhost: string, queue: string): Promise<boolean | undefined> {
  if (!hasFeature(run.version, 'quorum_status_over_http')) return undefined;
  const { clock, signal } = run.engine;
  for (const end = clock.now() + 8000; ; await clock.sleep(1000, signal)) {
    const states = (await quorumStatus(run.api, { vhost, queue }).catch(asUnknown))?.map((row) => row['Raft State']);
    if (states?.includes('leader')) return true;
    if (clock.now() >= end) return states && false;
  }
}

export const noLeaderError = (names: readonly string[]): CheckFailed =>
  new CheckFailed(`quorum queues have no leader, and their election failed: ${joinNames(names)}`, {
    hint: `A majority of the nodes with their replicas must be running. Check: ${commandToType('health')}`,
  });

/** Returns the quorum queues that have no leader even after an election; undefined if no node tool answers. */
export async function electLeaders({ engine }: MigrationRun, vhost: string): Promise<ReadonlySet<string> | undefined> {
  await engine.lock.check();
  const expression = `Parent = self(),
    Leads = fun(Id, Ms) -> element(1, catch ra:members(Id, Ms)) =:= ok end,
    Repair = fun(Id) -> Leads(Id, 2000) orelse begin catch ra:trigger_election(Id), Leads(Id, 10000) end end,
    Asked = [{element(4, amqqueue:get_name(Q)), spawn(fun() -> Parent ! {self(), catch Repair(amqqueue:get_pid(Q))} end)} ||
      Q <- rabbit_amqqueue:list(${binaryOf(vhost)}), amqqueue:get_type(Q) =:= rabbit_quorum_queue],
    io:put_chars([["line ", base64:encode(Name), 10] || {Name, Pid} <- Asked, receive {Pid, Has} -> Has =/= true end]).`;
  const lines = await linesFromAnyNode(engine.cluster, expression);
  if (!(lines instanceof CliError)) return new Set(lines.map((line) => Buffer.from(line, 'base64').toString()));
  engine.emit({
    event: 'note',
    message: `rabbitctl could not check that the new quorum queues have leaders: ${lines.message}`,
  });
  return undefined;
}
