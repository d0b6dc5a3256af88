import { type Banner, ListCommand, type Needs } from '../cli/base-command.ts';
import { columnsOf } from '../cli/flags/input.ts';
import type { NodeRow } from '../describe/node-list.ts';
import { folded } from '../format/prose.ts';
import { type Result, unknownCell } from '../format/result.ts';
import { visible } from '../format/visible.ts';
import { pickColumns } from '../lists/rows-over-http.ts';

const all: readonly (keyof NodeRow)[] = [
  ...(['name', 'state', 'version', 'uptime', 'memory_used', 'memory_limit', 'memory_percent'] as const),
  ...(['disk_free', 'disk_free_limit', 'connections', 'leaders', 'alarms', 'maintenance'] as const),
];
const columns = Object.fromEntries(all.map((name) => [name, name]));
const defaults = all.filter((name) => name !== 'memory_percent');

export default class ListNodes extends ListCommand<typeof ListNodes> {
  static override readonly section = 'cluster_management';
  static override summary = 'Lists the nodes with their state, version, memory, disk, connections, leaders and alarms';
  static override needs: Needs = { via: 'http', tag: 'monitoring' };
  static override guide = 'docs/monitor.md';
  static override wideColumns = all.join(' ');
  static override readonly formatter = 'table';
  // Per request: the statistics wait for a frozen node, and what does not arrive is shown as unknown.
  static override timeout = 10;
  static override args = { columns: columnsOf(all, defaults) };
  static override examples = [
    'rabbitctl list_nodes',
    'rabbitctl list_nodes name memory_percent connections --sort -connections',
  ];

  override validate(): void {
    pickColumns(columns, this.args.columns);
  }

  override banner(): Banner {
    return 'Listing nodes ...';
  }

  async run(): Promise<Result> {
    const { cluster, args, hiddenColumns, note, reportGap } = this.context;
    const names = pickColumns(columns, [...new Set(args.columns)]);
    const [{ listNodeRows }, { nodeTable }] = await Promise.all([
      import('../describe/node-list.ts'),
      import('../describe/node-table.ts'),
    ]);
    const { nodes, unknown } = await listNodeRows(cluster, names, reportGap);
    for (const line of unknown) note(folded(visible(`Warning: cannot show ${line}`)));
    const rows = nodes.map((node) => names.map((name) => node[name] ?? unknownCell));
    const printed = names.filter((name) => !hiddenColumns?.includes(name));
    const view = nodeTable(printed, printed.join() === defaults.join());
    return { kind: 'rows', columns: names, rows, streamed: false, view };
  }
}
