import type { ManagementApi } from '../api/management-api.ts';
import { deletePermission, deleteTopicPermissions } from '../api/permissions.ts';
import { deletePolicy } from '../api/policies.ts';
import { deleteQueue } from '../api/queues.ts';
import { isFound, withPermissionHint } from '../api/refusals.ts';
import { type BindingEnds, deleteExchange, unbind } from '../api/topology.ts';
import { mapSideBySide } from '../async/side-by-side.ts';
import { withPartialProgress } from '../cluster/explain-errors.ts';
import type { DefinedObject } from '../definitions/defined-objects.ts';
import { removalJson } from '../definitions/differences.ts';
import { kindSpecs } from '../definitions/document.ts';
import { sparedJson } from '../definitions/dry-run.ts';
import type { DefinitionsFile } from '../definitions/read-definitions.ts';
import { type Harm, requireReadableBindings, type StaleBindings } from '../definitions/stale-bindings.ts';
import { idOf, judgeStaleObjects, prunedKinds } from '../definitions/stale-objects.ts';
import { CheckFailed, DataError, UsageError } from '../errors.ts';
import type { Term } from '../format/erlang/term.ts';
import { counted } from '../format/prose.ts';
import { nothing, type Result, value } from '../format/result.ts';
import { visible } from '../format/visible.ts';
import type { Loss } from '../queues/loss.ts';
import { andMore } from '../text/first-few.ts';
import { findUsedQueues, inUse, type PruneContext, type PruneTarget, planPrune, readInventory } from './prune-plan.ts';

interface PruneRequest extends PruneTarget {
  readonly exists: boolean;
  lossesOf(removable: readonly DefinedObject[]): Promise<readonly Loss[]>;
}

interface Plan extends StaleBindings {
  /** For the gate. Only these are accepted later. */
  readonly losses: readonly Loss[];
}

/** Plans --prune before the import. Throws DataError if a slip in the file could make bindings look stale, and API errors. */
export async function preparePrune(context: PruneContext, file: DefinitionsFile, target: PruneRequest) {
  if (target.lists.has('bindings')) requireReadableBindings(file);
  const stale = target.exists ? await planPrune(context, target) : { removable: [], spared: [] };
  const plan = { ...stale, losses: await target.lossesOf(stale.removable) };
  return { plan, confirm: () => confirmPrune(context, target.vhost, plan), prune: () => prune(context, target, plan) };
}

/** Shows what would be removed, and asks. Throws UsageError after a "no". */
async function confirmPrune(context: PruneContext, vhost: string, { removable }: StaleBindings) {
  const { flags, outputFormat, note, confirm } = context;
  if (removable.length === 0) return;
  const list = [
    `--prune removes these objects of "${vhost}", which the file lacks:`,
    ...removable.map((one) => `- ${shown(one)}`),
  ];
  const text = list.map((line) => visible(line)).join('\n');
  if (flags.yes && outputFormat === 'text' && !flags.quiet && !flags.silent) note(text);
  if (!(await confirm(`${text}\nImport the file, and remove ${counted(removable.length, 'object')}?`)))
    throw new UsageError('not confirmed, so nothing was changed');
}

/** After a verified import, removes those objects of the confirmed `plan` that may still go. Reports the rest as a gap. */
async function prune(context: PruneContext, target: PruneRequest, plan: Plan): Promise<Result> {
  const { flags, outputFormat, reportGap } = context;
  const sent: DefinedObject[] = [];
  const spared = await removeAll(context, target, plan, sent).catch((error: unknown) => {
    const progress = `The file was imported, and ${counted(sent.length, 'object')} removed. It is safe to repeat the command.`;
    throw withPartialProgress(error, progress, { details: { deleted: sent.map(shown) } });
  });
  const left = new Set(spared.map(({ object }) => shown(object)));
  const gone = new Set(sent.map(shown));
  const wentWithQueue = ({ record }: DefinedObject) => gone.has(`${record.destination_type} ${record.destination}`);
  const removed = plan.removable.filter((one) => (gone.has(shown(one)) || wentWithQueue(one)) && !left.has(shown(one)));
  if (spared.length > 0) {
    const first = spared.toSorted((one, other) => Number(!one.harm.remedy) - Number(!other.harm.remedy)).slice(0, 20);
    const lines = [
      ...first.map(({ object, harm }) => `  ${shown(object)}: ${harm.problem}`),
      ...andMore(spared.length - first.length, '  ', ' (--dry-run lists all)'),
      ...new Set(first.flatMap(({ harm }) => harm.remedy || [])),
    ];
    const hint = lines.map((line) => visible(line)).join('\n');
    reportGap(new CheckFailed(`--prune had to spare ${counted(spared.length, 'object')}`, { hint }));
  }
  if (outputFormat === 'json')
    return value({ result: 'ok', pruned: removed.map(removalJson), spared: spared.map(sparedJson) } as Term);
  if (flags.quiet || flags.silent) return nothing;
  return value(`Imported the definitions, and removed ${counted(removed.length, 'object')}.`);
}

