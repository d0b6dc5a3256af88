import * as fc from 'fast-check';

/** The options of a property test. Every run tries the same cases, unless RABBITCTL_SEED selects others. */
export const seeded = (numRuns: number) => ({ seed: Number(process.env.RABBITCTL_SEED ?? 1), numRuns });

/** Lists of these items. */
export const listOf = <T>(items: readonly T[], maxLength: number, minLength = 0): fc.Arbitrary<T[]> =>
  fc.array(fc.constantFrom(...items), { minLength, maxLength, size: 'max' });

/** Texts that are joined from these pieces. */
export const textOf = (pieces: readonly string[], maxLength: number, minLength = 0): fc.Arbitrary<string> =>
  listOf(pieces, maxLength, minLength).map((chosen) => chosen.join(''));

/** Whole numbers, both ends included. */
export const between = (min: number, max: number): fc.Arbitrary<number> => fc.integer({ min, max });

/** Numbers to take modulo a length. They are spread evenly: fast-check would favour the first few. */
export const position = fc.noBias(fc.nat());

/** Cuts the bytes into chunks of these sizes, and repeats the sizes. At least one must be positive. */
export function* inChunks(bytes: Buffer, sizes: readonly number[]): Generator<Buffer> {
  for (let [start, index] = [0, 0]; start < bytes.length; index++) {
    const end = start + (sizes[index % sizes.length] ?? 1);
    yield bytes.subarray(start, end);
    start = end;
  }
}
