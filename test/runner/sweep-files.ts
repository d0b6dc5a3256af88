import { readdirSync, readFileSync } from 'node:fs';
import { tierOf } from './tiers.ts';

/** The test files that do more in the tier `all` than in CI, sorted. Paths begin with `test/`. */
export function allSweeps(): readonly string[] {
  const doesMore = (file: string) =>
    /\b(runsTier\(|describeRows\(|new UpgradeOperator\(|env\.RABBITCTL_SCHEDULES)/.test(readFileSync(file, 'utf8'));
  return readdirSync('test', { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.test.ts') && file !== 'runner/tiers.test.ts')
    .map((file) => `test/${file}`)
    .filter((file) => tierOf(file) === 'all' || doesMore(file))
    .toSorted();
}

/**
 * Selects files by the words of a command line: a share such as `1/7`, and parts of paths, which also set the order.
 * Throws if a word selects nothing.
 */
export function selectSweeps(files: readonly string[], words: readonly string[]): readonly string[] {
  const share = words.find((word) => /^\d+\/\d+$/.test(word)) ?? '1/1';
  const [number = 0, shares = 0] = share.split('/').map(Number);
  if (number < 1 || number > shares) throw new Error(`there is no share ${share}; the first of seven is 1/7`);
  const named = words
    .filter((word) => word !== share)
    .flatMap((word) => {
      const matching = files.filter((file) => file.includes(word));
      if (matching.length === 0) throw new Error(`no sweep has "${word}" in its path; --list shows them`);
      return matching;
    });
  // Neighbours take about equally long, so dealing them in turn gives even shares.
  const isInShare = (file: string) => files.indexOf(file) % shares === number - 1;
  return [...new Set(named.length > 0 ? named : files)].filter(isInShare);
}
