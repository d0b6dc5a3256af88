// Reports what an import really did: the server stops at a refused object, and is silent about those that it skips.

import type { ManagementApi } from '../api/management-api.ts';
import { isServerError } from '../cluster/fallback.ts';
import { CheckFailed, CliError, DataError, Interrupted, NotPermitted, TimedOut, Unavailable } from '../errors.ts';
import { visible } from '../format/visible.ts';
import { commandToType } from '../text/advice.ts';
import { andMore } from '../text/first-few.ts';
import { hideInBrokerOutput } from '../text/hide-secrets.ts';
import type { DefinedObjects } from './defined-objects.ts';
import { objectText } from './differences.ts';
import { findObstacles, obstacleText } from './import-obstacles.ts';
import { fetchBroker, fetchImportTarget, findImportMismatches, mismatchAt } from './import-preview.ts';
import { firstLines } from './lazy-list.ts';

export interface FinishedImport {
  readonly api: ManagementApi;
  readonly objects: DefinedObjects;
  readonly version: string;
  readonly signal: AbortSignal;
  /** The file, -p, --format and --omit-links, as on the command line. */
  readonly file: string;
  readonly vhost: string | undefined;
  readonly format: 'json' | 'erlang';
  readonly omitsLinks?: boolean;
}

/** Compares the cluster with the file after a success. Differences are CheckFailed if it `isStrict`, else warnings. */
export async function verifyImport(
  run: FinishedImport,
  { isStrict, needsProof }: { readonly isStrict: boolean; readonly needsProof: boolean },
  note: (line: string) => void,
): Promise<void> {
  const current = await fetchAfterImport(run);
  if (current instanceof CliError) {
    const message = `imported, but the result could not be verified: ${current.message}`;
    const { hint, exitCode } = current;
    // A backup that changes the password of this login has been imported.
    if (needsProof || (isStrict && !(current instanceof NotPermitted)))
      throw new CheckFailed(message, { hint, exitCode, cause: current });
    return note(message);
  }
  const problems = findImportMismatches(current, run.objects);
  if (problems.length === 0) return isStrict ? requireQueueType(current, run) : undefined;
  const { skipped } = findObstacles(current, run.objects, await fetchBroker(run.api, run.version));
  const lines = [
    ...problems.first(20).map(visible),
    ...andMore(problems.length - 20, '', `. To list all: ${dryRunCommand(run)}`),
    ...skipped.first(10).map((obstacle) => obstacleText(obstacle, 'was skipped')),
  ];
  if (isStrict) {
    const isKept = (index: number) =>
      run.objects.indexIn(current, index) !== -1 && mismatchAt(current, run.objects, index);
    if ([...run.objects.indexes(['queues'])].some(isKept))
      lines.push('The command change-queue gives a queue other arguments, and keeps its messages.');
    const count = `${problems.length} ${problems.length === 1 ? 'object differs' : 'objects differ'} from the file`;
    throw new CheckFailed(`imported, but ${count}`, { hint: lines.join('\n'), details: { problems: [...problems] } });
  }
  for (const line of lines) note(`Warning: ${line}`);
}

/** An import into one virtual host leaves its default queue type. `classic` is also the type of a file that names none. */
function requireQueueType(current: DefinedObjects, { objects, vhost }: FinishedImport): void {
  const wanted = objects.queueTypeIn(undefined);
  if (vhost === undefined || wanted === 'classic' || current.queueTypeIn(vhost) === wanted) return;
  throw new CheckFailed(visible(`imported, but "${vhost}" does not have the file's default queue type, ${wanted}`), {
    hint: `To set it: ${commandToType('update_vhost_metadata', [vhost], { 'default-queue-type': wanted })}`,
  });
}

/** Extends the error of an import with the imported objects, the missing ones and the next step. */
export async function explainFailedImport(error: unknown, run: FinishedImport): Promise<unknown> {
  const hasEnded = error instanceof DataError || isServerError(error);
  if (!hasEnded && !(error instanceof TimedOut) && !(error instanceof Unavailable && error.reached)) return error;
  const explained = (lines: readonly string[], details = {}) =>
    new DataError(hideInBrokerOutput(error.message), {
      exitCode: error.exitCode,
      hint: [...(error.hint === undefined ? [] : [error.hint]), ...lines].join('\n'),
      details: { ...error.details, ...details },
      node: error.node,
      sameInJson: true,
    });
  const listRest = `To list what is left to import: ${dryRunCommand(run)}`;
  if (!hasEnded)
    return explained(['The server may have imported a part of the file, and may still be importing.', listRest]);
  const current = await fetchAfterImport(run);
  if (current instanceof CliError)
    return explained([`A part of the file may be imported. The check failed: ${current.message}`, listRest]);

  const { objects, api, version } = run;
  const [present, missing]: [number[], number[]] = [[], []];
  for (const index of objects.indexes()) (mismatchAt(current, objects, index) ? missing : present).push(index);
  const names = (indexes: readonly number[]) => objects.list(indexes).map(objectText);
  const section = (title: string, indexes: readonly number[]) => [
    `${title}: ${indexes.length} of ${objects.size}`,
    ...firstLines(names(indexes), 10).map((line) => `  ${visible(line)}`),
  ];
  const { refused } = findObstacles(current, objects, await fetchBroker(api, version));
  return explained(
    [
      ...firstLines(
        refused.map((obstacle) => obstacleText(obstacle, 'is refused')),
        10,
      ),
      ...section('In the cluster now', present),
      ...section('Missing or different', missing),
      'Nothing was undone. Correct the cause and import the file again.',
      listRest,
    ],
    {
      present: names(present).first(1000),
      present_count: present.length,
      missing: names(missing).first(1000),
      missing_count: missing.length,
    },
  );
}

/** Returns the error if the export fails: the import may have changed the very login that it needs. */
const fetchAfterImport = ({ api, objects, signal }: FinishedImport): Promise<DefinedObjects | CliError> =>
  fetchImportTarget(api, objects, { signal }).catch((error: unknown) => {
    if (error instanceof CliError && !(error instanceof Interrupted)) return error;
    throw error;
  });

function dryRunCommand({ file, vhost, format, omitsLinks }: FinishedImport): string {
  return commandToType('import_definitions', [file], {
    vhost,
    ...(format === 'erlang' && { format }),
    'omit-links': omitsLinks,
    // Advice omits the usual default virtual host, but this command has no default.
    ...(vhost === '/' && { p: vhost }),
    'dry-run': true,
  });
}
