import { hostOf } from '../../config/addresses.ts';
import { containerOfNode } from '../../text/advice.ts';

/** What is wrong if a node's host name does not lead to its own machine. */
export interface StaleName {
  readonly problem: string;
  readonly advice: string;
}

/** Reads the line of scripts/own-name.sh. Undefined if the name is right, or if that is unknown. */
export function staleNameIn(node: string, output: string): StaleName | undefined {
  const [resolved, ...own] = /^OwnName=(.+)$/m.exec(output)?.[1]?.trim().split(' ') ?? [];
  if (resolved === undefined) return undefined;
  const host = hostOf(node);
  const where = containerOfNode(node) ? 'in its container' : 'on its machine';
  return {
    problem:
      resolved === 'nothing'
        ? `its own host name ${host} does not resolve ${where}`
        : `its own host name ${host} resolves to ${resolved} ${where}, which does not have that address`,
    advice: `Give ${host} its own address${own.length === 0 ? '' : ` (${own.join(' or ')})`} in DNS, or in /etc/hosts ${where} and on the other nodes.`,
  };
}
