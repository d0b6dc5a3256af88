import { stripVTControlCharacters } from 'node:util';
import { CheckFailed, DataError, NoSuchUser } from '../../errors.ts';
import { nothing, type PassThroughResult } from '../../format/result.ts';
import type { Invocation } from '../connecting/invocation.ts';
import type { ExistenceFlag } from '../flags/scripts.ts';

// --if-exists and --if-not-exists. The command runs as usual and its refusal is judged afterwards: a check beforehand
// would race with other clients.

/** The node tool refused for a reason that the option accepts. */
class AcceptedRefusal extends Error {}

/** Runs a command, and reports success if the option accepts its refusal. Resolves to the exit code. */
export async function acceptingRefusals(invocation: Invocation, run: () => Promise<number>): Promise<number> {
  const { command, cluster, plan, terminal, input } = invocation;
  const option = givenOption(invocation);
  if (option === undefined) return run();
  try {
    return await run();
  } catch (error) {
    const isOverHttp = option.acceptsError(error) || (isRefusal(error) && option.accepts(error.message));
    if (!isOverHttp && !(error instanceof AcceptedRefusal)) throw error;
    if (isOverHttp) {
      const { requireVisibility } = await import('../../cluster/visibility.ts');
      const { vhost } = input.flags;
      await requireVisibility(cluster.api, 'vhost' in command.flags && typeof vhost === 'string' ? vhost : undefined);
    }
    if (!input.flags.quiet && !input.flags.silent)
      terminal.note(`Ignored because of --${option.name}: ${(error as Error).message}`);
    return plan.print(nothing, plan.namesNode ? { node: (await cluster.answering()).name } : {});
  }
}

/** Holds back the node tool's stderr until it has exited, and hands an accepted refusal to `acceptingRefusals`. */
export function watchingRefusal(tool: PassThroughResult, invocation: Invocation): PassThroughResult {
  const option = givenOption(invocation);
  if (option === undefined) return tool;
  return {
    ...tool,
    start: async (sink) => {
      let held: Uint8Array[] = [];
      try {
        const code = await tool.start((stream, chunk) =>
          stream === 'stdout' ? sink(stream, chunk) : void held.push(chunk),
        );
        const reason = refusalReason(Buffer.concat(held).toString());
        if (code === 0 || !option.accepts(reason)) return code;
        held = [];
        throw new AcceptedRefusal(reason);
      } finally {
        if (held.length > 0) await sink('stderr', Buffer.concat(held));
      }
    },
  };
}

function givenOption({ command, input }: Invocation) {
  const name = ['if-exists', 'if-not-exists'].find((option) => input.flags[option] === true);
  if (name === undefined) return undefined;
  const flag: ExistenceFlag | undefined = command.flags[name];
  return {
    name,
    accepts: (reason: string) => flag?.accepts?.some((pattern) => pattern.test(reason)) === true,
    acceptsError: (error: unknown) => flag?.acceptsError !== undefined && error instanceof flag.acceptsError,
  };
}

const isRefusal = (error: unknown): error is Error =>
  error instanceof DataError || error instanceof NoSuchUser || error instanceof CheckFailed;

/** Extracts the reason from a node tool's stderr, which is text or JSON and may begin with warnings. */
function refusalReason(stderr: string): string {
  const text = stripVTControlCharacters(stderr)
    .replace(/^((warning|sudo): .*\n|\n)*(Error:\s*)?/i, '')
    .trim();
  if (!text.startsWith('{"')) return text;
  try {
    const { message, error, reason } = JSON.parse(text) as Record<string, unknown>;
    const found = message ?? error ?? reason ?? text;
    return typeof found === 'string' ? found : JSON.stringify(found);
  } catch {
    // An Erlang tuple can begin like JSON.
    return text;
  }
}
