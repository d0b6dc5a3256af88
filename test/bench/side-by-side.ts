import type { Candidate, Measure } from './measure.ts';

export interface Row {
  readonly name: string;
  readonly candidates: Readonly<Record<string, Candidate>>;
  /** Runs before each candidate and is not measured. */
  readonly before?: () => Promise<unknown>;
  readonly rounds?: number;
  /** False if a run is too long to gain from a warm-up. */
  readonly warmUp?: boolean;
}

export interface Measured {
  readonly name: string;
  readonly rounds: number;
  readonly medians: Readonly<Record<string, Measure>>;
}

/** Runs the candidates in turn in each round, so that other load affects them equally. The first round is a warm-up. */
export async function sideBySide({ name, candidates, before, rounds = 21, warmUp = true }: Row): Promise<Measured> {
  const runs = new Map(Object.keys(candidates).map((candidate) => [candidate, [] as Measure[]]));
  for (let round = warmUp ? 0 : 1; round <= rounds; round++) {
    for (const [candidate, run] of Object.entries(candidates)) {
      await before?.();
      const measure = await run();
      if (round > 0) runs.get(candidate)?.push(measure);
    }
  }
  return { name, rounds, medians: Object.fromEntries([...runs].map(([candidate, all]) => [candidate, medianOf(all)])) };
}

function medianOf(all: readonly Measure[]): Measure {
  const middle = (field: keyof Measure) =>
    all.map((measure) => measure[field]).toSorted((a, b) => a - b)[all.length >> 1] ?? 0;
  return { wall: middle('wall'), processor: middle('processor'), peak: middle('peak') };
}
