import type { Measure } from './measure.ts';

/**
 * Runs the candidates in turn in each round, so that other load affects them equally. No round begins after `seconds`.
 * Returns each candidate's failed run if it has one, else its median run. Of two it takes the faster: the first is cold.
 */
export async function sideBySide<Run extends Measure>(
  candidates: Readonly<Record<string, () => Promise<Run>>>,
  { rounds, seconds = Number.POSITIVE_INFINITY }: { readonly rounds: number; readonly seconds?: number },
): Promise<Readonly<Record<string, Run>>> {
  const runs: Record<string, Run[]> = {};
  const end = performance.now() + seconds * 1000;
  for (let round = 0; round === 0 || (round < rounds && performance.now() < end); round++)
    for (const [name, run] of Object.entries(candidates)) runs[name] = [...(runs[name] ?? []), await run()];
  const pick = (all: readonly Run[]) =>
    all.find(({ code }) => code !== 0) ?? all.toSorted((one, other) => one.wall - other.wall)[(all.length - 1) >> 1];
  return Object.fromEntries(Object.entries(runs).map(([name, all]) => [name, pick(all) as Run]));
}
