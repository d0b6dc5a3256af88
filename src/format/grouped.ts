/** A message and the nodes that share it. */
export interface Grouped<Said> {
  readonly said: Said;
  readonly nodes: readonly string[];
}

/** Merges identical messages about different nodes. `key` defines equality. */
export function groupByMessage<Said extends { readonly node?: string }>(
  all: readonly Said[],
  key: (said: Said) => unknown,
): readonly Grouped<Said>[] {
  const groups = new Map<string, { readonly said: Said; readonly nodes: string[] }>();
  for (const said of all) {
    const name = JSON.stringify(key(said));
    const group = groups.get(name) ?? { said, nodes: [] };
    if (said.node !== undefined) group.nodes.push(said.node);
    groups.set(name, group);
  }
  return [...groups.values()];
}
