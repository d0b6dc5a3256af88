import { printJson } from '../../api/json.ts';
import { connectionLimit } from '../../api/limits.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { deleteGlobalParameter, getGlobalParameter } from '../../api/parameters.ts';
import { vhostMovesParameter } from '../../cluster/stored-runs/lock-record.ts';
import { putRecord } from '../../cluster/stored-runs/packed-records.ts';
import { parseVhostMoves, type VhostMove } from '../../cluster/stored-runs/vhost-moves.ts';
import type { MovedMessages } from '../../runs/records/event.ts';
import type { ExpectedCount } from '../../runs/vhosts/compare-counts.ts';
import type { AccessRecord } from '../../runs/vhosts/vhost-run.ts';

/** One cluster's part of a move. It is stored before each change that it describes, and holds no secrets. */
export interface MoveRecord extends VhostMove, AccessRecord {
  /** In the source, from before the first message moves: what the queues of the target must get. */
  readonly counted?: readonly ExpectedCount[] | undefined;
  /** In the source, once the target may serve: the fingerprints of the settings that the target has got. */
  readonly handedOver?: readonly string[] | undefined;
  /** In the source, with `handedOver`: the target had applications of its own, which the way back locks out. */
  readonly targetServed?: boolean | undefined;
  /** In the source: what the queues of the target got, and how many of these are more than `counted`. */
  readonly arrived?: { readonly messages: number; readonly surplus: number } | undefined;
  /** In the target: it served applications of its own before the run, so an abort opens it again. */
  readonly served?: boolean | undefined;
  /** In a target that served: the users of the source who had no permission there. */
  readonly newcomers?: readonly string[] | undefined;
  /** In the target, until a move opens it: the users whose permissions a rehearsal has copied. */
  readonly rehearsed?: readonly string[] | undefined;
  /** In the target, until a move opens it: an abort may have left messages of the source there. */
  readonly hasRest?: true | undefined;
  /** In the target: the messages that its queues had before the first one moved. An abort leaves them there. */
  readonly kept?: readonly { readonly name: string; readonly messages: number }[] | undefined;
  readonly hook?: 'begun' | 'done';
  readonly outageSeconds?: number;
  readonly moved?: MovedMessages;
  /** The finished move that had closed this virtual host. It is stored again unless this run opens it. */
  readonly earlier?: MoveRecord | undefined;
}

/** Throws UnreadableRecord and API errors. */
export const readRecords = async (api: ManagementApi, members: readonly string[]): Promise<readonly MoveRecord[]> =>
  parseVhostMoves<MoveRecord>(await getGlobalParameter(api, vhostMovesParameter), members);

/** The records are stored as text: brokers turn `{}` in a parameter into `[]`. */
export async function writeRecords(api: ManagementApi, records: readonly MoveRecord[]): Promise<void> {
  if (records.length === 0) await deleteGlobalParameter(api, vhostMovesParameter);
  else await putRecord(api, vhostMovesParameter, { version: 1, moves: printJson(records) });
}

export const keptIn = ({ kept = [] }: MoveRecord): ReadonlyMap<string, number> =>
  new Map(kept.map(({ name, messages }) => [name, messages]));

/** False if the operator has opened the virtual host by hand, or deleted it. */
export const isStillClosed = async (api: ManagementApi, { vhost, closed, access }: MoveRecord): Promise<boolean> =>
  closed !== undefined && (access !== undefined || (await connectionLimit(api, vhost)) === 0);
