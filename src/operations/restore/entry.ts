import { LoginRefused } from '../../api/errors.ts';
import { memberNames } from '../../cluster/discovery.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import type { Result } from '../../format/result.ts';
import { namesNodeOf, readManifest } from '../../runs/backup-files/backup-directory.ts';
import { parseDirectoryArguments } from '../../runs/options/directory-arguments.ts';
import { isUnreachable } from '../../runs/reach/unreachable.ts';
import { type OperationInput, operation, withArguments, withRunConsole } from '../../runs/runner/dispatch.ts';
import { restoreOffline } from './offline.ts';
import { newMachinesAdvice } from './offline-survey.ts';
import { hasPart, type RestoreFlags } from './options.ts';
import { assertNoRun } from './other-runs.ts';
import { restoreSpec } from './spec.ts';

/** Restores a backup. Throws UsageError for invalid arguments. */
export async function runRestore(
  context: Omit<OperationInput, 'args'> & { readonly flags: RestoreFlags },
  words: readonly string[],
): Promise<Result> {
  const { action, directory, run } = parseDirectoryArguments(restoreSpec, words);
  const input = withArguments(context, { action, run });
  const options = () => restoreSpec.options(context.flags, [directory]);
  const isNewRun = action === 'run' || action === 'plan';
  if (!isNewRun || !(await worksOffline(context, options()))) return operation(restoreSpec, input, options);
  return withRunConsole('restore', input, (console, json) =>
    restoreOffline(console, options(), { planOnly: action === 'plan', json }),
  );
}

/** Configuration alone goes without HTTP only if the cluster does not answer. Throws Locked and API errors. */
async function worksOffline(context: Pick<OperationInput, 'cluster' | 'note'>, options: RunOptions): Promise<boolean> {
  const { cluster } = context;
  if (hasPart(options, 'data')) return true;
  if (hasPart(options, 'definitions')) return false;
  const { nodes } = await readManifest(options.backupDir ?? '');
  try {
    await memberNames(cluster.api);
    return false;
  } catch (error) {
    if (error instanceof LoginRefused) context.note(newMachinesAdvice(nodes, options));
    if (!isUnreachable(error) || !namesNodeOf(cluster, nodes)) throw error;
  }
  await assertNoRun(
    cluster,
    nodes.map(({ name }) => name),
  );
  return true;
}
