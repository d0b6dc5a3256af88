import type { QueryableMember } from '../../cluster/stored-runs/member.ts';
import { checkStored, NewerRecord } from '../../cluster/stored-runs/stored-version.ts';
import { CheckFailed } from '../../errors.ts';
import { script } from '../../ssh/script.ts';
import { runAsOwner } from '../../ssh/sudo.ts';
import type { Baseline } from './baseline.ts';

/** Cluster facts read from a node's machine, whether or not the cluster runs. */
export interface StoppedMachine {
  /** The members in RabbitMQ's cluster_nodes.config; empty if that file is missing or outdated, as with Khepri. */
  readonly members: readonly string[];
  /** The nodes that ran when this one stopped, including itself; for a running node, those that run now. Mnesia only. */
  readonly ranWith: readonly string[];
  /** True if the metadata is in Khepri; undefined if unknown. */
  readonly khepri: boolean | undefined;
  /** The stop-cluster record; undefined if the stop finished and the node has started since. */
  readonly record: StopRecord | undefined;
  /** True if the data was restored and no start-cluster has finished since. Any run that it records dates from the backup. */
  readonly restored: boolean;
  /** The time of the machine's latest restore, in ms since 1970. */
  readonly restoredAt?: number;
  /** Set if this node's data was restored and no start-cluster has finished since. */
  readonly copy?: RestoredCopy;
  /** The nodes that `repair-node --gone` has shut out of this one. */
  readonly givenUp?: readonly string[];
}

export interface RestoredCopy {
  readonly directory: string;
  /** The node's last write before it was copied, in seconds since 1970. */
  readonly writtenAt: number;
  /** No broker has changed the data since the restore. */
  readonly isUnchanged: boolean;
  readonly isRamNode: boolean;
}

/** Inspects a node's data over SSH; the broker need not run. Throws the errors of `runAsOwner`. */
export async function readStoppedMachine({ name, node }: QueryableMember): Promise<StoppedMachine> {
  const argv = ['sh', '-c', stoppedScript, 'rabbitctl', name];
  const { stdout, stderr, code } = await runAsOwner(node.host, argv, { deadline: 60_000 });
  if (code !== 0)
    throw new CheckFailed(`the data of ${name} could not be checked`, { node: name, hint: stderr.trim() });
  const line = (key: string) =>
    stdout
      .split('\n')
      .find((text) => text.startsWith(`${key} `))
      ?.slice(key.length + 1);
  const flags = line('flags') ?? '';
  const storedRecord = parseStopRecord(line('record'));
  // The record may belong to another cluster that has a node on this machine and was stopped later.
  const record = storedRecord?.order.includes(name) ? storedRecord : undefined;
  // The second list holds the disc nodes. A RAM node has no schema file either, and streams also use `coordination`.
  const discNodes = namesIn(line('members')?.split(']')[1]);
  const isRamNode = discNodes.length > 0 && !discNodes.includes(name);
  const hasNoMnesia = line('mnesia') === 'none' && !isRamNode;
  const writtenAt = Number.parseFloat(line('written') ?? '');
  const copy = { directory: line('directory') ?? '', writtenAt, isUnchanged: line('changed') === undefined, isRamNode };
  const restoreTimes = [...stdout.matchAll(/^restored (\d+)$/gm)].map(([, seconds]) => Number(seconds) * 1000);
  const khepri = /\bkhepri_db\b/.test(flags) || hasNoMnesia ? true : flags === '' ? undefined : false;
  const currentRecord = record?.done === true && line('started') !== undefined ? undefined : record;
  const givenUp = [...stdout.matchAll(/^given-up (.+)$/gm)].map(([, lost = '']) => lost);
  const listed = namesIn(line('members'));
  // Khepri does not update the file. On 4.2, the reset before a join leaves one that lists only the node itself.
  const isOutdated = khepri === true && (listed.length === 1 || currentRecord !== undefined);
  return {
    members: isOutdated ? [] : listed,
    ranWith: namesIn(line('ran')),
    khepri,
    record: currentRecord,
    restored: line('restored') !== undefined,
    ...(restoreTimes.length > 0 && { restoredAt: Math.max(...restoreTimes) }),
    ...(Number.isFinite(writtenAt) && { copy }),
    ...(givenUp.length > 0 && { givenUp }),
  };
}

/** Returns the distinct node names in `{[rabbit@mq1,'rabbit@mq-2'],[…]}`. */
const namesIn = (text = ''): readonly string[] => [
  ...new Set([...text.matchAll(/[0-9A-Za-z_-]+@[0-9A-Za-z._:-]+/g)].map(([name]) => name)),
];

const stoppedScript = script('checks/survey/scripts/stopped-machine.sh');

/**
 * The record that stop-cluster writes to every machine, so that the cluster can be started from anywhere. Contains no
 * secrets.
 */
export interface StopRecord {
  readonly version: 1;
  readonly run: string;
  readonly cluster: string;
  /** User and host, such as `deploy on bastion`. */
  readonly by: string;
  readonly begun: string;
  /** Every member in the order in which they stop; those that were down before come first. */
  readonly order: readonly string[];
  /** True once all members are down; false during the stop or if it never finished. */
  readonly done: boolean;
  /** The state of the cluster before the stop. */
  readonly baseline?: Baseline;
  /** Set if `rolling-upgrade --all-at-once` stops the cluster. */
  readonly upgrade?: true;
}

/** Shell lines that set `stop_record` to the record's file, which survives a reboot. */
export const stopRecordPlace = script('checks/survey/scripts/stop-record-place.sh');

/** Parses a record. Returns undefined if it is missing or invalid. Throws NewerRecord. */
export function parseStopRecord(text: string | undefined): StopRecord | undefined {
  try {
    return checkStored<StopRecord>(text, { origin: 'the record of the last stop', fields: { order: 'array' } });
  } catch (error) {
    if (error instanceof NewerRecord) throw error;
    return undefined;
  }
}
