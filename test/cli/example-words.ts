import { splitBashLine } from '../../src/cli/completion/run-completion.ts';

/** Extracts the arguments of each `rabbitctl` in a shell line: after pipes, in `<(…)` and `"$(…)"`, before `>`. */
export function commandLinesIn(example: string): readonly (readonly string[])[] {
  const { words } = splitBashLine(`${example.replace(/"\$(\(.*\))"/, '<$1')} `);
  const starts = words.flatMap((word, index) => (/^(<\()?rabbitctl$/.test(word) ? [index] : []));
  return starts.map((start) => {
    const rest = words.slice(start + 1);
    const end = rest.findIndex((word) => ['|', '>', '<', '&&', ';'].includes(word));
    return rest
      .slice(0, end === -1 ? undefined : end)
      .map((word) => (word.endsWith(')') && words[start]?.startsWith('<(') ? word.slice(0, -1) : word));
  });
}
