import { commandToType, containerOfNode } from '../../text/advice.ts';

type Names = readonly string[];

/** True if too few members run to remove another. With Mnesia, one of two nodes can still remove the other. */
export const hasLostMajority = (running: Names, members: Names, needsMajority: boolean): boolean =>
  running.length <= members.length / 2 && (members.length > 2 || needsMajority);

export const lostMajorityMessage = (running: Names, members: Names): string =>
  `the cluster has lost its majority: ${running.length} of ${members.length} members ${running.length === 1 ? 'runs' : 'run'}`;

/** The way out if the missing members never return. The first survivor stays. */
export function goneForGoodAdvice(survivors: Names, members: Names): string {
  const [stays = '', ...others] = survivors;
  const missing = members.filter((name) => !survivors.includes(name));
  if (containerOfNode(stays) !== undefined)
    return `Keep the volume of ${stays}. rabbitctl cannot make a container a cluster of one, so bring ${missing.join(' and ')} back with the old data.`;
  const command = commandToType('repair-node', [stays], { gone: members.filter((name) => name !== stays).join() });
  const giveUp = others.length === 0 ? '' : `, which also gives up ${others.join(' and ')}`;
  return `Only if ${missing.join(' and ')} ${missing.length === 1 ? 'is' : 'are'} gone for good, make ${stays} a cluster of one${giveUp}: ${command}`;
}
