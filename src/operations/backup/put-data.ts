import { open, stat } from 'node:fs/promises';
import { CheckFailed, TimedOut } from '../../errors.js';
import { readingFile } from '../../file-error.js';
import { runAsRoot } from '../../ssh/as-root.js';
import type { Clock } from '../clock.js';
import type { Member } from '../member.js';
import {
  appendScript,
  dataHome,
  hasScript,
  keptScript,
  placeScript,
  putScript,
  sentScript,
} from './put-data-scripts.js';

/** A local archive of a node's data, and the checksum that the upload must have before it is unpacked. */
export interface DataArchive {
  readonly file: string;
  readonly sha256: string;
}

/** Reports progress: `sent 512 of 2048 MB`, `unpacking and installing the data`. */
export type Told = (progress: string) => void;

/** Chunk size in bytes. Each chunk uses a separate remote command, so a dropped connection loses only one. */
const pieceSize = 16 * 1024 ** 2;

/** Timeout in ms for unpacking and moving the data. The job keeps running after it. */
const limit = 7_200_000;

/**
 * Uploads the archive, resuming an earlier upload, and replaces the node's data. The old data is kept. The remote
 * script checks for a running broker just before the swap. Throws CheckFailed, TimedOut, FileError, and the errors of
 * `runAsRoot` and the launcher.
 */
export async function putData(
  member: Member,
  archive: DataArchive,
  { clock, signal, told }: { clock: Clock; signal: AbortSignal; told: Told },
): Promise<void> {
  const { launcher, name: node } = member;
  const { sha256 } = archive;
  // Named after the archive, not the run, so that a retry finds an earlier job and waits for it.
  const name = `rabbitctl-restore-${short(sha256)}`;
  if ((await launcher.state(name)).state !== 'running') {
    await send(member, archive, signal, told);
    await launcher.begin(name, ['sh', '-c', putScript, 'rabbitctl', dataHome, short(sha256), sha256, node]);
  }
  told('unpacking and installing the data');
  const begun = clock.now();
  let now = await launcher.state(name);
  while (now.state === 'running') {
    if (clock.now() - begun > limit)
      throw new TimedOut(`the data of ${node} is still being unpacked; this continues in the background`, { node });
    await clock.sleep(1000, signal);
    now = await launcher.state(name);
  }
  const said = now.code === 0 ? '' : (await launcher.output(name)).trim().split('\n').slice(-3).join('\n');
  if (now.state !== 'absent') await launcher.clear(name);
  // A reboot loses the job's exit code.
  if (now.code === 0 || (await hasData(member, archive))) return;
  throw new CheckFailed(`the data of ${node} cannot be restored`, { node, hint: said });
}

/** True if the node's data came from this archive and no broker has changed it since. */
export async function hasData(member: Member, { sha256 }: Pick<DataArchive, 'sha256'>): Promise<boolean> {
  return (await rootScript(member, hasScript, [sha256, member.name])).code === 0;
}

/** Returns the directories in which this and earlier attempts kept the old data. */
export async function keptData(member: Member, { sha256 }: Pick<DataArchive, 'sha256'>): Promise<readonly string[]> {
  const { stdout } = await rootScript(member, keptScript, [short(sha256)]);
  return stdout.split('\n').filter((line) => line !== '');
}

/** Returns why, according to its settings, the node's data is not in the packages' default location. Empty if it is. */
export async function otherPlace(member: Member): Promise<string> {
  const { stdout } = await rootScript(member, placeScript, [member.name]);
  const usual = [`MNESIA_BASE=${dataHome}/mnesia`, `MNESIA_DIR=${dataHome}/mnesia/${member.name}`];
  const isUsual = (line: string) => usual.some((end) => line.replaceAll(/["']/g, '').replace(/\/$/, '').endsWith(end));
  return stdout
    .trim()
    .split('\n')
    .filter((line) => line !== '' && !isUsual(line))
    .join(', ');
}

async function send(member: Member, { file, sha256 }: DataArchive, signal: AbortSignal, told: Told): Promise<void> {
  const { size } = await readingFile(file, () => stat(file));
  const source = await readingFile(file, () => open(file, 'r'));
  try {
    let tenth = -1;
    for (let sent = await sentSoFar(member, sha256, size); sent < size; ) {
      signal.throwIfAborted();
      if (Math.floor((sent / size) * 10) > tenth) {
        tenth = Math.floor((sent / size) * 10);
        told(`sent ${megabytes(sent)} of ${megabytes(size)} MB`);
      }
      const piece = Buffer.alloc(Math.min(pieceSize, size - sent));
      await readingFile(file, () => source.read(piece, 0, piece.length, sent));
      const { code, stderr } = await rootScript(member, appendScript, [short(sha256), String(sent)], piece);
      if (code !== 0) {
        throw new CheckFailed(`the data cannot be sent to the machine of ${member.name}`, {
          node: member.name,
          hint: stderr.trim(),
        });
      }
      sent += piece.length;
    }
  } finally {
    await source.close();
  }
}

async function sentSoFar(member: Member, sha256: string, size: number): Promise<number> {
  const { stdout } = await rootScript(member, sentScript, [short(sha256)]);
  const sent = Number(stdout.trim());
  return sent <= size ? sent : 0;
}

/** Short checksum for file names on the data disk. Backups skip names there that start with `rabbitctl-`. */
const short = (sha256: string): string => sha256.slice(0, 16);

const megabytes = (bytes: number): number => Math.round(bytes / 1e6);

const rootScript = ({ node }: Member, script: string, words: readonly string[], input?: Uint8Array) =>
  runAsRoot(node.host, ['sh', '-c', script, 'rabbitctl', dataHome, ...words], {
    ...{ deadline: input === undefined ? 60_000 : 600_000 },
    ...(input !== undefined && { input }),
  });
