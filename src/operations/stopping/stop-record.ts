import { CheckFailed } from '../../errors.js';
import { runAsRabbitmq } from '../../ssh/as-rabbitmq.js';
import type { Baseline } from '../baseline.js';
import type { Member } from '../member.js';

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
}

/** Stored beside the data, so that it survives a reboot. */
export const stopRecordFile = '/var/lib/rabbitmq/rabbitctl-stop.json';

/** Parses a record. Returns undefined if it is missing or invalid. */
export function parseStopRecord(text: string | undefined): StopRecord | undefined {
  try {
    const record = JSON.parse(text ?? '') as Partial<StopRecord> | null;
    return record?.version === 1 && Array.isArray(record.order) ? (record as StopRecord) : undefined;
  } catch {
    return undefined;
  }
}

/** Writes the record atomically. Throws CheckFailed and the errors of `runAsRabbitmq`. */
export const writeStopRecord = (member: Member, record: StopRecord): Promise<void> =>
  runRecordScript(member, writeRecordScript, JSON.stringify(record));

/** Deletes the record once the cluster runs again. Throws like `writeStopRecord`. */
export const deleteStopRecord = (member: Member): Promise<void> => runRecordScript(member, 'rm -f -- "$1"');

async function runRecordScript({ name, node }: Member, script: string, input = ''): Promise<void> {
  const argv = ['sh', '-c', script, 'rabbitctl', stopRecordFile];
  const { code, stderr } = await runAsRabbitmq(node.host, argv, { deadline: 60_000, input });
  if (code === 0) return;
  throw new CheckFailed(`${stopRecordFile} cannot be written on the machine of ${name}`, {
    node: name,
    hint: stderr.trim(),
  });
}

// Two nodes on one machine write the same record concurrently.
const writeRecordScript = `
umask 077; new=$1.$$
cat > "$new" && sync "$new" && mv -f "$new" "$1"
`;
