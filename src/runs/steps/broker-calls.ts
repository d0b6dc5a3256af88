import type { Cluster } from '../../cluster/cluster.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { CheckFailed, CliError, Interrupted } from '../../errors.ts';
import type { NodeContext } from '../engine/node-turn.ts';
import { runCtlOrThrow } from './node-tool.ts';

export interface BrokerCalls<Item> {
  readonly items: readonly Item[];
  /** An Erlang expression that returns `ok` or `{ok, _}` on success. Pass names through `binaryOf` or `atomOf`. */
  readonly callOf: (item: Item) => string;
  /** The node that makes the calls. Default: any peer. */
  readonly on?: Member;
}

export interface CallOutcome<Item> {
  readonly item: Item;
  /** The broker's reason; undefined on success. */
  readonly failure: string | undefined;
}

export const binaryOf = (text: string): string => `base64:decode("${Buffer.from(text).toString('base64')}")`;

export const atomOf = (text: string): string => `binary_to_atom(${binaryOf(text)}, utf8)`;

/**
 * Makes a call in the broker for each item, many for each start of the node tool, and yields the outcomes of each start.
 * A call may be repeated after a lost connection. Throws Locked, CheckFailed and the errors of `Node.tool`.
 */
export async function* callInBatches<Item>(
  { engine, member, timeout }: NodeContext,
  { items, callOf, on }: BrokerCalls<Item>,
): AsyncGenerator<readonly CallOutcome<Item>[]> {
  const calls = items.map((item) => `fun() -> ${callOf(item)} end`);
  for (let done = 0; done < items.length;) {
    engine.signal.throwIfAborted();
    await engine.lock.check();
    const run = (via: Member) => runBatch(via, firstBatch(calls.slice(done)), timeout);
    const answers = await engine.stopwatch.waiting(() => (on ? run(on) : engine.fromPeers(member, run)));
    yield items
      .slice(done, done + answers.length)
      .map((item, at) => ({ item, failure: answers[at] === 'ok' ? undefined : answers[at] }));
    done += answers.length;
  }
}

/** Evaluates an expression on the first node that can. Returns what it prints after `line `, or the last failure. */
export async function linesFromAnyNode(cluster: Cluster, expression: string): Promise<readonly string[] | CliError> {
  let failure: CliError = new CheckFailed(`${cluster.name} lists no member`);
  for (const node of await cluster.members()) {
    try {
      const { stdout } = await runCtlOrThrow({ name: node.name, node }, ['eval', expression.replace(/\n\s*/g, ' ')]);
      return stdout.match(/(?<=^line ).+$/gm) ?? [];
    } catch (error) {
      if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
      failure = error;
    }
  }
  return failure;
}

/** The expression travels in one argument. */
const maxCharacters = 20_000;

/** A batch starts no call after this time, so that the run can show progress and obey Ctrl-C. */
const batchSeconds = 10;

function firstBatch(calls: readonly string[]): readonly string[] {
  let length = 0;
  return calls.filter((call) => {
    length += call.length;
    return length <= maxCharacters;
  });
}

/** Returns the answers of the calls that were made: at least one. */
async function runBatch({ name, node }: Member, calls: readonly string[], timeout: number): Promise<readonly string[]> {
  const expression = `Calls = [${calls.join(', ')}],
    End = erlang:monotonic_time(second) + ${batchSeconds},
    Outcome = fun({ok, _}) -> ok; ({error, Reason}) -> Reason; (Other) -> Other end,
    io:put_chars([io_lib:format("outcome ~0P~n", [Outcome(catch Call()), 12]) ||
      Call <- Calls, erlang:monotonic_time(second) < End]),
    calls_made.`.replace(/\n\s*/g, ' ');
  const deadline = (batchSeconds + timeout) * 1000;
  const { code, stdout, stderr } = await node.tool('rabbitmqctl', ['eval', expression], { quiet: true, deadline });
  const answers = stdout.match(/(?<=^outcome ).+$/gm);
  if (code === 0 && answers !== null) return answers;
  throw new CheckFailed(`the node tool could not change the queues on ${name} (code ${code})`, {
    node: name,
    hint: stderr.trim(),
  });
}
