import type { Verdict } from '../../checks/preflight/verdict.ts';
import { inspectMachine } from '../../checks/survey/joining-and-leaving.ts';
import type { StartingNode } from '../../checks/survey/start-order.ts';
import { isMachineFailure } from '../../runs/reach/unreachable.ts';
import { commandToType } from '../../text/advice.ts';

/**
 * Warns if the cookie files that can be read differ. It neither blocks nor passes, because the settings of a node can
 * give it another cookie. It blocks only a node that was given up.
 */
export async function cookieWarnings(nodes: readonly StartingNode[]): Promise<readonly Verdict[]> {
  const reached = nodes.filter(({ problem }) => problem === undefined);
  if (reached.length < 2) return [];
  const hashes = await Promise.all(reached.map(readHash));
  const groups = [...new Set(hashes)]
    .filter((hash) => hash !== undefined)
    .map((hash) => reached.flatMap(({ name }, index) => (hashes[index] === hash ? [name] : [])).join(' and '));
  const shutOut = reached.flatMap(({ name, machine }, own) =>
    reached
      .filter((other, index) => hashes[index] !== hashes[own] || !listsAsMember(machine, other.name))
      .filter((other) => machine?.givenUp?.includes(other.name))
      .map(({ name: node }): Verdict => {
        const problem = `was given up by ${name}, and must stay down`;
        const advice = `Remove it from the config file, or start only the survivor: ${commandToType('start-node', [name])}`;
        return { check: 'cookie', level: 'blocker', node, problem, separator: '. ', advice };
      }),
  );
  if (shutOut.length > 0) return shutOut;
  if (groups.length < 2) return [];
  const problem = `the Erlang cookie files differ: one is on ${groups.join(', another on ')}. Nodes with different cookies cannot connect, unless a setting replaces the cookie file`;
  const advice = "Copy one .erlang.cookie to all machines first (owned by the broker's user, mode 400)";
  return [{ check: 'cookie', level: 'warning', problem, separator: '. ', advice }];
}

/** An equal cookie does not prove a join. Khepri does not update the file of members. */
const listsAsMember = (machine: StartingNode['machine'], name: string): boolean =>
  (machine?.khepri === false && machine.members.includes(name)) ||
  (machine?.record?.done === true && machine.record.order.includes(name));

async function readHash({ member }: StartingNode): Promise<string | undefined> {
  try {
    return (await inspectMachine(member, [])).cookie;
  } catch (error) {
    // With custom commands, the login may start a broker whose files it cannot read.
    if (isMachineFailure(error)) return undefined;
    throw error;
  }
}
