import { open, stat } from 'node:fs/promises';
import type { Clock } from '../../async/clock.ts';
import type { Member, QueryableMember } from '../../cluster/stored-runs/member.ts';
import { CheckFailed, TimedOut } from '../../errors.ts';
import { runAsKeeper, withBrokerPaths } from '../../machines/broker/broker-scripts.ts';
import { runAsOwner } from '../../ssh/sudo.ts';
import { readingFile } from '../../system/file-error.ts';
import { megabytes } from '../../text/quantities.ts';
import {
  appendScript,
  dataHome,
  dataLocationScript,
  deleteMarkersScript,
  isRestoredScript,
  listPreviousDataScript,
  replaceDataScript,
  uploadedBytesScript,
} from './node-data-scripts.ts';

/** A local archive of a node's data, and the checksum that the upload must have before it is unpacked. */
export interface DataArchive {
  readonly file: string;
  readonly sha256: string;
  /** It has every part of the data in its usual place, wherever the node kept it. */
  readonly isWhole: boolean;
}

/** Reports progress: `sent 512 of 2048 MB`, `unpacking and installing the data`. */
export type ReportRestoreProgress = (progress: string) => void;

/** Chunk size in bytes. Each chunk uses a separate remote command, so a dropped connection loses only one. */
const chunkSize = 16 * 1024 ** 2;

/** Timeout in ms for unpacking and moving the data. The job keeps running after it. */
const unpackTimeout = 7_200_000;

/**
 * Uploads the archive, resuming an earlier upload, and replaces the node's data. The old data is kept. The remote
 * script checks for a running broker just before the swap. Throws CheckFailed, TimedOut, FileError, and the errors of
 * `runAsOwner` and the launcher.
 */
export async function replaceNodeData(
  member: Member,
  archive: DataArchive,
  { clock, signal, report }: { clock: Clock; signal: AbortSignal; report: ReportRestoreProgress },
): Promise<void> {
  const { launcher, name: node } = member;
  const { sha256 } = archive;
  // Named after the archive, not the run, so that a retry finds an earlier job and waits for it.
  const name = `rabbitctl-restore-${shortHash(sha256)}`;
  if ((await launcher.state(name)).state !== 'running') {
    const base = await findCustomBase(member);
    // The upload goes to the disk of the data, so that the swap only renames.
    const home = base ?? dataHome;
    await upload(member, archive, home, signal, report);
    await launcher.begin(name, [
      'sh',
      '-c',
      replaceDataScript,
      'rabbitctl',
      home,
      shortHash(sha256),
      sha256,
      node,
      base ?? '',
      archive.isWhole ? 'whole' : '',
    ]);
  }
  report('unpacking and installing the data');
  const startedAt = clock.now();
  let job = await launcher.state(name);
  while (job.state === 'running') {
    if (clock.now() - startedAt > unpackTimeout)
      throw new TimedOut(`the data of ${node} is still being unpacked; this continues in the background`, { node });
    await clock.sleep(1000, signal);
    job = await launcher.state(name);
  }
  const output = job.code === 0 ? '' : (await launcher.output(name)).trim().split('\n').slice(-3).join('\n');
  if (job.state !== 'absent') await launcher.clear(name);
  // A reboot loses the job's exit code.
  if (job.code === 0 || (await isDataRestored(member, archive))) return;
  throw new CheckFailed(`the data of ${node} cannot be restored`, { node, hint: output });
}

/** True if the node's data came from this archive and no broker has changed it since. */
export async function isDataRestored(member: Member, { sha256 }: Pick<DataArchive, 'sha256'>): Promise<boolean> {
  const base = (await findCustomBase(member)) ?? '';
  return (
    (
      await runDataScript(member, withBrokerPaths(member.name) + isRestoredScript, [
        dataHome,
        sha256,
        member.name,
        base,
      ])
    ).code === 0
  );
}

/** Returns the directories in which this and earlier attempts kept the old data. */
export async function listPreviousData(
  member: Member,
  { sha256 }: Pick<DataArchive, 'sha256'>,
  movedTo: readonly string[],
): Promise<readonly string[]> {
  const home = (await findCustomBase(member)) ?? dataHome;
  const { stdout } = await runDataScript(member, listPreviousDataScript, [
    shortHash(sha256),
    ...new Set([home, ...movedTo]),
  ]);
  return stdout.split('\n').filter((line) => line !== '');
}

