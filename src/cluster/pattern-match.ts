/**
 * Matches a name bytewise, like the broker's PCRE. Returns undefined if JavaScript might interpret the pattern
 * differently or be slow.
 */
export function patternMatches(pattern: string, name: string): boolean | undefined {
  const [bytes, subject] = [pattern, name].map((text) => Buffer.from(text, 'utf8').toString('latin1')) as [
    string,
    string,
  ];
  if (/[\0-\x1f\x7f]/.test(bytes + subject)) return undefined;
  const tokens = [...bytes.matchAll(tokenPattern)].map(([found]) => found);
  if (tokens.join('') !== bytes) return undefined;
  // Whether a non-ASCII byte is a letter depends on character tables.
  if (/[\x80-\xff]/.test(bytes + subject) && /\\[wW]/.test(bytes)) return undefined;
  // Nested repetition can cause catastrophic backtracking.
  const unbounded = tokens.filter((part) => /^[*+{]/.test(part)).length;
  if (unbounded > 3 || (unbounded > 1 && /\)[*+{]/.test(bytes)) || /\(\?[=!].*\)[*+?{]/.test(bytes)) return undefined;
  try {
    return new RegExp(bytes).test(subject);
  } catch {
    return undefined;
  }
}

/** Syntax common to PCRE and JavaScript: escaped punctuation, \d, \w, plain classes, groups, quantifiers and literals. */
const tokenPattern =
  /\\[^A-Za-z0-9]|\\[dDwW]|\[\^?(?!\])(?:\\[^A-Za-z0-9]|\\[dDwW]|[^\]\\[])+\]|\((?:\?[:=!]|(?![?*]))|[|)^$.]|(?:[*+?]|\{\d{1,3}(?:,\d{0,3})?\})\??|[^\\[\](){}*+?|^$.]/g;
