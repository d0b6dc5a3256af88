import type { NodeView } from './views.js';

/** A node and its view of the cluster. `answers` is true if it responded at all, which proves that it runs. */
export interface Seeing {
  readonly name: string;
  readonly views: readonly NodeView[] | undefined;
  readonly answers: boolean;
}

/** A problem found by comparing the views of all nodes. Reported once, even if several nodes see it. */
export type Disagreement =
  /** The node's member list differs from the actual members. */
  | { readonly kind: 'members'; readonly node: string; readonly counts: readonly string[] }
  | { readonly kind: 'down'; readonly node: string }
  /** Both run, and this one does not see the other. */
  | { readonly kind: 'apart'; readonly node: string; readonly from: string };

/** Compares each node's view with the actual members. */
export function compareViews(nodes: readonly Seeing[], members: readonly string[]): readonly Disagreement[] {
  const wanted = members.toSorted();
  const answering = new Set(nodes.filter(({ answers }) => answers).map(({ name }) => name));
  const found = nodes.flatMap(({ name, views }) => (views === undefined ? [] : ofOne(name, views, wanted, answering)));
  return [...new Map(found.map((one) => [JSON.stringify(one), one])).values()];
}

function ofOne(
  name: string,
  views: readonly NodeView[],
  wanted: readonly string[],
  answering: ReadonlySet<string>,
): readonly Disagreement[] {
  const counts = views.map((one) => one.name).toSorted();
  return [
    ...(counts.join() === wanted.join() ? [] : [{ kind: 'members', node: name, counts } as const]),
    ...views.flatMap((one): readonly Disagreement[] => [
      ...(one.running ? [] : [notSeen(name, one.name, answering)]),
      ...one.partitions.map((other) => ({ kind: 'apart', node: one.name, from: other }) as const),
    ]),
  ];
}

/** A partitioned node may fail some requests: one answer proves that it runs. */
const notSeen = (by: string, node: string, answering: ReadonlySet<string>): Disagreement =>
  answering.has(node) ? { kind: 'apart', node: by, from: node } : { kind: 'down', node };
