type Variables = Readonly<Record<string, string>>;

/** Prints named texts as `NAME BASE64` lines, the format in which they travel to and from the trial's scripts. */
export const printSections = (sections: Variables): string =>
  Object.entries(sections)
    .map(([name, text]) => `${name} ${Buffer.from(text).toString('base64')}\n`)
    .join('');

/** Reads `NAME BASE64` lines, and skips empty ones. */
export function parseSections(text: string): ReadonlyMap<string, string> {
  const rows = text.split('\n').flatMap((line) => (line === '' ? [] : [line.split(' ')]));
  return new Map(rows.map(([name = '', content = '']) => [name, Buffer.from(content, 'base64').toString()]));
}

/** Reads `NAME=VALUE` entries, and skips those whose name a shell cannot export. */
export const toVariables = (entries: readonly string[]): Variables =>
  Object.fromEntries(
    entries.flatMap((entry) => {
      const [, name, value = ''] = /^([A-Za-z_]\w*)=(.*)$/s.exec(entry) ?? [];
      return name === undefined ? [] : [[name, value]];
    }),
  );

/** Reads variables as systemctl prints them: `A=1 "B=two words" C=$'two\nlines'`. */
export function parseAssignments(text: string): Variables {
  const words = text.match(/(?:"(?:[^"\\]|\\.)*"|\$'(?:[^'\\]|\\.)*'|\S)+/gs) ?? [];
  const unquote = (_: string, double?: string, single?: string) =>
    (double ?? single ?? '').replace(/\\(.)/gs, (_, letter: string) => controls[letter] ?? letter);
  return toVariables(words.map((word) => word.replace(/"((?:[^"\\]|\\.)*)"|\$'((?:[^'\\]|\\.)*)'/gs, unquote)));
}

const controls: Variables = { n: '\n', t: '\t', r: '\r' };

/** Reads an EnvironmentFile of systemd. Unlike a shell, systemd expands nothing, and keeps blanks inside a bare value. */
export function parseEnvironmentFile(text: string): Variables {
  const pattern = /^[ \t]*(\w+)[ \t]*=[ \t]*(?:'([^']*)'|"((?:[^"\\]|\\.)*)"|((?:[^\n\\]|\\.)*))/gms;
  const escaped = (_: string, letter: string) => (letter === '\n' ? '' : letter);
  return toVariables(
    [...text.matchAll(pattern)].map(([, name, single, double, bare = '']) => {
      const value = single ?? double?.replace(/\\(["\\`$\n])/g, escaped) ?? bare.trimEnd().replace(/\\(.)/gs, escaped);
      return `${name}=${value}`;
    }),
  );
}
