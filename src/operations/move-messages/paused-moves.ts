import type { ManagementApi } from '../../api/management-api.ts';
import { deleteGlobalParameter, getGlobalParameter } from '../../api/parameters.ts';
import { type LockRecord, parsePausedMoves, pausedMovesParameter } from '../../cluster/stored-runs/lock-record.ts';
import { putRecord } from '../../cluster/stored-runs/packed-records.ts';
import { filteredPlanVersion, storedVersion } from '../../cluster/stored-runs/stored-version.ts';
import type { MovePlan } from './options.ts';

/** The values that a move had in its three global parameters when it paused. */
export interface PausedMove {
  readonly lock: LockRecord;
  readonly plan: MovePlan;
  readonly progress?: unknown;
}

/** In the order of their pauses. Throws DataError if the parameter is damaged, and API errors. */
export const readPausedMoves = async (api: ManagementApi): Promise<readonly PausedMove[]> =>
  parsePausedMoves(await getGlobalParameter(api, pausedMovesParameter)) as readonly PausedMove[];

export const readPausedMove = async (api: ManagementApi, run: string): Promise<PausedMove | undefined> =>
  (await readPausedMoves(api)).find(({ lock }) => lock.run === run);

/** Stores or removes the entry of a run. The caller must hold the cluster's lock. */
export async function writePausedMove(api: ManagementApi, run: string, move: PausedMove | undefined): Promise<void> {
  const moves = [...(await readPausedMoves(api)).filter(({ lock }) => lock.run !== run), ...(move ? [move] : [])];
  const version = moves.some(({ plan }) => plan.options.move?.filter) ? filteredPlanVersion : storedVersion;
  if (moves.length === 0) await deleteGlobalParameter(api, pausedMovesParameter);
  // As text, because brokers turn `{}` in a parameter into `[]`.
  else await putRecord(api, pausedMovesParameter, { version, moves: JSON.stringify(moves) });
}

export const describePausedMove = ({ lock, plan: { options } }: PausedMove): string =>
  `move ${lock.run} from queue ${options.move?.source} in vhost "${options.move?.vhost}" is paused`;
