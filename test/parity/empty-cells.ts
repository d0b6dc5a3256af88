/**
 * Empties those cells of `columns` in `ours` that are empty in the row of the same name in `theirs`. Both are lists with
 * one row a line, as a table, CSV or JSON.
 */
export function withSameEmptyCells(
  ours: string,
  theirs: string,
  columns: readonly string[],
  formatter: string,
): string {
  const { read, write } = formatter.startsWith('json') ? jsonRows : textRows(theirs, formatter === 'csv');
  const byName = new Map(theirs.split('\n').map((line) => [read(line)?.name, read(line)]));
  const emptied = (line: string) => {
    const row = read(line);
    const empty = columns.filter((column) => byName.get(row?.name)?.[column] === '');
    return empty.length === 0 ? line : write(line, { ...row, ...Object.fromEntries(empty.map((one) => [one, ''])) });
  };
  return ours.split('\n').map(emptied).join('\n');
}

type Cells = Readonly<Record<string, unknown>>;

const jsonRows = {
  read: (line: string): Cells | undefined => (/^,?\{/.test(line) ? JSON.parse(line.replace(/^,/, '')) : undefined),
  write: (line: string, row: Cells) => line.replace(/\{.*/s, () => JSON.stringify(row)),
};

function textRows(text: string, isCsv: boolean) {
  const [quote, separator] = isCsv ? ['"', '","'] : ['', '\t'];
  const split = (line: string) => line.slice(quote.length, line.length - quote.length).split(separator);
  const header =
    text
      .split('\n')
      .map(split)
      .find((cells) => cells.includes('name')) ?? [];
  return {
    read(line: string): Cells | undefined {
      const cells = split(line);
      return cells.length === header.length
        ? Object.fromEntries(header.map((name, at) => [name, cells[at]]))
        : undefined;
    },
    write: (_: string, row: Cells) => `${quote}${Object.values(row).join(separator)}${quote}`,
  };
}
