import { never } from '../async/clock.ts';
import { type Branch, failure } from '../checks/doctor-item.ts';
import { silenceOfMachine } from '../checks/facts/silent-nodes.ts';
import { askNodes, type NodeAnswers } from '../checks/facts/snapshot.ts';
import type { InspectedMachine } from '../checks/machine/machine-inspection.ts';
import { hangingAdvice, hangs } from '../checks/nodes/reach.ts';
import type { Node } from '../cluster/cluster.ts';
import { commandToType, lines } from '../text/advice.ts';

type SilentNodes = ReadonlyMap<string, NodeAnswers>;

/** Finds the nodes that hang, are silent, or wait for such a node. Each further question would wait for its timeout. */
export async function findSilent(nodes: readonly Node[]): Promise<SilentNodes> {
  const silent = (await askNodes(nodes)).filter((one) => hangs(one) || one.isMissed || one.sight);
  return new Map(silent.map((one) => [one.name, one]));
}

/** Resolves only if the node's machine is silent too. The login has been under way since the first request. */
export async function ifMachineSilent(node: Node, silent: Promise<SilentNodes>): Promise<InspectedMachine> {
  const error = await silenceOfMachine(node, (await silent).get(node.name) ?? {}, 1000);
  return error === undefined ? never() : { items: [failure('SSH', error.message, error.hint)] };
}

/** Takes the place of the checks of HTTP. */
export function silentBranch(answers: NodeAnswers): Branch {
  const { name, node, problem, sight } = answers;
  const examine = sight?.awaited.map((peer) => `Examine ${peer}: ${commandToType('doctor', [peer])}`);
  const item = hangs(answers)
    ? failure('HTTP', 'the node hangs: its port accepts connections but does not answer', hangingAdvice(name))
    : failure(
        'HTTP',
        `${sight ? 'the node answers, but ' : ''}${problem?.message}`,
        examine ? lines(...examine) : problem?.hint,
      );
  return { title: `HTTP from here, ${node.api.url}`, items: [item] };
}
