// Command lines for PowerShell and cmd.exe. A program cannot tell which of the two has started it.

/**
 * As the first word of a command line, this makes rabbitctl read `\xHH` in the other words as a byte. The two shells share
 * no spelling for characters such as `"`, `$` and `%`.
 */
const escapedOption = '--escaped';

/** Quotes `argv` for PowerShell and cmd.exe. If no quoting suits both, it quotes for PowerShell and says so. */
export function windowsLine(argv: readonly string[]): string {
  const [program = '', ...words] = argv;
  if (/^rabbit(ctl|mqctl|mq-\w+)$/.test(program) && words.some((word) => word === '' || word.match(changedOnItsWay)))
    return [program, escapedOption, ...words.map(escapeWord)].map(quoteForBoth).join(' ');
  if (!argv.some((word) => /["%`“”„\p{Cc}]|\$(?!$)|\\$|^$/u.test(word))) return argv.map(quoteForBoth).join(' ');
  return `in PowerShell: ${argv.map((word) => (isPlain(word) ? word : quoteForPowerShell(word))).join(' ')}`;
}

/** Like `windowsLine`, for an option that the user adds to a command of rabbitctl. */
export function windowsOption(option: string, value: string): string {
  if (!value.match(changedOnItsWay)) return `${option} ${quoteForBoth(value)}`;
  return `${escapedOption} as its first option and ${option} ${quoteForBoth(escapeWord(value))}`;
}

/** PowerShell drops the quotes of a word when it starts a batch file, such as npm's, so quotes do not protect `&|<>^`. */
const changedOnItsWay = /["%$`!&|<>^“”„\p{Cc}]|\\$/gu;

/** Windows PowerShell drops an empty word, so a NUL byte, which no argument can hold, stands for it. */
function escapeWord(word: string): string {
  const asBytes = (text: string) => Buffer.from(text).toString('hex').replace(/../g, '\\x$&');
  return (word || '\0').replace(new RegExp(`${changedOnItsWay.source}|\\\\(?=x[\\da-f]{2})`, 'gu'), asBytes);
}

/** Returns the words of a command line without `--escaped` and its escapes. */
export function unescapedWords(words: readonly string[]): readonly string[] {
  if (words[0] !== escapedOption) return words;
  const asText = (bytes: string) => Buffer.from(bytes.replaceAll('\\x', ''), 'hex').toString().replaceAll('\0', '');
  return words.slice(1).map((word) => word.replace(/(\\x[\da-f]{2})+/g, asText));
}

/** PowerShell takes `--` for itself, splits `-a.b`, and reads `a,b` as a list and `@a` as a variable. */
const isPlain = (word: string): boolean => /^(--?[a-z][\w-]*|[\w./][\w./:@+=-]*)$/i.test(word);

const quoteForBoth = (word: string): string => (isPlain(word) ? word : `"${word}"`);

export const quoteForPowerShell = (word: string): string => `'${word.replace(/['‘’‚‛]/g, '$&$&')}'`;

/** Returns a hint if a word looks like JSON from which a shell has removed the quotes, or left its own. */
export function changedJsonHint(words: readonly string[]): string | undefined {
  if (!words.some((word) => /^(--[\w-]+=)?('[{[]|\{[^"{}]*:|\{\\|\[[^"\]]*,)/.test(word))) return undefined;
  return String.raw`The shell may have changed the quotes of the JSON. Write it like this:
  cmd.exe:               "{""max-length"":10}"
  PowerShell from 7.3:   '{"max-length":10}'
  Windows PowerShell 5:  '{\"max-length\":10}'`;
}
