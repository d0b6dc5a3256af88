import { consumerColumns } from '../../../src/lists/columns/clients.ts';
import { awkward } from '../fixture-definitions.ts';
import { masks } from '../masks.ts';
import { direct, type Row } from '../row.ts';

const list = (...words: string[]): Row => ({ argv: ['list_consumers', '-p', awkward.vhost, ...words] });
const overHttp = Object.keys(consumerColumns).filter((column) => column !== 'channel_pid');

const plainColumns = ['queue_name', 'consumer_tag', 'ack_required', 'prefetch_count', 'active', 'activity_status'];

export const consumerRows: readonly Row[] = [
  // HTTP lacks pids (in the default columns), arguments of every type, and the groups of some formatters.
  direct(list()),
  direct(list(...overHttp)),
  // Later tools crash on the pid.
  direct({ ...list('--formatter', 'csv'), until: '4.1.5' }),
  direct({ ...list('--formatter', 'json'), mask: masks.pids }),
  direct({ ...list('--formatter', 'erlang'), mask: masks.pids }),
  ...['csv', 'json', 'table'].map((formatter) => list(...plainColumns, '--formatter', formatter)),
  direct(list(...plainColumns, '--formatter', 'erlang')),
  { ...list(...plainColumns, '--formatter', 'string'), asksTool: true },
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
