import { type StopRecord, stopRecordPlace } from '../../checks/survey/stopped-machine.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { CheckFailed } from '../../errors.ts';
import { wrapAsKeeper } from '../../machines/broker/broker-scripts.ts';
import { runAsOwner } from '../../ssh/sudo.ts';

/** Writes the record atomically. Throws CheckFailed and the errors of `runAsOwner`. */
export const writeStopRecord = (member: Member, record: StopRecord): Promise<void> =>
  runRecordScript(member, writeRecordScript, JSON.stringify(record));

/** Deletes the record once the cluster runs again. Throws like `writeStopRecord`. */
export const deleteStopRecord = (member: Member): Promise<void> => runRecordScript(member, 'rm -f -- "$1"');

async function runRecordScript({ name, node }: Member, script: string, input = ''): Promise<void> {
  const argv = ['sh', '-c', `${stopRecordPlace}set -- "$stop_record"\n${wrapAsKeeper(script)}`];
  const { code, stderr } = await runAsOwner(node.host, argv, { deadline: 60_000, input });
  if (code === 0) return;
  throw new CheckFailed(`the record of the stop cannot be written on the machine of ${name}`, {
    node: name,
    hint: stderr.trim(),
  });
}

// Two nodes on one machine write the same record concurrently.
const writeRecordScript = `
umask 077; new=$1.$$
mkdir -p "\${1%/*}" && cat > "$new" && sync "$new" && mv -f "$new" "$1"
`;
