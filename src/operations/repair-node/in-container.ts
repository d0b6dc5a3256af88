// A container ends with its broker, and nothing can be run in it then. So a repair there stops only the application.

import { type Check, toVerdicts } from '../../checks/preflight/verdict.ts';
import type { JoiningNode } from '../../checks/survey/joining-and-leaving.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { nodeBroker } from '../../machines/broker/broker-service.ts';
import type { Repair } from '../../run-options/nodes.ts';

/** Returns the repair as it can be done on this node, or why it cannot. Throws if the node's container does not answer. */
export async function fitToContainer({ name, node }: Member, repair: Repair): Promise<Repair | Check> {
  const { cause, remedy } = repair;
  if (node.host.container === undefined || remedy === 'start' || remedy === 'rebuild-dead') return repair;
  if ((await nodeBroker(node.host, name).probe()).runner !== 'container') return repair;
  if (cause === 'empty') return { ...repair, inPlace: true };
  const advice =
    remedy === 'restart'
      ? 'If the changes on its side may be lost, restart it yourself. It then takes the database of the other side.'
      : 'Copy its volume if you need its data. Then start it with an empty volume, and repair it again.';
  const problem = `its data cannot be set aside, because ${node.host.name} ends with the broker`;
  return () => toVerdicts('broker', [{ level: 'blocker', node: name, problem, advice }], '');
}

/** --sync-cookie would have to restart the broker. */
export const cookieOfContainer =
  ({ member, machine, memberMachines }: JoiningNode): Check =>
  () => {
    const differs =
      machine?.cookie !== undefined && memberMachines.some(({ cookie }) => cookie && cookie !== machine.cookie);
    const problem = 'its Erlang cookie differs from that of the members';
    const advice = `Start ${member.node.host.name} with their cookie, for example in RABBITMQ_ERLANG_COOKIE, and try again.`;
    const found = differs ? [{ level: 'blocker', node: member.name, problem, advice } as const] : [];
    return toVerdicts(
      'cookie',
      found,
      'the same Erlang cookie everywhere',
      [machine, ...memberMachines].every((one) => one?.cookie),
    );
  };
