import type { Term } from '../format/erlang/term.ts';
import { type Rows, unknownCell } from '../format/result.ts';
import { drawTable } from '../format/terminal-table.ts';
import { formatAge, formatBytes } from '../watch/format-numbers.ts';

/**
 * The table of `list_nodes` for a terminal. To fit 80 columns, a figure shares its cell with its limit, and among the
 * default columns `state` includes alarms and maintenance.
 */
export const nodeTable =
  (columns: readonly string[], areDefault: boolean): NonNullable<Rows['view']> =>
  (rows, options) => {
    const has = (...names: readonly string[]) => names.every((name) => columns.includes(name));
    const pairs = limits.filter(({ figure, limit }) => has(figure, limit));
    const joined = [...pairs.map(({ limit }) => limit), ...(areDefault ? ['alarms', 'maintenance'] : [])];
    const shown = columns.filter((column) => !joined.includes(column));
    const pairOf = (column: string) => pairs.find(({ figure }) => figure === column);
    const cells = rows.map((row) => {
      const get = (column: string) => row[columns.indexOf(column)];
      return shown.map((column): Term => {
        const [value = unknownCell, pair] = [get(column), pairOf(column)];
        if (column === 'state' && areDefault) return stateText(String(value), get('alarms'), get('maintenance'));
        if (typeof value !== 'number') return value;
        if (pair !== undefined) return `${briefSize(value)}/${briefSize(get(pair.limit))}`;
        if (/^(memory_(used|limit)|disk)/.test(column)) return formatBytes(value);
        return column === 'uptime' ? formatAge(value * 1000) : value;
      });
    });
    const titles = shown.map((column) => pairOf(column)?.title ?? (column === 'connections' ? 'conns' : column));
    return drawTable(titles, cells, options);
  };

const limits = [
  { figure: 'memory_used', limit: 'memory_limit', title: 'memory/max' },
  { figure: 'disk_free', limit: 'disk_free_limit', title: 'disk/min' },
];

/** `1.2G`, as `df -h` writes it. */
const briefSize = (bytes: Term | undefined): string =>
  typeof bytes === 'number'
    ? formatBytes(bytes)
        .replace(/ (.).*/, '$1')
        .replace(/(?<=\d\d)\.\d/, '')
    : 'unknown';

function stateText(state: string, alarms: Term | undefined, maintenance: Term | undefined): string {
  const troubles = [
    ...(state === 'down' ? [state] : []),
    ...(state !== 'down' && !Array.isArray(alarms) ? [state, 'alarms unknown'] : []),
    ...(Array.isArray(alarms) && alarms.length > 0 ? [`${alarms.join('+')} alarm`] : []),
    ...(maintenance === true ? ['maintenance'] : []),
  ];
  return troubles.join(', ') || state;
}
