import type { RunFinding } from '../../checks/preflight/verdict.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { QueryableMember } from '../../cluster/stored-runs/member.ts';
import { collectFacts } from '../../diagnosis/collect-facts.ts';
import { hasBroker, type NodeFacts, ownMembers, runs } from '../../diagnosis/facts.ts';
import { compareData } from '../../diagnosis/sides.ts';
import { brokerUnit } from '../../machines/broker/broker-service.ts';
import { commandOnMachine, commandToType, lines } from '../../text/advice.ts';
import { runStage } from './stand-alone.ts';

/** Looks for the lost nodes from this machine and, if its runtime answers, from the survivor. Changes nothing. */
export async function checkGone(cluster: Cluster, { name, node }: QueryableMember, gone: readonly string[]) {
  const facts = await collectFacts(cluster, [name, ...gone]);
  const survivor = facts.find((one) => one.name === name) ?? { name };
  const canAsk = runs(survivor) || survivor.runtime !== undefined;
  const answering = canAsk ? (await runStage(node, gone, 'look')).answering : [];
  return { survivor, facts, canAsk, answering };
}

/** Says why the survivor must not give up these nodes. It reaches `answering`. Once it `mayBeForced`, none may return. */
export function goneBlockers(
  survivor: NodeFacts,
  facts: readonly NodeFacts[],
  gone: readonly string[],
  answering: readonly string[],
  mayBeForced = false,
): readonly RunFinding[] {
  const unnamed = ownMembers(survivor).filter((name) => name !== survivor.name && !gone.includes(name));
  const problem = 'is a member too. The result is a cluster of one, so --gone must name every other member';
  return [
    ...unnamed.map((node): RunFinding => ({ level: 'blocker', node, problem })),
    ...gone.flatMap(
      (name) =>
        signOfLife(
          facts.find((one) => one.name === name) ?? { name },
          survivor,
          answering.includes(name),
          mayBeForced,
        ) ?? [],
    ),
  ];
}

function signOfLife(
  node: NodeFacts,
  survivor: NodeFacts,
  answersSurvivor: boolean,
  mayBeForced: boolean,
): RunFinding | undefined {
  const { name, machine } = node;
  const blocker = (problem: string, advice?: string): RunFinding => ({ level: 'blocker', node: name, problem, advice });
  if (answersSurvivor || hasBroker(node)) {
    const look = `To see why it is cut off: ${commandToType('doctor', [name])}`;
    const stop = `To give it up, stop it, ${commandOnMachine(name, ['systemctl', 'stop', machine?.unit ?? brokerUnit])}`;
    return blocker('still answers, so it is not gone', lines(!mayBeForced && look, stop));
  }
  if (machine === undefined) {
    if (node.isSilent) return undefined;
    return {
      ...blocker(`may still have its data, because its machine cannot be checked: ${node.unseen}`),
      override: 'unreached-node',
    };
  }
  if (machine.data === undefined || compareData(node, [survivor]) === 'different') return undefined;
  const mayStart = !(mayBeForced || machine.damaged || survivor.machine?.givenUp?.includes(name));
  const advice = lines(
    mayStart && `Start it, which loses nothing: ${commandToType('start-node', [name])}`,
    `To give it up, move its data away, ${commandOnMachine(name, ['mv', '-T', machine.directory, `${machine.directory}.gone`])}`,
  );
  return blocker('is stopped, but its machine answers and has its data, so it could return', advice);
}
