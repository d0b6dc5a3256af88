import { runsTier } from '../runner/tiers.ts';
import { givenSuites } from './repacked.ts';

/**
 * The shared labs that test files need, in the form of RABBITCTL_LABS. Labs start before any test file is loaded, so
 * this reads the files' source text: `describeRows` needs every suite or the chosen ones, and `withLab` the suites that the file names.
 */
export function neededLabs(sources: readonly string[]): string {
  const chosen = process.env.RABBITCTL_SUITE ?? '';
  const compared = givenSuites.filter((suite) => chosenSuites()?.includes(suite));
  // One lab of trixie for each worker. For the other suites, a file waits until a lab is free.
  const available = {
    trixie: ['3:t', '3:tx', '3:ty'],
    bookworm: runsTier('all') ? ['3:b', '3:bx'] : ['3:b'],
    bullseye: ['1:l'],
    forky: ['1:f'],
    ...(runsTier('all') && { '3.12': ['1:ca'], '3.13': ['3:cb'], '4.1': ['1:cc'], '4.2': ['3:cd'] }),
    ...Object.fromEntries(
      compared.map((suite) => [suite, ['c', 'd', 'e'].map((letter) => `1:${prefixOf(letter, suite)}`)]),
    ),
    ...(givenSuites.includes(chosen) && { [chosen]: ['3:n', '3:nx', '3:ny'] }),
  };
  return Object.entries(available)
    .flatMap(([suite, labs]) => {
      const files = sources.filter((source) => needsSuite(source, suite));
      return labs.slice(0, files.length).map((lab) => `${suite}:${lab}`);
    })
    .join(',');
}

/** The entries of RABBITCTL_PARITY_SUITES, such as `4.4.2` or `bookworm:b`; undefined if it names none. */
export const chosenSuites = (): readonly string[] | undefined =>
  process.env.RABBITCTL_PARITY_SUITES?.match(/[^,]+/g) ?? undefined;

/** A prefix has only letters, so this spells the digits of a version as letters: `p` and 4.4.2 give `peec`. */
export const prefixOf = (first: string, version: string): string =>
  first + version.replaceAll('.', '').replace(/\d/g, (digit) => 'abcdefghij'.charAt(Number(digit)));

function needsSuite(source: string, suite: string): boolean {
  const chosen = chosenSuites();
  if (chosen && /\b(describeRows|chosenSuites)\(/.test(source)) return chosen.includes(suite);
  const isInTier = suite === 'trixie' || runsTier('ci');
  if (source.includes('describeRows(')) return isInTier;
  return [...source.matchAll(/\bwithLab\(\s*(?:'([\w.]+)')?/g)].some(([, literal]) => {
    const named = process.env.RABBITCTL_SUITE ?? literal;
    return named === undefined ? isInTier && source.includes(`'${suite}'`) : named === suite;
  });
}
