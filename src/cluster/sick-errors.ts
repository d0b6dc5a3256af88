import { NotOverHttp, Unavailable } from '../errors.ts';
import { commandToType } from '../text/advice.ts';
import type { Node } from './cluster.ts';
import type { Sight } from './sight.ts';

export const healthAdvice = (): string => `To see what is wrong: ${commandToType('health')}`;

/** The member answers, but this request waits for a peer. No other member would answer it sooner. */
export class WaitsForPeer extends NotOverHttp {
  readonly member: Node;
  readonly sight: Sight;

  constructor(member: Node, sight: Sight) {
    const [verb, subject] = sight.awaited.length === 1 ? ['hangs or is', 'it knows'] : ['hang or are', 'they know'];
    super(
      `${sight.awaited.join(' and ')} ${verb} cut off from ${member.name}, so the answer lacks what only ${subject}`,
      {
        hint: `The other nodes stop waiting for a silent node after about a minute (net_ticktime).\n${healthAdvice()}`,
      },
    );
    this.member = member;
    this.sight = sight;
  }
}

/** The member lacks a majority, which another member has. No write has been sent. */
export class InMinority extends Unavailable {
  constructor(node: string) {
    super(`${node} is cut off from the majority of its cluster`, { node, hint: healthAdvice() });
  }
}

export const minorityGap = (node: string, { members, missing }: Sight): Unavailable =>
  new Unavailable(
    `${node} sees only ${members.length - missing.length} of ${members.length} members, so its answer may be outdated or incomplete: ${missing.join(' and ')} may be running in another partition`,
    { node, hint: healthAdvice() },
  );
