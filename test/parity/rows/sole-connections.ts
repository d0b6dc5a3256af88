import { ctl, type Row } from '../row.ts';
import { takeLease } from '../sole-connection.ts';

const status = (...words: string[]): Row => ({ argv: ['sole_connection_status', ...words], since: '4.4.0' });
const forceDelete = (...words: string[]): Row => ({ argv: ['sole_connection_force_delete', ...words], since: '4.4.0' });
const json = ['--formatter', 'json'];
const leased = { setup: [ctl('eval', takeLease)], code: 0 };
const isGone = { probes: [ctl('sole_connection_force_delete', 'billing')] };
/** Each lease adds to the Raft log. */
const indexes = { columns: ['Last Log Index', 'Last Written', 'Last Applied', 'Commit Index'], text: /\d+ */g };

/** The first rows need a node on which no client has asked for a sole connection. */
export const soleConnectionRows: readonly Row[] = [
  { ...status(), name: 'sole_connection_status before the first lease', code: 70 },
  { ...forceDelete('billing'), name: 'sole_connection_force_delete before the first lease', code: 70 },
  { ...status(), ...leased, mask: indexes },
  { ...status(...json), ...leased, mask: indexes, tool: 'rabbitmq-diagnostics' },
  { ...status('surplus'), code: 64 },
  { ...forceDelete('billing'), ...leased, ...isGone },
  { ...forceDelete('billing', ...json), ...leased, ...isGone },
  { ...forceDelete('billing', '-p', 'nowhere'), ...leased, ...isGone, code: 64 },
  { ...forceDelete(), code: 64 },
];
