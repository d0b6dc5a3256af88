// Any message can have its own TTL, and HTTP does not tell that one has expired. The brokers count it, from 3.10 on.

import { CliError } from '../../errors.ts';
import { linesFromAnyNode } from '../steps/broker-calls.ts';
import type { MigrationRun } from './migration-run.ts';

export interface Expiries {
  /** Differs after any broker has restarted. */
  readonly brokers: string;
  /** In all virtual hosts. */
  readonly messages: number;
}

/** True if so many messages have expired since `run.expiries`, while no broker failed. Each explains one shortfall. */
export async function haveExpired(run: MigrationRun, messages: number): Promise<boolean> {
  const before = run.expiries;
  if (before === undefined) return false;
  const now = await readExpiries(run);
  if (now?.brokers !== before.brokers || now.messages - before.messages < messages) return false;
  run.expiries = { ...before, messages: before.messages + messages };
  return true;
}

/** Undefined without the node tool. */
export async function readExpiries(run: MigrationRun): Promise<Expiries | undefined> {
  run.report('asking the brokers how many messages have expired');
  const expression = `Nodes = lists:sort([node() | nodes()]),
    Ask = fun(M, F, A) -> element(1, rpc:multicall(Nodes, M, F, A, 5000)) end,
    Counts = [N || #{} = All <- Ask(rabbit_global_counters, overview, []),
      #{messages_dead_lettered_expired_total := N} <- maps:values(All)],
    Brokers = {Ask(os, getpid, []), Ask(erlang, whereis, [rabbit_sup])},
    io:format("line ~b ~b~n", [erlang:phash2(Brokers), lists:sum(Counts)]).`;
  const lines = await linesFromAnyNode(run.engine.cluster, expression);
  const [, brokers, messages] = (!(lines instanceof CliError) && /^(\d+) (\d+)$/.exec(lines[0] ?? '')) || [];
  return brokers === undefined ? undefined : { brokers, messages: Number(messages) };
}
