/** Requests at a time: enough to hide the distance, and few enough to spare a busy broker. */
export const requestsAtOnce = 8;

/**
 * Runs `work` for at most `atOnce` items at a time, and returns the results in the order of the items. After a failure
 * it starts no further item, waits for the running ones, and throws that failure.
 */
export async function mapSideBySide<Item, Made>(
  items: readonly Item[],
  work: (item: Item) => Promise<Made>,
  atOnce = requestsAtOnce,
): Promise<Made[]> {
  const results: Made[] = [];
  const failures: unknown[] = [];
  const waiting = items.entries();
  const worker = async () => {
    for (const [index, item] of waiting) {
      if (failures.length > 0) return;
      try {
        results[index] = await work(item);
      } catch (error) {
        failures.push(error);
      }
    }
  };
  await Promise.all(Array.from({ length: Math.min(items.length, Math.max(1, atOnce)) }, worker));
  if (failures.length > 0) throw failures[0];
  return results;
}

/** Like `Promise.all`, but waits for all, and throws the failure of the first in the list, whichever came first. */
export async function allInOrder<const All extends readonly unknown[]>(promises: All) {
  for (const outcome of await Promise.allSettled<readonly unknown[]>(promises))
    if (outcome.status === 'rejected') throw outcome.reason;
  return Promise.all(promises);
}
