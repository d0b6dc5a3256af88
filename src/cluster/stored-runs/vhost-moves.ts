// What `move-vhost` stores in both clusters. The source keeps its record, because its virtual host stays closed.

import { commandInCluster } from '../../text/advice.ts';
import { vhostMovesParameter } from './lock-record.ts';
import { unpacked } from './packed-records.ts';
import { checkStored } from './stored-version.ts';

export interface VhostMove {
  readonly vhost: string;
  readonly run: string;
  readonly role: 'source' | 'target';
  /** The names of the two clusters in the operator's config file. */
  readonly from: string;
  readonly to: string;
  /** The nodes of this cluster and of the other one. */
  readonly members: readonly string[];
  readonly peers: readonly string[];
  /** Present while a move refuses all connections, with the time (ms since 1970) and the limit before. */
  readonly closed?: { readonly since: number; readonly maxConnections?: unknown } | undefined;
  /** In the source: the target may serve, so no abort returns the messages. */
  readonly opened?: true;
  /** In the source: an abort has begun, and only another abort may continue. */
  readonly aborting?: true | undefined;
  /** Only the clean-up remains, or nothing. */
  readonly ended?: true;
}

/** Parses the global parameter, which may be absent. Omits what came with another cluster's definitions. Throws UnreadableRecord. */
export function parseVhostMoves<Move extends VhostMove>(value: unknown, members: readonly string[]): readonly Move[] {
  if (value === undefined) return [];
  const place = { origin: `global parameter ${vhostMovesParameter}`, hint: 'Restore it from exported definitions.' };
  const plain = unpacked(value, vhostMovesParameter);
  const { moves } = checkStored<{ moves: string }>(plain, { ...place, fields: { moves: 'string' } });
  return checkStored<{ moves: unknown[] }>(`{"moves":${moves}}`, { ...place, fields: { moves: 'array' } })
    .moves.map((move) => checkStored<Move>(move, { ...place, fields }))
    .filter((move) => move.members.some((name) => members.includes(name)));
}

const fields = { vhost: 'string', run: 'string', role: 'string', members: 'array', peers: 'array' } as const;

/** Says why a move has closed the virtual host. */
export function whyClosed({ role, from, to, opened, ended }: VhostMove): string {
  if (role === 'source' && opened) return `move-vhost has moved it to ${to}`;
  return ended ? `its move from ${from} was aborted` : `its move from ${from} to ${to} has not ended`;
}

/** Returns the command that opens a virtual host. It replaces all `limits`, so it repeats the others. */
export const openingCommand = (cluster: string, vhost: string, limits: object): string =>
  commandInCluster(cluster, 'set_vhost_limits', [JSON.stringify({ ...limits, 'max-connections': -1 })], { vhost });
