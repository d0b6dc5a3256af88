import { open, rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { CheckFailed, DataError } from '../../errors.js';
import { writingFile } from '../../file-error.js';
import { makeFolder } from '../../make-folder.js';
import { asRootArgv } from '../../ssh/as-root.js';
import { runPastSudo } from '../../ssh/sudo-output.js';
import { dataFile } from '../backup/manifest.js';
import { belongsToNode } from '../backup/node-files.js';
import { notSound, readData } from '../backup/proof.js';
import { dropDataCopy, hasDataCopy, keepData, prepareDataCopy, wantsDataCopy } from '../data-copy.js';
import type { NodeContext } from '../node-context.js';
import { reached } from '../node-facts.js';
import type { RunOptions } from '../run-options.js';
import type { Step } from '../step.js';
import { isGone } from './stop.js';

/**
 * Backs up a stopped node: copies its data on its own machine if a new series may convert it and, on request, downloads
 * an archive of data and settings.
 */
export const backup: Step = {
  state: 'backup',
  applies: (context) => wantsDataCopy(context) || wantsArchive(context),
  isDone: (facts) => reached(facts, 'starting'),
  perform: async (context) => {
    await demandStillDown(context);
    if (wantsDataCopy(context)) {
      const kept = await hasDataCopy(context);
      if (!kept) await prepareDataCopy(context);
      await keepData(context);
      await demandStillDown(context, async () => {
        if (!kept) await dropDataCopy(context);
      });
    }
    if (wantsArchive(context)) await archive(context);
  },
};

/** Throws if the broker runs again. A reboot may start it during the copy, which makes the copy useless. */
async function demandStillDown(context: NodeContext, undo = async () => {}): Promise<void> {
  const gone = await isGone(context);
  if (gone === true) return;
  await undo();
  const node = context.member.name;
  throw new CheckFailed(`${node} was started, but its data can only be copied while it is down: ${gone}`, { node });
}

const wantsArchive = ({ engine }: NodeContext): boolean =>
  engine.plan.options.backupDir !== undefined && engine.plan.options.coldBackup;

/** Returns the archive's path. A backup names its files by node, an upgrade by run. */
const archiveOf = ({ member, engine }: NodeContext): string =>
  engine.plan.options.kind === 'backup'
    ? dataFile(engine.plan.options.backupDir ?? '', member.name)
    : join(engine.plan.options.backupDir ?? '', `${engine.run}-${member.name}.tar.gz`);

/** Returns the arguments for tar. Excludes the redundant copy kept beside the data. A backup stores the settings separately. */
function tarOf({ kind, withSecrets = false }: RunOptions): readonly string[] {
  const own = '--exclude=var/lib/rabbitmq/rabbitctl-*';
  if (kind !== 'backup') return ['-C', '/', own, '-czf', '-', 'var/lib/rabbitmq', 'etc/rabbitmq'];
  const cookie = withSecrets ? [] : ['--exclude=.erlang.cookie'];
  return ['-C', '/', own, ...cookie, '-czf', '-', 'var/lib/rabbitmq'];
}

// $1 is the node. Excludes the data of other nodes on the machine, which may be running.
const tarScript = `${belongsToNode}
node=$1; shift
for path in /var/lib/rabbitmq/mnesia/*@*; do
  [ ! -e "$path" ] || belongs_to_node "$path" || set -- "--exclude=\${path#/}" "$@"
done
exec tar "$@"
`;

/** Downloads the data and verifies the whole archive before giving it its final name. Retries once if it is damaged. */
async function archive(context: NodeContext): Promise<void> {
  const { member, engine } = context;
  const file = archiveOf(context);
  const prove = () => engine.stopwatch.waiting(() => proveCopy(context, `${file}.unfinished`));
  await copyTo(file, context);
  try {
    await prove();
  } catch (error) {
    if (!(error instanceof DataError)) throw error;
    context.warn(`${error.message}; copying again`);
    await copyTo(file, context);
    await prove().catch(notSound(member.name));
  }
  await writingFile(file, () => rename(`${file}.unfinished`, file));
  context.note(`its data and settings are in ${file}`);
}

/** Verifies the archive. If the node keeps its data elsewhere, a backup fails, but a rolling operation only warns. */
async function proveCopy({ engine, member, warn }: NodeContext, file: string): Promise<void> {
  const hasData = await readData(file, engine.signal);
  if (hasData) return;
  const message = `${file} contains no RabbitMQ data: ${member.name} keeps its data outside /var/lib/rabbitmq`;
  if (engine.plan.options.kind === 'backup') throw new CheckFailed(message, { node: member.name });
  warn(message);
}

async function copyTo(file: string, context: NodeContext): Promise<void> {
  const { member, engine, timeout } = context;
  // The file is private because it holds the Erlang cookie. After a takeover, the directory may not exist yet.
  const target = await writingFile(file, async () => {
    makeFolder(dirname(file));
    return open(`${file}.unfinished`, 'w', 0o600);
  });
  let said = '';
  try {
    const { code } = await engine.stopwatch.waiting(() =>
      runPastSudo(
        member.node.host,
        asRootArgv(['sh', '-c', tarScript, 'rabbitctl', member.name, ...tarOf(engine.plan.options)]),
        {
          deadline: timeout * 1000,
          signal: engine.signal,
          onOutput: async (stream, chunk) => {
            if (stream === 'stdout') await writingFile(file, () => target.appendFile(chunk));
            else said += Buffer.from(chunk).toString();
          },
        },
      ),
    );
    if (code !== 0)
      throw new CheckFailed(`the backup of ${member.name} failed with code ${code}`, {
        node: member.name,
        hint: said.trim(),
      });
    await demandStillDown(context);
    await writingFile(file, () => target.sync());
  } finally {
    await target.close();
  }
}
