// Queues, virtual hosts and users may have names such as `--all`, which a node tool would read as options.

/** Builds the words of a node tool's command whose arguments or option values are names that users chose. */
export function toolWords(
  command: string,
  args: readonly string[],
  options: Readonly<Record<string, string>> = {},
): readonly string[] {
  const optionWords = Object.entries(options).flatMap(([name, value]) => toolOption(name, value));
  return args.some((word) => word.startsWith('-'))
    ? [command, ...optionWords, '--', ...args]
    : [command, ...args, ...optionWords];
}

/** Spells an option with its value. The tools accept a negative number as a separate word. */
export const toolOption = (name: string, value: string): readonly string[] =>
  /^-(?!\d+$)/.test(value) ? [`--${name}=${value}`] : [`--${name}`, value];

/** Adds options to a command's words, before any `--`. */
export function withToolOptions(words: readonly string[], ...options: readonly string[]): readonly string[] {
  return words.includes('--') ? words.toSpliced(words.indexOf('--'), 0, ...options) : [...words, ...options];
}
