/**
 * Returns the candidate most similar to `word`, or undefined. Prefers one a single edit away (insertion, deletion,
 * substitution or transposition), else requires a Jaro similarity of at least 0.77, like rabbitmqctl. Jaro alone would
 * suggest declare_queue for `delte_queue`.
 */
export function nearest(word: string, candidates: Iterable<string>): string | undefined {
  let best: string | undefined;
  let bestSimilarity = 0.77;
  for (const candidate of candidates) {
    const similarity = jaro(word, candidate) + (isOneEditApart(word, candidate) ? 1 : 0);
    if (similarity > bestSimilarity || (best === undefined && similarity === bestSimilarity)) {
      best = candidate;
      bestSimilarity = similarity;
    }
  }
  return best;
}

/** Edit distance 1, two neighbours swapped counted as one edit (optimal string alignment). */
export function isOneEditApart(one: string, other: string): boolean {
  let begin = 0;
  while (begin < one.length && one[begin] === other[begin]) begin++;
  let end = 0;
  while (end < Math.min(one.length, other.length) - begin && one.at(-1 - end) === other.at(-1 - end)) end++;
  const [left, right] = [one.slice(begin, one.length - end), other.slice(begin, other.length - end)];
  if (left.length <= 1 && right.length <= 1) return left !== right;
  return left.length === 2 && right.length === 2 && left[0] === right[1] && left[1] === right[0];
}

/** Returns the edit distance: insertions, deletions, substitutions and adjacent transpositions (optimal string alignment). */
export function editDistance(one: string, other: string): number {
  let [before, last]: number[][] = [[], Array.from({ length: other.length + 1 }, (_, column) => column)];
  for (let row = 1; row <= one.length; row++) {
    const line = [row];
    for (let column = 1; column <= other.length; column++) {
      const isSame = one[row - 1] === other[column - 1];
      const isSwap = one[row - 1] === other[column - 2] && one[row - 2] === other[column - 1];
      const costs = [at(last, column) + 1, at(line, column - 1) + 1, at(last, column - 1) + (isSame ? 0 : 1)];
      line.push(Math.min(...costs, ...(isSwap ? [at(before, column - 2) + 1] : [])));
    }
    [before, last] = [last, line];
  }
  return at(last, other.length);
}

const at = (line: readonly number[] | undefined, column: number): number => line?.[column] ?? Number.POSITIVE_INFINITY;

/** All candidates, those most like `word` first. */
export function sortBySimilarity(word: string, candidates: Iterable<string>): string[] {
  return [...candidates].toSorted((one, other) => jaro(word, other) - jaro(word, one) || one.localeCompare(other));
}

/** Jaro similarity, 0 to 1, as Elixir's String.jaro_distance counts it: one transposition is one step back in the longer word. */
export function jaro(left: string, right: string): number {
  if (left === right) return 1;
  const [one, other] = [[...left], [...right]];
  const [shorter, longer] = one.length < other.length ? [one, other] : [other, one];
  const positions = matches(shorter, longer);
  if (positions.length === 0) return 0;
  const transpositions = positions.filter((position, index) => position < (positions[index - 1] ?? 0)).length;
  const found = positions.length;
  return (found / one.length + found / other.length + (found - transpositions) / found) / 3;
}

/** Returns the positions of the shorter word's letters in the longer word, each used at most once. */
function matches(shorter: readonly string[], longer: readonly string[]): readonly number[] {
  const maxDistance = Math.floor(longer.length / 2) - 1;
  const used = new Set<number>();
  for (const [index, letter] of shorter.entries()) {
    const position = longer.findIndex(
      (candidate, at) => candidate === letter && Math.abs(at - index) <= maxDistance && !used.has(at),
    );
    if (position !== -1) used.add(position);
  }
  return [...used];
}
