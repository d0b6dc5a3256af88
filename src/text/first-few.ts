/** The line that counts what a list has left out, if anything. `hint` says where to see the rest. */
export const andMore = (left: number, indent = '', hint = ''): readonly string[] =>
  left > 0 ? [`${indent}and ${left} more${hint}`] : [];

/** `a, b and 3 more`. `total` is for names that are only the first ones already. */
export const joinFirst = (names: readonly string[], most: number, total = names.length): string =>
  [names.slice(0, most).join(', '), ...andMore(total - most)].join(' ');
