import { readFileSync } from 'node:fs';

/** The text of each script file by its path below src/, as JSON. Injected by the build; undefined when running from source. */
declare const RABBITCTL_SCRIPTS: string | undefined;

let built: Readonly<Record<string, string>> | undefined;

/**
 * Returns a program that runs on the nodes, such as `ssh/scripts/kill.sh`, between two line ends. Comment lines and a
 * shell script's indentation are omitted, because the text travels in a command line.
 * A shell script includes another with a line `. PATH`, which ShellCheck follows too. All paths start below src/.
 */
export function script(path: string): string {
  return `\n${linesOf(path).join('\n')}\n`;
}

function linesOf(path: string): readonly string[] {
  const omitted = path.endsWith('.erl') ? /^\s*(%|$)/ : /^\s*(#|$)/;
  const lines = read(path)
    .split('\n')
    .filter((line) => !omitted.test(line));
  if (!path.endsWith('.sh')) return lines;
  return lines
    .map((line) => line.trimStart())
    .flatMap((line) => (/^\. [\w/-]+\.sh$/.test(line) ? linesOf(line.slice(2)) : line));
}

function read(path: string): string {
  if (typeof RABBITCTL_SCRIPTS !== 'string') return readFileSync(new URL(`../${path}`, import.meta.url), 'utf8');
  built ??= JSON.parse(RABBITCTL_SCRIPTS) as Record<string, string>;
  const text = built[path];
  if (text === undefined) throw new Error(`the build has no script ${path}`);
  return text;
}
