// Reports what an import really did: the server stops at a refused object, and is silent about those that it skips.

import type { ManagementApi } from '../api/management-api.ts';
import { whoAmI } from '../api/users.ts';
import { isServerError } from '../cluster/fallback.ts';
import { CheckFailed, CliError, DataError, Interrupted, NotPermitted, TimedOut, Unavailable } from '../errors.ts';
import { visible } from '../format/visible.ts';
import { commandToType } from '../text/advice.ts';
import { andMore } from '../text/first-few.ts';
import { hideInBrokerOutput } from '../text/hide-secrets.ts';
import { DefinedObjects } from './defined-objects.ts';
import { objectText } from './differences.ts';
import { findObstacles, obstacleText } from './import-obstacles.ts';
import { fetchBroker, fetchImportTarget, findImportMismatches, mismatchAt } from './import-preview.ts';
import { firstLines } from './lazy-list.ts';
import { fewObjects, type NamedObject, readNamedObjects } from './named-objects.ts';
import { readVhostExports, unlessRefused } from './partial-export.ts';
import { clusterKinds, scopeOfImport, vhostsOfContents } from './vhost-scope.ts';

export interface FinishedImport {
  readonly api: ManagementApi;
  readonly objects: DefinedObjects;
  readonly version: string;
  readonly signal: AbortSignal;
  /** The virtual host that has got all objects. */
  readonly target: string | undefined;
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
  const current = await orError(fetchProof(run).then((proof) => proof ?? fetchAfterImport(run)));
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

/** Reads only what the file names, and returns it if that matches the file. Differences are left to the export. */
async function fetchProof(run: FinishedImport): Promise<DefinedObjects | undefined> {
  const { api, objects, signal } = run;
  const isSmall = objects.size <= fewObjects;
  // For such a file, `fetchAfterImport` reads no more than this would.
  if (!isSmall && objects.indexes(clusterKinds).next().done) return undefined;
  const named: NamedObject[] = [...objects.indexes(isSmall ? undefined : clusterKinds).take(fewObjects + 1)].map(
    (index) => objects.at(index),
  );
  if (isSmall && wantsQueueType(run)) named.push({ kind: 'vhosts', record: { name: run.vhost } });
  // The import may have changed this login, and each refused request can count towards a lockout.
  if (objects.ofKind('users').length > 0) await unlessRefused(whoAmI(api));
  const found = await readNamedObjects(api, named, { signal });
  const vhosts = found && (isSmall ? [] : vhostsOfContents(objects));
  const current = new DefinedObjects();
  if (!found || !vhosts || (vhosts.length > 0 && !(await readVhostExports(api, vhosts, current, { signal }))))
    return undefined;
  for (const { kind, record } of found) current.add(kind, record);
  return findImportMismatches(current, objects).length === 0 && hasQueueType(current, run) ? current : undefined;
}

/** `classic` is also the type of a file that names none. */
const wantsQueueType = ({ objects, vhost }: FinishedImport): boolean =>
  vhost !== undefined && objects.queueTypeIn(undefined) !== 'classic';

const hasQueueType = (current: DefinedObjects, run: FinishedImport): boolean =>
  !wantsQueueType(run) || current.queueTypeIn(run.vhost) === run.objects.queueTypeIn(undefined);

/** An import into one virtual host leaves its default queue type. */
function requireQueueType(current: DefinedObjects, run: FinishedImport): void {
  if (hasQueueType(current, run)) return;
  const [{ vhost = '' }, wanted] = [run, run.objects.queueTypeIn(undefined)];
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
  const current = await orError(fetchAfterImport(run));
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

const fetchAfterImport = ({ api, objects, target, signal }: FinishedImport): Promise<DefinedObjects> =>
  fetchImportTarget(api, objects, { signal, scope: scopeOfImport({ objects, vhost: target }) });

/** Returns the error if the read fails: the import may have changed the very login that it needs. */
const orError = (read: Promise<DefinedObjects>): Promise<DefinedObjects | CliError> =>
  read.catch((error: unknown) => {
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
