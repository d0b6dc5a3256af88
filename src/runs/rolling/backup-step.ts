import { open, rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { CheckFailed, DataError } from '../../errors.ts';
import { withBrokerPaths } from '../../machines/broker/broker-scripts.ts';
import { script } from '../../ssh/script.ts';
import { writingFile } from '../../system/file-error.ts';
import { makePrivateDirectory } from '../../system/make-folder.ts';
import { belongsToNode, holdsCookie } from '../backup-files/node-data-scripts.ts';
import { byteProgress, runCopy } from '../backup-files/run-copy.ts';
import { readData, rethrowAsDamagedCopy } from '../backup-files/verify.ts';
import { hasReachedPhase } from '../engine/node-facts.ts';
import type { NodeContext, Step } from '../engine/node-turn.ts';
import { createDataCopy, dropDataCopy, hasDataCopy, prepareDataCopy, wantsDataCopy } from '../steps/data-copy.ts';
import { checkBrokerDown } from './stop-and-start.ts';

/**
 * Backs up a stopped node: copies its data on its own machine if a new series may convert it and, on request, downloads
 * an archive of data and settings.
 */
export const backup: Step = {
  state: 'backup',
  applies: (context) => wantsDataCopy(context) || wantsArchive(context),
  isDone: (facts) => hasReachedPhase(facts, 'starting'),
  perform: async (context) => {
    await assertStillDown(context);
    if (wantsDataCopy(context)) {
      const kept = await hasDataCopy(context);
      if (!kept) await prepareDataCopy(context);
      await createDataCopy(context);
      await assertStillDown(context, async () => {
        if (!kept) await dropDataCopy(context);
      });
    }
    if (!wantsArchive(context)) return;
    const { engine, member } = context;
    const file = join(engine.plan.options.backupDir ?? '', `${engine.run}-${member.name}.tar.gz`);
    const archive = { file, withCookie: true, withSettings: true, requiresData: false };
    await downloadArchive(context, archive, tarCommand(context, archive, '-czf'), () => assertStillDown(context));
  },
};

/** An archive of a node's data. */
export interface Archive {
  /** Its path on this machine. */
  readonly file: string;
  readonly withCookie: boolean;
  readonly withSettings: boolean;
  /** An archive without RabbitMQ's data is an error. Otherwise it gives a warning. */
  readonly requiresData: boolean;
}

/** Throws if the broker runs again. A reboot may start it during the copy, which makes the copy useless. */
export async function assertStillDown(context: NodeContext, undo = async () => {}): Promise<void> {
  const gone = await checkBrokerDown(context);
  if (gone === true) return;
  await undo();
  const node = context.member.name;
  throw new CheckFailed(`${node} was started, but its data can only be copied while it is down: ${gone}`, { node });
}

const wantsArchive = ({ engine }: NodeContext): boolean =>
  engine.plan.options.backupDir !== undefined && engine.plan.options.coldBackup;

/**
 * The command that prints the node's archive, compressed or not, and reports its progress as `runCopy` reads it. `wrap`
 * can embed its script in one that sends the archive elsewhere.
 */
export function tarCommand(
  { member, plan }: NodeContext,
  archive: Archive,
  create: TarMode,
  wrap = (text: string) => text,
): readonly string[] {
  const text = archive.withCookie ? tarScript : excludeCookies + tarScript;
  const argvOf = (body: string) => [
    'sh',
    '-c',
    withBrokerPaths(member.name) + reportProgress + wrap(body),
    'rabbitctl',
    member.name,
  ];
  if (plan.dataBase === undefined) return [...argvOf(text), ...tarArguments(archive, create)];
  const extras = [...(archive.withCookie ? ['cookie'] : []), ...(archive.withSettings ? ['settings'] : [])];
  return [...argvOf(customBaseScript), plan.dataBase, create, ...extras];
}

type TarMode = '-cf' | '-czf';

const addMovedParts = script('runs/backup-files/scripts/add-moved-parts.sh');

const reportProgress = `
echo "rabbitctl-size:$(du -skD --apparent-size -- "$data_dir" 2>/dev/null | awk '{ size = $1 } END { print size ? size : 0 }')" >&2
export TAR_OPTIONS='--checkpoint=1000 --checkpoint-action=echo=rabbitctl-records:%u'
`;

// $1 is the node, $2 its base directory, $3 tar's mode, the rest name further parts. The archive has the default layout.
const customBaseScript = `${belongsToNode}
node=$1 base=$2 create=$3; shift 3
for part; do
  shift
  case $part in cookie) path=$cookie_file ;; *) path=$conf_dir ;; esac
  [ ! -e "$path" ] || set -- "$@" "\${path#/}"
done
cd "$base" || exit
set -- -C / "$@" -C "$base"
for path in ./*; do ! belongs_to_node "$path" || set -- "$@" "$path"; done
set -- --transform 's,^[.]/,var/lib/rabbitmq/mnesia/,S' "$create" - "$@"
${addMovedParts}exec tar "$@"
`;

/** Returns the arguments for tar. Excludes rabbitctl's own files. */
function tarArguments({ withCookie, withSettings }: Archive, create: TarMode): readonly string[] {
  const excludeCopies = [
    '--exclude=var/lib/rabbitmq/rabbitctl-*',
    '--exclude=var/lib/rabbitmq/mnesia/rabbitctl-copy-*',
    '--exclude=var/lib/rabbitmq/mnesia/rabbitctl-repair-*',
    '--exclude=var/lib/rabbitmq/.local/state/rabbitctl',
  ];
  const cookie = withCookie ? [] : ['--exclude=.erlang.cookie'];
  const settings = withSettings ? ['etc/rabbitmq'] : [];
  return ['-C', '/', ...excludeCopies, ...cookie, create, '-', 'var/lib/rabbitmq', ...settings];
}

// Adds options after $1 for copies of the cookie, and for the target of a linked one. The broker's data is never excluded.
const excludeCookies = `${holdsCookie}${script('machines/broker/scripts/read-tree.sh')}
node=$1; shift
small=$(search /var/lib/rabbitmq -type d \\( -name '*@*' -o -name 'rabbitctl-*' -o -name mnesia \\) -prune -o -type f -size -64k -print) || exit
while IFS= read -r file; do
  if [ -f "$file" ] && holds_cookie "$file"; then set -- --no-wildcards "--exclude=\${file#/}" --wildcards "$@"; fi
done <<END
$small
END
set -- "$node" "$@"
`;

// $1 is the node. Excludes the data of other nodes on the machine, which may be running.
const tarScript = `${belongsToNode}
node=$1; shift
for path in /var/lib/rabbitmq/mnesia/*@*; do
  [ ! -e "$path" ] || belongs_to_node "$path" || set -- "--exclude=\${path#/}" "$@"
done
${addMovedParts}exec tar "$@"
`;

/**
 * Downloads what `argv` prints, and verifies the whole archive before giving it its final name. Retries once if it is
 * damaged. Calls `afterCopy` after each download.
 */
export async function downloadArchive(
  context: NodeContext,
  { file, requiresData }: Archive,
  argv: readonly string[],
  afterCopy = async () => {},
): Promise<void> {
  const { member, engine } = context;
  const verify = () => engine.stopwatch.waiting(() => verifyArchive(context, `${file}.unfinished`, requiresData));
  await copyTo(file, context, argv).then(afterCopy);
  try {
    await verify();
  } catch (error) {
    if (!(error instanceof DataError)) throw error;
    context.warn(`${error.message}; copying again`);
    await copyTo(file, context, argv).then(afterCopy);
    await verify().catch(rethrowAsDamagedCopy(member.name));
  }
  await writingFile(file, () => rename(`${file}.unfinished`, file));
  context.note(`its data and settings are in ${file}`);
}

async function verifyArchive(context: NodeContext, file: string, requiresData: boolean): Promise<void> {
  const { engine, member, warn } = context;
  const { hasMetadata } = await readData(file, engine.signal, byteProgress(context, 'verified'));
  if (hasMetadata) return;
  const message = `${file} contains no RabbitMQ data: ${member.name} keeps its data outside /var/lib/rabbitmq`;
  if (requiresData) throw new CheckFailed(message, { node: member.name });
  warn(message);
}

async function copyTo(file: string, context: NodeContext, argv: readonly string[]): Promise<void> {
  // The file is private because it holds the Erlang cookie. After a takeover, the directory may not exist yet.
  const target = await writingFile(file, async () => {
    makePrivateDirectory(dirname(file));
    return open(`${file}.unfinished`, 'w', 0o600);
  });
  try {
    await runCopy(context, argv, (chunk) => writingFile(file, () => target.appendFile(chunk)));
    await writingFile(file, () => target.sync());
  } finally {
    await target.close();
  }
}
