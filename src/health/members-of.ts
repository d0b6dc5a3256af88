import type { NodeAnswers } from './ask-nodes.js';

/**
 * Returns the member list that most nodes report. On a tie the longer list wins, because a reset node lists only
 * itself. Empty if no node answered.
 */
export function membersOf(nodes: readonly Pick<NodeAnswers, 'view'>[]): readonly string[] {
  const counts = new Map<string, { readonly names: readonly string[]; votes: number }>();
  for (const { view } of nodes) {
    if (view === undefined) continue;
    const names = view.flatMap(({ name }) => name ?? []).toSorted();
    const same = counts.get(names.join()) ?? { names, votes: 0 };
    same.votes += 1;
    counts.set(names.join(), same);
  }
  const ranked = [...counts.values()].toSorted((a, b) => b.votes - a.votes || b.names.length - a.names.length);
  return ranked[0]?.names ?? [];
}
