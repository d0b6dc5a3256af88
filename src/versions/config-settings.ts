import type { VersionSpan } from './upgrade-path.ts';

/** A setting by its dotted name, its value, and the file that has it. Values may be secrets: they are compared, never shown. */
export interface Setting {
  readonly name: string;
  readonly value: string;
  readonly file: 'rabbitmq.conf' | 'advanced.config';
}

/** A setting that some versions treat differently from their predecessors. */
export interface ConfigRule extends VersionSpan {
  /** The dotted name: `frame_max` in rabbitmq.conf, `rabbit.frame_max` in advanced.config. */
  readonly key: RegExp;
  /** The keys as docs/reference/versions.md lists them. */
  readonly names: readonly string[];
  /** Selects the values that the target version `to` treats differently. Default: all. */
  readonly when?: (value: string, to: string) => boolean;
  readonly level: 'blocker' | 'warning';
  /** Message text that follows the setting's name. */
  readonly problem: string;
  readonly source: string;
}

/** Whether a value has a `$(VARIABLE)`, which only the broker can resolve. */
export const isInterpolated = (value: string): boolean => value.includes('$(');

/** All settings of both files. */
export const settingsOf = (files: Readonly<Record<Setting['file'], string>>): readonly Setting[] => [
  ...settingsOfConf(files['rabbitmq.conf']),
  ...settingsOfTerms(files['advanced.config']),
];

/** Parses the `key = value` lines of rabbitmq.conf, ignoring comments. As in the broker, the last value of a key wins. */
export function settingsOfConf(text: string): readonly Setting[] {
  const found = new Map<string, string>();
  for (const line of text.split(/\r?\n/)) {
    const [, key, value = ''] = /^\s*([^#=\s][^=]*?)\s*=\s*('[^']*'|.*?)\s*(?:#.*)?$/.exec(line) ?? [];
    if (key !== undefined) found.set(key, value.replace(/^'(.*)'$/, '$1'));
  }
  return [...found].map(([name, value]) => ({ name, value, file: 'rabbitmq.conf' }));
}

/**
 * Parses advanced.config. A name joins the first atoms of the enclosing tuples: `[{rabbit, [{frame_max, 4096}]}].`
 * yields `rabbit.frame_max`. The value is the following term, without whitespace and comments.
 */
export function settingsOfTerms(text: string): readonly Setting[] {
  const tokens = tokensOf(text);
  const found: Setting[] = [];
  const enclosingKeys: (string | undefined)[] = [];
  for (const [index, token] of tokens.entries()) {
    if (closes.has(token)) enclosingKeys.pop();
    if (!opens.has(token)) continue;
    const first = tokens[index + 1] ?? '';
    const isPair = token === '{' && isPlain(first) && tokens[index + 2] === ',';
    enclosingKeys.push(isPair ? unquoted(first) : undefined);
    if (!isPair) continue;
    const name = enclosingKeys.filter((part) => part !== undefined).join('.');
    found.push({ name, value: termAt(tokens, index + 3), file: 'advanced.config' });
  }
  return found;
}

const opens = new Set(['{', '#{', '[', '<<']);
const closes = new Set(['}', ']', '>>']);

/** Splits text into atoms, numbers, quoted strings, brackets and commas. Drops comments. */
function tokensOf(text: string): readonly string[] {
  const pattern = /%.*|"(?:[^"\\]|\\[\s\S])*"|'(?:[^'\\]|\\[\s\S])*'|<<|>>|#\{|=>|[{}[\],]|[^\s{}[\],"'%<>=]+/g;
  return [...text.matchAll(pattern)].map(([token]) => token).filter((token) => !token.startsWith('%'));
}

/** Returns the term at `start`: an atom, number or string, or everything up to the matching bracket. */
function termAt(tokens: readonly string[], start: number): string {
  let depth = 0;
  for (let end = start; end < tokens.length; end++) {
    const token = tokens[end] ?? '';
    if (opens.has(token)) depth++;
    if (closes.has(token)) depth--;
    if (depth <= 0) return tokens.slice(start, end + 1).join('');
  }
  return tokens.slice(start).join('');
}

/** An atom or a number. */
const isPlain = (token: string): boolean => /^['\w-]/.test(token);

const unquoted = (token: string): string => token.replace(/^'(.*)'$/, '$1');

/** Returns the mode of `cluster_partition_handling`, and its Erlang term if advanced.config sets it. */
export function partitionHandlingOf(settings: readonly Setting[]): {
  readonly mode: string;
  readonly term: string | undefined;
} {
  const lastOf = (key: string) => settings.findLast((setting) => setting.name === key)?.value;
  // advanced.config is read last.
  const term = lastOf('rabbit.cluster_partition_handling');
  return { term, mode: term ?? lastOf('cluster_partition_handling') ?? 'ignore' };
}

export const permitKey = (feature: string): string => `deprecated_features.permit.${feature}`;

/** Returns whether the settings permit a deprecated feature; undefined if they leave that to the version. */
export function permitOf(settings: readonly Setting[], feature: string): boolean | undefined {
  // The map in advanced.config replaces all keys of rabbitmq.conf.
  const map = settings.findLast(({ name }) => name === 'rabbit.permit_deprecated_features');
  const entries = map?.value.replaceAll("'", '').split(/[{},]/);
  return [true, false].find(
    (permit) =>
      entries?.includes(`${feature}=>${permit}`) ??
      settings.some(({ name, value }) => name === permitKey(feature) && value === String(permit)),
  );
}
