import type { Flag } from './input.js';

/** The names and letters, with their dashes, of the options that take a value. */
export function valueOptionsOf(specs: Readonly<Record<string, Pick<Flag, 'type' | 'char'>>>): ReadonlySet<string> {
  return new Set(
    Object.entries(specs)
      .filter(([, spec]) => spec.type === 'option')
      .flatMap(([name, spec]) => (spec.char === undefined ? [`--${name}`] : [`--${name}`, `-${spec.char}`])),
  );
}

/** True if the next argument is the option's value, as for `--node`, `-n` and `-qn`. `-nx` includes its value. */
export function takesNextWord(word: string, valueOptions: ReadonlySet<string>): boolean {
  if (!isShortOptionGroup(word)) return valueOptions.has(word);
  const letters = [...word.slice(1)];
  return letters.findIndex((letter) => valueOptions.has(`-${letter}`)) === letters.length - 1;
}

/** Splits `-qn` into `-q` and `-n`, up to the first letter that takes a value. Other arguments stay unchanged. */
export function splitShortOptions(word: string, valueOptions: ReadonlySet<string>): readonly string[] {
  if (!isShortOptionGroup(word)) return [word];
  const letters = [...word.slice(1)];
  const valueIndex = letters.findIndex((letter) => valueOptions.has(`-${letter}`));
  return letters.slice(0, valueIndex === -1 ? undefined : valueIndex + 1).map((letter) => `-${letter}`);
}

const isShortOptionGroup = (word: string): boolean => /^-[^-=]{2,}$/.test(word);

/** Normalises `--apply_to` to `--apply-to`. Other arguments stay unchanged. */
export const normaliseDashes = (word: string): string => word.replace(/^--[^=]+/s, (name) => name.replaceAll('_', '-'));
