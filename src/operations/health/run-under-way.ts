import { getGlobalParameter } from '../../api/global-parameters.js';
import type { ManagementApi } from '../../api/management-api.js';
import { isDeadHere, type LockRecord, lockParameter, lockRecordOf, mayStartBeside, thisOwner } from '../lock-record.js';
import { commandOf, type RunKind } from '../run-kind.js';
import { beatEvery } from '../run-lock.js';

/** A whole-cluster operation that has the lock of this cluster. */
export interface RunUnderWay {
  readonly run: string;
  /** The command name, such as `rolling-restart`. */
  readonly command: string;
  /** `silent`: the owner has sent no heartbeat for 30 s, or is dead. */
  readonly standing: 'at-work' | 'paused' | 'silent';
  readonly owner: LockRecord['owner'];
  readonly started: string;
  readonly node: string | undefined;
  readonly state: string | undefined;
}

/** Returns the run that holds the cluster lock, if any. Needs the policymaker tag. Throws API errors. */
export async function runUnderWay(api: ManagementApi, members: readonly string[]): Promise<RunUnderWay | undefined> {
  const held = lockRecordOf(await getGlobalParameter(api, lockParameter), members);
  if (held === undefined) return undefined;
  const { run, kind, owner, started, node, state } = held;
  const isSilent = isDeadHere(held) || Date.now() - Date.parse(held.heartbeat) > beatEvery * 3;
  const standing = held.paused ? 'paused' : isSilent ? 'silent' : 'at-work';
  return { run, command: commandOf[kind] ?? kind, standing, owner, started, node, state };
}

/**
 * True if the run is on another node, or past all nodes, and would wait for this one if it is down. start-node and
 * revive are then allowed.
 */
export function waitsFor({ command, node, state }: RunUnderWay, name: string): boolean {
  const kind = (Object.keys(commandOf) as RunKind[]).find((one) => commandOf[one] === command);
  return kind !== undefined && mayStartBeside({ kind, node, state }, name);
}

/** True if this user started the run on this machine: `resume` needs no --take-over. */
export function isOwnRun({ owner }: RunUnderWay): boolean {
  const { user, host } = thisOwner();
  return owner.user === user && owner.host === host;
}
