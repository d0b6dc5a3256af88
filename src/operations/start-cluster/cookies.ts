import { commandToType } from '../../advice.js';
import type { Verdict } from '../../checks/preflight/verdict.js';
import { inspectMachine } from '../../checks/survey/joining-and-leaving.js';
import type { StartingNode } from '../../checks/survey/start-order.js';
import { isMachineFailure } from '../../runs/nodes/unreachable.js';

/**
 * Warns if the cookie files that can be read differ. It neither blocks nor passes, because the settings of a node can
 * give it another cookie. It blocks only a node that a new cookie has shut out.
 */
export async function cookieWarnings(nodes: readonly StartingNode[]): Promise<readonly Verdict[]> {
  const reached = nodes.filter(({ problem }) => problem === undefined);
  if (reached.length < 2) return [];
  const hashes = await Promise.all(reached.map(readHash));
  const groups = [...new Set(hashes)]
    .filter((hash) => hash !== undefined)
    .map((hash) => reached.flatMap(({ name }, index) => (hashes[index] === hash ? [name] : [])).join(' and '));
  if (groups.length < 2) return [];
  const shutOut = reached.flatMap(({ name, machine }, own) =>
    reached
      .filter((other, index) => machine?.givenUp?.includes(other.name) && hashes[index] !== hashes[own])
      .map(({ name: node }): Verdict => {
        const message = `was given up by ${name}, and must stay down. Remove it from the config file, or start only the survivor: ${commandToType('start-node', [name])}`;
        return { check: 'cookie', level: 'blocker', node, message };
      }),
  );
  if (shutOut.length > 0) return shutOut;
  const message = `the Erlang cookie files differ: one is on ${groups.join(', another on ')}. Such nodes cannot connect, unless their settings give the cookie. Copy one .erlang.cookie to all machines first (owned by the broker's user, mode 400)`;
  return [{ check: 'cookie', level: 'warning', message }];
}

async function readHash({ member }: StartingNode): Promise<string | undefined> {
  try {
    return (await inspectMachine(member, [])).cookie;
  } catch (error) {
    // With custom commands, the login may start a broker whose files it cannot read.
    if (isMachineFailure(error)) return undefined;
    throw error;
  }
}
