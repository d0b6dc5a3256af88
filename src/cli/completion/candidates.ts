import { visible } from '../../format/visible.js';

/** A completion candidate: the whole word, including the typed prefix. */
export interface Candidate {
  readonly word: string;
  readonly description?: string;
}

export interface Candidates {
  readonly found: readonly Candidate[];
  /** Leaves path completion to the shell, which does it better. */
  readonly files?: 'files' | 'directories';
}

export const noCandidates: Candidates = { found: [] };

/** Returns the candidates with the typed prefix, except those with invisible or control characters. */
export const matchPrefix = (typed: string, words: Iterable<string>): Candidates => ({
  found: [...new Set(words)]
    .filter((word) => word.startsWith(typed) && visible(word) === word)
    .map((word) => ({ word })),
});
