/** One category of a node's memory use. */
export interface MemoryCategory {
  readonly name: string;
  readonly bytes: number;
  /** Fraction of the largest total; the shares may add up to more than 1 (rabbitmq_cli `core/memory.ex`). */
  readonly share: number;
}

/** The categories of a node's `memory`, as HTTP gives it, the largest first. */
export function memoryCategories(memory: Readonly<Record<string, unknown>>): readonly MemoryCategory[] {
  const { total, strategy: _, ...categories } = memory;
  const totals = typeof total === 'object' && total !== null ? Object.values(total as Record<string, number>) : [];
  const largestTotal = Math.max(...totals, 1);
  return Object.entries(categories)
    .flatMap(([name, bytes]) => (typeof bytes === 'number' ? [{ name, bytes, share: bytes / largestTotal }] : []))
    .toSorted((one, other) => other.bytes - one.bytes);
}
