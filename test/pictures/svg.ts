import type { IBufferCell, IBufferLine, Terminal } from '@xterm/headless';

const cell = { width: 8.4, height: 18 };
const margin = 14;
const [background, foreground] = ['#1c2128', '#d1d7e0'];
/** The eight ANSI colours. Their bright forms look the same. */
const palette = ['#768390', '#f47067', '#6bc46d', '#daaa3f', '#6cb6ff', '#dcbdfb', '#56d4dd', foreground];

/** Draws the terminal with its scrollback, or only the lines that match `excerpt`. Several empty lines become one. */
export function svgOf({ buffer: { active }, cols }: Terminal, title: string, excerpt = /^/): string {
  const all = Array.from({ length: active.length }, (_, row) => active.getLine(row) as IBufferLine);
  const isEmpty = (line?: IBufferLine) => line?.translateToString(true).trim() === '';
  const used = all.slice(0, all.findLastIndex((line) => !isEmpty(line)) + 1);
  const whole = used.filter((line, row) => !(isEmpty(line) && isEmpty(used[row - 1])));
  const isShown = (line?: IBufferLine) => excerpt.test(line?.translateToString(true) ?? '');
  const lines = whole.flatMap((line, row) => {
    if (isShown(line)) return [runsOf(line)];
    return isShown(whole[row - 1]) ? [isEmpty(line) && isShown(whole[row + 1]) ? [] : [omission]] : [];
  });
  const [width, height] = [cols * cell.width + 2 * margin, lines.length * cell.height + 2 * margin];
  const font = `font-family="'DejaVu Sans Mono',Menlo,Consolas,monospace" font-size="14"`;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" ${font} xml:space="preserve">`,
    `<title>${escaped(title)}</title>`,
    `<rect width="100%" height="100%" rx="8" fill="${background}"/>`,
    ...lines.flatMap((runs, row) => runs.map((run) => drawRun(run, margin + row * cell.height))),
    '</svg>\n',
  ].join('\n');
}

/** Adjacent cells with the same style. */
interface Run {
  readonly column: number;
  readonly style: string;
  readonly isInverse: boolean;
  text: string;
}

const omission: Run = { column: 0, style: `fill="${palette[0]}"`, isInverse: false, text: '…' };

function runsOf(line: IBufferLine): readonly Run[] {
  const runs: Run[] = [];
  for (let column = 0; column < line.length; column++) {
    const one = line.getCell(column) as IBufferCell;
    const [style, text, last] = [styleOf(one), one.getChars() || ' ', runs.at(-1)];
    if (last?.style === style) last.text += text;
    else runs.push({ column, style, isInverse: one.isInverse() !== 0, text });
  }
  return runs.filter(({ text, isInverse }) => isInverse || text.trim() !== '');
}

function styleOf(one: IBufferCell): string {
  const colour = one.isFgPalette() ? palette[one.getFgColor() % 8] : foreground;
  const [bold, dim] = [one.isBold() ? ' font-weight="bold"' : '', one.isDim() ? ' opacity=".65"' : ''];
  return `fill="${one.isInverse() ? background : colour}"${bold}${dim}`;
}

/** `textLength` keeps the columns aligned in any font. */
function drawRun({ column, style, isInverse, text }: Run, top: number): string {
  const pixels = (cells: number) => (cells * cell.width).toFixed(1);
  const [x, shown] = [(margin + column * cell.width).toFixed(1), text.trimEnd()];
  const box = `<rect x="${x}" y="${top}" width="${pixels([...text].length)}" height="${cell.height}" fill="${foreground}"/>`;
  const letters = `<text x="${x}" y="${top + 14}" textLength="${pixels([...shown].length)}" ${style}>${escaped(shown)}</text>`;
  return isInverse ? box + letters : letters;
}

const escaped = (text: string): string => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
