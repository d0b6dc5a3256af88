import type { ManagementApi } from '../api/management-api.ts';
import { unbind } from '../api/topology.ts';
import { withPartialProgress } from '../cluster/explain-errors.ts';
import type { DefinedObject, DefinedObjects } from '../definitions/defined-objects.ts';
import { objectText, removalJson } from '../definitions/differences.ts';
import { findStaleBindings, requireAllBindings } from '../definitions/stale-bindings.ts';
import { CheckFailed, UsageError } from '../errors.ts';
import type { Term } from '../format/erlang/term.ts';
import { counted } from '../format/prose.ts';
import { nothing, type Result, value } from '../format/result.ts';
import { visible } from '../format/visible.ts';
import { andMore } from '../text/first-few.ts';
import { type ChangeContext, changeMatches, Kept } from './change-matches.ts';

/** Removes the stale bindings after a verified import. Throws CheckFailed if one stays, and the errors of the API. */
export async function pruneBindings(context: ChangeContext, api: ManagementApi, file: DefinedObjects): Promise<Result> {
  const { flags, outputFormat } = context;
  try {
    const removed = await removeStale(context, api, file);
    await requireNoneLeft(api, file, removed);
    if (outputFormat === 'json') return value({ result: 'ok', pruned: removed.map(removalJson) } as Term);
    if (flags.quiet || flags.silent) return nothing;
    const total = `Imported the definitions, and removed ${counted(removed.length, 'stale binding')}.`;
    return value([...removed.map((binding) => visible(`- ${objectText(binding)}`)), total].join('\n'));
  } catch (error) {
    throw withPartialProgress(error, 'The file was imported. It is safe to repeat the command.', {
      ...(error instanceof CheckFailed && { details: error.details }),
    });
  }
}

async function removeStale(
  { flags, note, confirm }: ChangeContext,
  api: ManagementApi,
  file: DefinedObjects,
): Promise<readonly DefinedObject[]> {
  const { removable } = await findStaleBindings(api, file);
  const removed = new Set<DefinedObject>();
  let harmful = new Set<string>();
  const ask = async (question: string) => {
    if (!(await confirm(question))) throw new UsageError('not confirmed, so no binding was removed');
    // An exchange may have lost its other bindings while the question was open.
    harmful = new Set((await findStaleBindings(api, file)).spared.map(({ object }) => objectText(object)));
    return true;
  };
  const remove = async (binding: DefinedObject) => {
    if (harmful.has(objectText(binding))) throw new Kept('the bindings of its exchange have changed');
    const { vhost = '', record } = binding;
    const [source, destination] = [String(record.source), String(record.destination)];
    await unbind(api, { vhost, source, destination, destination_type: 'queue' }, String(record.properties_key));
    removed.add(binding);
  };
  await changeMatches(
    { flags, note, confirm: ask },
    { verb: 'Delete', kind: ['binding', 'bindings'], columns: [] },
    removable.map((binding) => ({ name: '', shown: objectText(binding), row: [], change: () => remove(binding) })),
  );
  return removable.filter((binding) => removed.has(binding));
}

/** The server also reports success for a binding that it has not removed. */
async function requireNoneLeft(api: ManagementApi, file: DefinedObjects, removed: readonly DefinedObject[]) {
  const { removable, spared } = await findStaleBindings(api, file);
  await requireAllBindings(api, file);
  const left = [
    ...spared.map(({ object, harm }) => `${objectText(object)}: ${harm.problem}. ${harm.remedy}`),
    ...removable.map(
      (object) =>
        `${objectText(object)}: the binding still exists, because the server did not delete it or a client has declared it again`,
    ),
  ];
  if (left.length === 0) return;
  throw new CheckFailed(`${counted(left.length, 'stale binding')} could not be removed`, {
    hint: [...left.slice(0, 20).map(visible), ...andMore(left.length - 20), `Removed: ${removed.length}.`].join('\n'),
    details: { deleted: removed.map(objectText) },
  });
}
