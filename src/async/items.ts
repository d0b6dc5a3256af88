/** A list that arrives in batches. */
export type Items<Item> = AsyncIterable<readonly Item[]>;

/** Collects all batches into one array. */
export async function collectItems<Item>(items: Items<Item>): Promise<readonly Item[]> {
  return (await Array.fromAsync(items)).flat();
}

/** Maps each batch as it arrives. */
export async function* mapBatches<Item, Made>(
  items: Items<Item>,
  transform: (batch: readonly Item[]) => readonly Made[],
): AsyncGenerator<readonly Made[], void> {
  for await (const batch of items) yield transform(batch);
}

/** Prefetches the first batch, so that an immediate failure is thrown here and not during printing. */
export async function prefetchFirstBatch<Item>(items: Items<Item>): Promise<Items<Item>> {
  const rest = items[Symbol.asyncIterator]();
  const first = await rest.next();
  return (async function* () {
    try {
      for (let next = first; !next.done; next = await rest.next()) yield next.value;
    } finally {
      await rest.return?.();
    }
  })();
}
