import { consumerColumns } from '../../../src/lists/columns/clients.ts';
import { awkward } from '../fixture-definitions.ts';
import { masks } from '../masks.ts';
import type { Row } from '../row.ts';

const list = (...words: string[]): Row => ({ argv: ['list_consumers', '-p', awkward.vhost, ...words] });
/** The node tool is needed for pids (in the default columns), for arguments of every type, and for grouped output. */
const byTool = (row: Row): Row => ({ ...row, asksTool: true });
const overHttp = Object.keys(consumerColumns).filter((column) => column !== 'channel_pid');

const plainColumns = ['queue_name', 'consumer_tag', 'ack_required', 'prefetch_count', 'active', 'activity_status'];

export const consumerRows: readonly Row[] = [
  byTool(list()),
  byTool(list(...overHttp)),
  byTool(list('--formatter', 'csv')),
  byTool({ ...list('--formatter', 'json'), mask: masks.pids }),
  byTool({ ...list('--formatter', 'erlang'), mask: masks.pids }),
  ...['csv', 'json', 'table'].map((formatter) => list(...plainColumns, '--formatter', formatter)),
  ...['erlang', 'string'].map((formatter) => byTool(list(...plainColumns, '--formatter', formatter))),
  list('queue_name', '-s'),
  list('consumer_tag', 'queue_name'),
  list('consumer_tag', 'queue_name', '--no-table-headers'),
  list('consumer_tag', 'queue_name', '--formatter', 'csv'),
  list('nonsense'),
  { argv: ['list_consumers', '-p', awkward.emptyVhost, 'queue_name'] },
  { argv: ['list_consumers', '-p', awkward.emptyVhost, 'queue_name', '--formatter', 'json'] },
  { argv: ['list_consumers', '-p', 'no such vhost', 'queue_name'] },
  { argv: ['list_consumers', '-p', 'no such vhost', 'queue_name', '--formatter', 'json'] },
];
