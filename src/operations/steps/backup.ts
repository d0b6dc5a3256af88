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
 * While the node is down: its data, kept beside it where a new series may convert it, and where asked for an archive of data
 * and settings on this machine.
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

/** A machine that was rebooted just now starts its broker while files are read: what came of that is worth nothing. */
async function demandStillDown(context: NodeContext, undo = async () => {}): Promise<void> {
  const gone = await isGone(context);
  if (gone === true) return;
  await undo();
  const node = context.member.name;
  throw new CheckFailed(`${node} was started, and its data can only be copied while it is down: ${gone}`, { node });
}

const wantsArchive = ({ engine }: NodeContext): boolean =>
  engine.plan.options.backupDir !== undefined && engine.plan.options.coldBackup;

/** A backup has its files by node, an upgrade by run. */
const archiveOf = ({ member, engine }: NodeContext): string =>
  engine.plan.options.kind === 'backup'
    ? dataFile(engine.plan.options.backupDir ?? '', member.name)
    : join(engine.plan.options.backupDir ?? '', `${engine.run}-${member.name}.tar.gz`);

/** Without the copy that is kept beside the data: that is the same once more. A backup has the settings by themselves. */
function tarOf({ kind, withSecrets = false }: RunOptions): readonly string[] {
  const own = '--exclude=var/lib/rabbitmq/rabbitctl-*';
  if (kind !== 'backup') return ['-C', '/', own, '-czf', '-', 'var/lib/rabbitmq', 'etc/rabbitmq'];
  const cookie = withSecrets ? [] : ['--exclude=.erlang.cookie'];
  return ['-C', '/', own, ...cookie, '-czf', '-', 'var/lib/rabbitmq'];
}

// $1 is the node: of others of the same machine, which may run, the data are left out.
const tarScript = `${belongsToNode}
node=$1; shift
for path in /var/lib/rabbitmq/mnesia/*@*; do
  [ ! -e "$path" ] || belongs_to_node "$path" || set -- "--exclude=\${path#/}" "$@"
done
exec tar "$@"
`;

/** Copies the data, and reads the copy back as a whole before it gets its name. One that is damaged is copied once more. */
async function archive(context: NodeContext): Promise<void> {
  const { member, engine } = context;
  const file = archiveOf(context);
  const prove = () => engine.stopwatch.waiting(() => proveCopy(context, `${file}.unfinished`));
  await copyTo(file, context);
  try {
    await prove();
  } catch (error) {
    if (!(error instanceof DataError)) throw error;
    context.warn(`${error.message}: copied again`);
    await copyTo(file, context);
    await prove().catch(notSound(member.name));
  }
  await writingFile(file, () => rename(`${file}.unfinished`, file));
  context.note(`its data and settings are in ${file}`);
}

/** Data that are elsewhere are in no archive of a rolling operation: that is said, and does not stop it. */
async function proveCopy({ engine, member, warn }: NodeContext, file: string): Promise<void> {
  const hasData = await readData(file, engine.signal);
  if (hasData) return;
  const message = `${file} has no data of RabbitMQ in it: ${member.name} keeps them elsewhere than in /var/lib/rabbitmq`;
  if (engine.plan.options.kind === 'backup') throw new CheckFailed(message, { node: member.name });
  warn(message);
}

async function copyTo(file: string, context: NodeContext): Promise<void> {
  const { member, engine, timeout } = context;
  // It holds the Erlang cookie: nobody else may read it. Whoever took the run over has no such directory yet.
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
