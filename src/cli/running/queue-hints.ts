import { asUnknown, CheckFailed, type CliError, DataError, NotPermitted } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import { visible } from '../../format/visible.ts';
import { vhostsOfQueues } from '../../queues/queue-places.ts';
import { commandHere, commandToType, lines, optionToAdd } from '../../text/advice.ts';
import { joinFirst } from '../../text/first-few.ts';
import type { Invocation } from '../connecting/invocation.ts';
import type { AllVhostsFlag } from '../flags/scripts.ts';

/** Says on stderr which virtual host has the queues that a command has not found. Resolves to the exit code. */
export async function withQueueHints(
  work: Promise<number>,
  invocation: Invocation,
  outcome: () => { readonly isEmptyList: boolean; readonly byTool: boolean },
): Promise<number> {
  const { command, input, settings, terminal } = invocation;
  const { queue, queue_name, quorum_queue, stream } = input.args;
  const name = queue ?? queue_name ?? quorum_queue ?? stream;
  const code = await work.catch(async (error: unknown) => {
    const isRefusal = [DataError, CheckFailed, NotPermitted].some((kind) => error instanceof kind);
    const hint = isRefusal && typeof name === 'string' ? await whereQueueIs(invocation, name) : undefined;
    throw hint === undefined
      ? error
      : Object.assign(error as CliError, { hint: lines(hint, (error as CliError).hint) });
  });
  const { isEmptyList, byTool } = outcome();
  // A hint is not worth a prompt for the password.
  if (byTool && settings.nodes[0].api.password.value.from === 'prompt') return code;
  const flag: AllVhostsFlag | undefined = command.flags['all-vhosts'];
  const needsQueues = ['queues', 'bindings', 'consumers'].includes(flag?.objects ?? '');
  const hint =
    code === 0
      ? isEmptyList && needsQueues && (await whereQueuesAre(invocation))
      : typeof name === 'string' && (await whereQueueIs(invocation, name));
  if (hint) terminal.note(hint);
  return code;
}

/** After a command has failed, names the virtual hosts that have its queue, if this one has not. */
async function whereQueueIs(invocation: Invocation, queue: string): Promise<string | undefined> {
  const found = await elsewhere(invocation, queue);
  const [first] = found;
  if (first === undefined) return undefined;
  const option = first.startsWith('-') ? commandHere([`--vhost=${first}`]) : optionToAdd('-p', first);
  const where = `the virtual host${found.length === 1 ? '' : 's'} ${joinFirst(
    found.map((vhost) => `"${vhost}"`),
    5,
  )}`;
  return visible(`"${queue}" is in ${where}. Use ${found.length === 1 ? '' : 'one of them, as with '}${option}`);
}

/** After an empty list, names the virtual hosts that have queues, if this one has none. */
async function whereQueuesAre(invocation: Invocation): Promise<string | undefined> {
  const counts = new Map<string, number>();
  for (const vhost of await elsewhere(invocation)) counts.set(vhost, (counts.get(vhost) ?? 0) + 1);
  const fullest = [...counts].toSorted(([, one], [, other]) => other - one);
  if (fullest[0] === undefined) return undefined;
  const list = joinFirst(
    fullest.map(([vhost, count]) => `"${vhost}" has ${counted(count, 'queue')}`),
    5,
  );
  return [
    `The virtual host "${invocation.input.flags.vhost}" has no queues, but ${list}.`,
    `To list them: ${commandToType('list_queues', [], { vhost: fullest[0][0] })}`,
  ]
    .map(visible)
    .join('\n');
}

/** Finds nothing if the command's own virtual host is among them, or if HTTP does not tell. */
async function elsewhere({ cluster, input }: Invocation, name?: string): Promise<readonly string[]> {
  const vhosts = (await vhostsOfQueues(cluster.api, name).catch(asUnknown)) ?? [];
  return vhosts.includes(String(input.flags.vhost)) ? [] : vhosts;
}
