import { DataError } from '../errors.ts';

/** Linux's limit for one argument (MAX_ARG_STRLEN). sshd passes the whole command to the login shell as one argument. */
const maxArgumentBytes = 128 * 1024 - 1;

/** A command's working directory and environment. */
export interface ShellEnvironment {
  readonly cwd?: string | undefined;
  readonly env?: Readonly<Record<string, string>> | undefined;
}

/**
 * Builds the shell command for an argv. All quoting in rabbitctl happens here. With `exec`, the command takes over the
 * login shell's pid and so leads the process group.
 * @throws DataError for a NUL byte, an invalid variable name, or more than 128 KiB.
 */
export function commandLine(argv: readonly string[], { cwd, env }: ShellEnvironment = {}): string {
  if (argv[0] === undefined || /^(-|$)/.test(argv[0]))
    throw new DataError(`"${argv[0] ?? ''}" is not a valid program name`);
  const variables = Object.entries(env ?? {}).map(([name, value]) => `${checkVariableName(name)}=${value}`);
  const words = variables.length > 0 ? ['env', ...variables, ...argv] : argv;
  const line = `${cwd === undefined ? '' : `cd ${quoteWord(asOperand(cwd))} && `}exec ${quoteWords(onOneLine(words))}`;
  if (Buffer.byteLength(line) > maxArgumentBytes) throw commandTooLong(Buffer.byteLength(line));
  return line;
}

/**
 * csh ends a quoted word at a line break and runs the next lines as commands. So a control character that no word has
 * stands for the line breaks, and sh puts them back.
 */
function onOneLine(argv: readonly string[]): readonly string[] {
  const text = argv.join('');
  const sign = [...lineSigns].find((one) => !text.includes(one));
  if (sign === undefined || !text.includes('\n')) return argv;
  return ['sh', '-fc', decodeScript, sign, ...argv.map((word) => word.replaceAll('\n', sign))];
}

const lineSigns = '\x1f\x1e\x1d\x1c\x19\x18\x17\x16\x15\x14\x12\x10';

/** Short, because Dropbear limits the line. The dot keeps the line breaks at the end of a word. */
const decodeScript =
  'IFS=$0;for _w do case $_w in *$0*)_w=$(printf "%s\\n" $_w.);_w=${_w%.};esac;set -- "$@" "$_w";shift;done;exec "$@"';

/** An argv as one list of shell words. Throws DataError when one holds a NUL byte. */
export function quoteWords(argv: readonly string[]): string {
  return argv.map(quoteWord).join(' ');
}

/** One shell word that every sh, bash, dash, zsh, ksh and fish reads back as `text`. Throws DataError for a NUL byte. */
export function quoteWord(text: string): string {
  if (text.includes('\0')) throw new DataError('an argument contains a NUL byte, which cannot be passed to a program');
  if (/^[A-Za-z0-9_./:@%+-][A-Za-z0-9_./:@%+=,-]*$/.test(text)) return text;
  // Backslash and ! go outside the quotes: inside them, fish unescapes backslashes and csh expands !.
  return `'${text.replace(/['\\!]/g, (character) => `'\\${character}'`)}'`;
}

/** Returns the error for an argument list that is too long. `bytes` is its length. */
export function commandTooLong(bytes: number | undefined): DataError {
  const size = bytes === undefined ? '' : ` (${bytes} bytes)`;
  return new DataError(`the command line is too long${size}`, {
    hint: `The host accepts at most ${maxArgumentBytes} bytes. Pass large values through a file or stdin.`,
  });
}

/** A directory called `-` or `-P` must not be read as an option of cd. */
function asOperand(directory: string): string {
  return directory.startsWith('-') ? `./${directory}` : directory;
}

function checkVariableName(name: string): string {
  if (/^[A-Za-z_][A-Za-z0-9_]*$/.test(name)) return name;
  throw new DataError(`"${name}" is not a valid environment variable name`);
}