/** Returns why, according to its settings, the node's data is not in the packages' default location. Empty if it is. */
export async function findCustomDataLocation(member: Member, { allowsMount = false } = {}): Promise<string> {
  const stdout = await readDataLocation(member);
  const defaults = [`MNESIA_BASE=${dataHome}/mnesia`, `MNESIA_DIR=${dataHome}/mnesia/${member.name}`];
  const isDefault = (line: string) =>
    defaults.some((end) => line.replaceAll(/["']/g, '').replace(/\/$/, '').endsWith(end));
  return stdout
    .trim()
    .split('\n')
    .filter((line) => line !== '' && !isDefault(line) && !(allowsMount && line === 'mounted'))
    .map((line) => (line === 'mounted' ? `${dataHome}/mnesia is a file system of its own` : line))
    .join(', ');
}

/** Returns the node's custom RABBITMQ_MNESIA_BASE, if all its settings agree on one literal path. */
export async function findCustomBase(member: Member): Promise<string | undefined> {
  const stdout = await readDataLocation(member);
  const [base, ...others] = stdout
    .split('\n')
    .filter((line) => line.includes('MNESIA_'))
    .map((line) => /MNESIA_BASE=(["']?)(\/[\w@%+.:/-]*\w)\/?\1$/.exec(line)?.[2]);
  return base !== `${dataHome}/mnesia` && others.every((other) => other === base) ? base : undefined;
}

/** An empty answer means the default location, so a failure throws CheckFailed. */
async function readDataLocation(member: Member): Promise<string> {
  const { name: node } = member;
  const { code, stdout, stderr } = await runDataScript(member, dataLocationScript, [dataHome, node]);
  if (code !== 0) throw new CheckFailed(`the data of ${node} cannot be found`, { node, hint: stderr.trim() });
  return stdout;
}

async function upload(
  member: Member,
  { file, sha256 }: DataArchive,
  home: string,
  signal: AbortSignal,
  report: ReportRestoreProgress,
): Promise<void> {
  const { size } = await readingFile(file, () => stat(file));
  await using source = await readingFile(file, () => open(file, 'r'));
  let tenth = -1;
  for (let sent = await uploadedBytes(member, home, sha256, size); sent < size;) {
    signal.throwIfAborted();
    if (Math.floor((sent / size) * 10) > tenth) {
      tenth = Math.floor((sent / size) * 10);
      report(`sent ${Math.floor(sent / 1e6)} of ${megabytes(size)}`);
    }
    const chunk = Buffer.alloc(Math.min(chunkSize, size - sent));
    await readingFile(file, () => source.read(chunk, 0, chunk.length, sent));
    const { code, stderr } = await runDataScript(
      member,
      withBrokerPaths(member.name) + appendScript,
      [home, shortHash(sha256), String(sent)],
      chunk,
    );
    if (code !== 0) {
      throw new CheckFailed(`the data cannot be sent to the machine of ${member.name}`, {
        node: member.name,
        hint: stderr.trim(),
      });
    }
    sent += chunk.length;
  }
}

async function uploadedBytes(member: Member, home: string, sha256: string, size: number): Promise<number> {
  const { stdout } = await runDataScript(member, uploadedBytesScript, [home, shortHash(sha256)]);
  const sent = Number(stdout.trim());
  return sent <= size ? sent : 0;
}

/** Short checksum for file names on the data disk. Backups skip names there that start with `rabbitctl-`. */
const shortHash = (sha256: string): string => sha256.slice(0, 16);

const runDataScript = ({ node }: Member, script: string, args: readonly string[], input?: Uint8Array) =>
  runAsOwner(node.host, ['sh', '-c', script, 'rabbitctl', ...args], {
    deadline: input === undefined ? 60_000 : 600_000,
    ...(input !== undefined && { input }),
  });

/** Deletes the node's restore marker files. Throws CheckFailed and the errors of `runAsKeeper`. */
export async function deleteRestoreMarkers({ name, node }: QueryableMember): Promise<void> {
  const argv = ['sh', '-c', deleteMarkersScript, 'rabbitctl', dataHome, name];
  const { stderr, code } = await runAsKeeper(node, argv, { deadline: 60_000 });
  if (code !== 0) throw new CheckFailed(`the data of ${name} cannot be written`, { node: name, hint: stderr.trim() });
}
