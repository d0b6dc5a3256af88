import { joinNames } from '../../checks/message-parts.js';
import { counted } from '../../format/prose.js';
import type { FaultTolerance } from '../membership/afterwards.js';
import { majorityOf } from '../membership/replicas.js';

/** Describes the members and fault tolerance: `then` in a plan, `now` after the run. */
export function afterwardsText(afterwards: FaultTolerance, when: 'then' | 'now'): string {
  const { membersBefore, membersAfter } = afterwards;
  const members = `Members: ${membersBefore.length} → ${membersAfter.length} (${joinNames(membersAfter)}).`;
  return [members, ...faultToleranceText(afterwards, when === 'then' ? 'Then' : 'Now')].join(' ');
}

function faultToleranceText({ membersAfter, needsMajority, mayFail, noMajorityToSpare }: FaultTolerance, when: string) {
  if (mayFail === undefined || noMajorityToSpare === undefined) {
    return [`It is not known how many nodes may fail ${when.toLowerCase()}: the queues could not be listed.`];
  }
  if (mayFail > 0) {
    return [`${when} ${counted(mayFail, 'node')} may fail, and the cluster and every replicated queue stay available.`];
  }
  const { count, names } = noMajorityToSpare;
  const size = membersAfter.length;
  const needed = needsMajority ? majorityOf(size) : 1;
  return [
    `${when} no node may fail.`,
    ...(needed === size ? [`The cluster needs ${size === 1 ? 'its only node' : `all ${size} nodes`}.`] : []),
    ...(count === 0
      ? []
      : [
          `${count === 1 ? '1 quorum queue or stream has' : `${count} quorum queues and streams have`} no replica to spare: ${shortened(names, count)}.`,
        ]),
  ];
}

const shortened = (names: readonly string[], count: number): string =>
  names.slice(0, 5).join(', ') + (count > 5 ? ` and ${count - 5} more` : '');
