import { posix } from 'node:path';
import { CheckFailed, DataError } from '../../errors.ts';
import { runAsKeeper, withBrokerPaths, wrapAsKeeper } from '../../machines/broker/broker-scripts.ts';
import { dataFile } from '../../runs/backup-files/backup-directory.ts';
import { readDataPlaces } from '../../runs/backup-files/data-places.ts';
import { dataHome } from '../../runs/backup-files/node-data-scripts.ts';
import { runCopy } from '../../runs/backup-files/run-copy.ts';
import type { NodeContext, Step } from '../../runs/engine/node-turn.ts';
import { type Archive, assertStillDown, backup, downloadArchive, tarCommand } from '../../runs/rolling/backup-step.ts';
import { script } from '../../ssh/script.ts';
import { megabytes } from '../../text/quantities.ts';
import { quoteWord } from '../../text/quote.ts';

/**
 * Writes a stopped node's data to an uncompressed archive on its own disk, so that the node can start before the slow
 * compression and download. Without room for that, downloads the data at once.
 */
export const copyData: Step = {
  ...backup,
  perform: async (context) => {
    await assertStillDown(context);
    await dropLocalCopy(context);
    const obstacle = (await findLackOfRoom(context)) ?? (await writeLocalCopy(context));
    if (obstacle === undefined) return;
    context.note(`the node stays down during the download, because ${obstacle}`);
    await assertStillDown(context);
    const archive = archiveOf(context);
    await downloadArchive(context, archive, tarCommand(context, archive, '-czf'), () => assertStillDown(context));
  },
};

/** Downloads the local copy of a node that serves again, and deletes it there. */
export const download: Step = {
  state: 'download',
  applies: hasLocalCopy,
  isDone: () => false,
  perform: async (context) => {
    const argv = ['sh', '-c', withBrokerPaths(context.member.name) + sendScript, 'rabbitctl', copyPath(context)];
    try {
      await downloadArchive(context, archiveOf(context), argv);
    } catch (error) {
      // A resumed run then stops the node for a new copy.
      if (error instanceof CheckFailed && error.cause instanceof DataError) await dropLocalCopy(context);
      throw error;
    }
    await dropLocalCopy(context);
  },
};

/** A backup stores the settings separately. */
export function archiveOf({ engine, member }: NodeContext): Archive {
  const { backupDir = '', withSecrets = false } = engine.plan.options;
  return { file: dataFile(backupDir, member.name), withCookie: withSecrets, withSettings: false, requiresData: true };
}

/** Whether the machine has a complete copy from this run. Throws CheckFailed and the errors of `runAsKeeper`. */
export async function hasLocalCopy(context: NodeContext): Promise<boolean> {
  return (await runOnCopy(context, 'checked', '[ ! -f "$1" ] || echo present')) === 'present';
}

/** Deletes the copy, complete or not. Throws like `hasLocalCopy`. */
export async function dropLocalCopy(context: NodeContext): Promise<void> {
  await runOnCopy(context, 'deleted', 'rm -f -- "$1" "$1.unfinished"');
}

/** The broker runs beside the copy and must raise no disk alarm, so the copy may take half of the room above its limit. */
async function findLackOfRoom(context: NodeContext): Promise<string | undefined> {
  const { dataBase, diskFreeLimit, name } = context.plan;
  const source = dataBase === undefined ? dataHome : posix.join(dataBase, name);
  const [, size, free] = /^(\d+)\n(\d+)$/.exec(await runOnCopy(context, 'planned', measureScript, source)) ?? [];
  if (free === undefined || diskFreeLimit === undefined) return 'the free space on its disk is unknown';
  const { moved } = await readDataPlaces(context.member);
  const dataBytes = moved.reduce((sum, { bytes }) => sum + bytes, Number(size) * 1024);
  const [neededBytes, freeBytes] = [2 * dataBytes + diskFreeLimit, Number(free) * 1024];
  if (neededBytes < freeBytes) return undefined;
  return `a local copy needs ${megabytes(neededBytes)} of free space, and its disk has ${megabytes(freeBytes, Math.floor)}`;
}

/** Resolves to the reason if the copy fails, for example at a quota. */
async function writeLocalCopy(context: NodeContext): Promise<string | undefined> {
  const toFile = (text: string) =>
    `print_archive() {${text}}${writeScript}write_copy ${quoteWord(copyPath(context))} print_archive "$@"`;
  try {
    await runCopy(context, tarCommand(context, archiveOf(context), '-cf', toFile));
  } catch (error) {
    if (!(error instanceof CheckFailed)) throw error;
    await dropLocalCopy(context);
    return `the local copy failed: ${error.hint || error.message}`;
  }
  await assertStillDown(context, () => dropLocalCopy(context));
  await runOnCopy(context, 'finished', 'mv -T -- "$1.unfinished" "$1"');
  return undefined;
}

/** The copy is on the disk of the data, under a name that backups skip. */
const copyPath = ({ engine, plan }: NodeContext): string =>
  posix.join(plan.dataBase ?? `${dataHome}/mnesia`, `rabbitctl-copy-${engine.run}-${plan.name.replace('@', '-')}.tar`);

/** Runs a script with the copy as $1, and returns its output. */
async function runOnCopy(
  context: NodeContext,
  action: string,
  text: string,
  ...words: readonly string[]
): Promise<string> {
  const { name, node } = context.member;
  const path = copyPath(context);
  const { code, stdout, stderr } = await runAsKeeper(node, ['sh', '-c', text, 'rabbitctl', path, ...words], {
    deadline: 600_000,
  });
  if (code === 0) return stdout.trim();
  throw new CheckFailed(`the copy ${path} cannot be ${action} on the machine of ${name}`, {
    node: name,
    hint: stderr.trim(),
  });
}

const measureScript = `
cd / && du -skD --apparent-size --exclude="$2/rabbitctl-*" -- "$2" | cut -f1
df -Pk -- "\${1%/*}" | awk 'NR == 2 { print $4 }'
`;

const writeScript = script('operations/backup/scripts/write-copy.sh');

const sendScript = wrapAsKeeper(script('operations/backup/scripts/send-copy.sh'));