/** So few that their counts are still current when the last one is deleted. */
const queuesAtOnce = 64;

/** Judges anew before each step, because a queue that must stay after all keeps other objects. Returns what is left. */
async function removeAll(context: PruneContext, target: PruneRequest, plan: Plan, sent: DefinedObject[]) {
  const id = ({ kind, record }: DefinedObject) => idOf(kind, record);
  const confirmed = new Set(plan.removable.map(id));
  const held = new Map(plan.spared.map(({ object, harm }) => [id(object), harm]));
  for (;;) {
    const { inventory, obstacle } = await readInventory(context, target);
    const harmOf = (one: DefinedObject) => held.get(id(one)) ?? (confirmed.has(id(one)) ? obstacle : declaredAnew);
    const { removable, spared, deadLetterTargets } = judgeStaleObjects(inventory, harmOf);
    const kind = prunedKinds.find((one) => removable.some((object) => object.kind === one));
    if (kind === undefined) return spared;
    let batch = removable.filter((object) => object.kind === kind);
    if (kind === 'queues') {
      // A dead letter target goes after its sources. In a cycle, every queue is one.
      const sources = batch.filter(({ name }) => !deadLetterTargets.has(name));
      batch = (sources.length > 0 ? sources : batch).slice(0, queuesAtOnce);
    }
    const used = kind === 'queues' ? await findUsedQueues(context, target.vhost, batch) : new Map<string, Harm>();
    const loss = (await target.lossesOf(batch)).find(({ object }) => !plan.losses.some((one) => one.object === object));
    if (loss) for (const one of batch) used.set(id(one), newLoss(loss));
    for (const [key, harm] of used) held.set(key, harm);
    if (used.size > 0) continue;
    const removeOne = async (object: DefinedObject) => {
      confirmed.delete(id(object));
      try {
        if (await isFound(remove(context.cluster.api, target.vhost, object))) sent.push(object);
      } catch (error) {
        const [, state] = (error instanceof DataError && /(not empty|in use)$/.exec(error.message)) || [];
        if (state === undefined) throw error;
        held.set(id(object), inUse(`is ${state}`));
      }
    };
    await mapSideBySide(batch, removeOne, kind === 'policies' ? 1 : undefined);
  }
}

function remove(api: ManagementApi, vhost: string, { kind, name, record }: DefinedObject): Promise<void> {
  if (kind === 'exchanges') return deleteExchange(api, vhost, name);
  if (kind === 'bindings') return unbind(api, record as unknown as BindingEnds, String(record.properties_key));
  if (kind === 'policies') return deletePolicy(api, vhost, name);
  if (kind === 'permissions') return deletePermission(api, vhost, name);
  if (kind !== 'queues') return deleteTopicPermissions(api, vhost, String(record.user), String(record.exchange));
  const isClassic = record.type === 'classic';
  const deletion = deleteQueue(api, vhost, name, { ifEmpty: isClassic, ifUnused: isClassic });
  return withPermissionHint(deletion, vhost, [{ right: 'configure', kind: 'queue', name }]);
}

const shown = ({ kind, name }: DefinedObject): string => `${kindSpecs[kind].noun} ${name}`;

const newLoss = ({ object }: Loss): Harm => ({
  rule: 'loss',
  problem: `its removal could now cause a loss for ${object}`,
  remedy: 'To see the loss, repeat the command with --dry-run.',
});

const declaredAnew: Harm = {
  rule: 'declared',
  problem: 'a client has declared it meanwhile, or the server did not delete it',
  remedy: 'If an application declares an object, add it to the file.',
};
