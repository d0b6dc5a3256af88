import { listed } from '../../checks/message-parts.js';
import { counted } from '../../format/prose.js';
import type { Afterwards } from '../membership/afterwards.js';
import { majorityOf } from '../membership/replicas.js';

/** Describes the members and fault tolerance: `then` in a plan, `now` after the run. */
export function afterwardsText(of: Afterwards, when: 'then' | 'now'): string {
  const { membersBefore, membersAfter } = of;
  const members = `Members: ${membersBefore.length} → ${membersAfter.length} (${listed(membersAfter)}).`;
  return [members, ...lossText(of, when === 'then' ? 'Then' : 'Now')].join(' ');
}

function lossText({ membersAfter, needsMajority, mayFail, noMajorityToSpare }: Afterwards, when: string) {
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
