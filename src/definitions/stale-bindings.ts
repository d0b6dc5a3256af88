import type { ManagementApi } from '../api/management-api.ts';
import { listEveryQueue } from '../api/queues.ts';
import { emptyIfNotFound } from '../api/refusals.ts';
import { exchangeItems, listBindings } from '../api/topology.ts';
import { collectItems } from '../async/items.ts';
import { mapSideBySide } from '../async/side-by-side.ts';
import { readMemberStates } from '../cluster/member-states.ts';
import { CheckFailed, DataError } from '../errors.ts';
import { isServing } from '../queues/shards.ts';
import { commandToType } from '../text/advice.ts';
import { DefinedObject, type DefinedObjects } from './defined-objects.ts';
import { isOwnObject } from './own-objects.ts';
import { readInVhosts } from './queue-contents.ts';
import type { DefinitionsFile } from './read-definitions.ts';

export interface StaleBindings {
  /** Their records have the `properties_key`. */
  readonly removable: readonly DefinedObject[];
  /** Those whose removal would take more than the binding. */
  readonly spared: readonly { readonly object: DefinedObject; readonly harm: Harm }[];
}

export interface Harm {
  readonly rule: string;
  readonly problem: string;
  readonly remedy: string;
}

/** Finds the bindings that lead to a queue of the file, and that the file lacks. Assumes its import. Throws API errors. */
export async function findStaleBindings(api: ManagementApi, file: DefinedObjects): Promise<StaleBindings> {
  const stale: DefinedObject[] = [];
  const lasting = new Set<string>();
  const exchanges = new Map<string, { readonly type?: string; readonly auto_delete?: boolean }>();
  const keep = ({ record: { vhost, source, destination } }: DefinedObject) =>
    lasting.add(keyOf(vhost, source)).add(keyOf(vhost, source, destination));
  for (const binding of file.ofKind('bindings')) keep(binding);
  const vhosts = vhostsOfQueues(file);
  // An export lacks the bindings of exclusive queues, which also keep an exchange alive.
  const [bindings, listed] = await Promise.all([
    readInVhosts(vhosts, (vhost) => emptyIfNotFound(api, listBindings(api, vhost))),
    readInVhosts(vhosts, (vhost) =>
      emptyIfNotFound(api, collectItems(exchangeItems(api, vhost, ['name', 'type', 'auto_delete']))),
    ),
  ]);
  const byVhost = Map.groupBy(bindings, ({ vhost }) => vhost);
  for (const record of vhosts.flatMap((vhost) => byVhost.get(vhost) ?? [])) {
    const { vhost, source, destination: name, destination_type: type } = record;
    if (source === '') continue;
    const binding = new DefinedObject('bindings', record, file);
    const isManaged = type === 'queue' && file.has('queues', { vhost, name });
    if (isManaged && !file.has('bindings', record) && !isOwnObject('bindings', record)) stale.push(binding);
    else keep(binding);
  }
  for (const exchange of listed) exchanges.set(keyOf(exchange.vhost, exchange.name), exchange);
  const harmOf = ({ record: { vhost, source, destination } }: DefinedObject): Harm | undefined => {
    const { type, auto_delete } = exchanges.get(keyOf(vhost, source)) ?? {};
    if (auto_delete && !lasting.has(keyOf(vhost, source))) return deletesExchange(String(vhost), String(source));
    return type === 'x-consistent-hash' && lasting.has(keyOf(vhost, source, destination))
      ? leavesRing(String(vhost), String(source), String(destination))
      : undefined;
  };
  const judged = stale.map((object) => ({ object, harm: harmOf(object) }));
  return {
    removable: judged.flatMap(({ object, harm }) => (harm ? [] : [object])),
    spared: judged.flatMap(({ object, harm }) => (harm ? [{ object, harm }] : [])),
  };
}

/** Throws DataError if a slip in the file could make bindings look stale that it means to keep. */
export function requireReadableBindings({ name, lists, malformedList, unknownNames = [] }: DefinitionsFile): void {
  const refusal = (problem: string, remedy: string) =>
    new DataError(`bindings cannot be pruned, because ${name} ${problem}`, { hint: `${remedy} Nothing was changed.` });
  const list = unknownNames.find(({ meant }) => meant === 'bindings');
  if (list)
    throw refusal(`has the unknown name ${JSON.stringify(list.name)}`, 'Rename it to "bindings", or remove it.');
  if (!lists?.has('bindings'))
    throw refusal(
      'has no list "bindings"',
      'Add the list. To remove all bindings of its queues, write "bindings": [].',
    );
  if (malformedList === 'bindings') throw refusal('has a binding that is not an object', 'Correct or remove it.');
  const field = unknownNames.find(({ place, meant, lacking }) => place === 'bindings' && (meant ?? lacking));
  if (field === undefined) return;
  throw refusal(
    `has a binding with the unknown field ${JSON.stringify(field.name)}`,
    field.meant ? `Rename it to "${field.meant}".` : `Correct or remove it, or add the field "${field.lacking}".`,
  );
}

/** Throws CheckFailed if the cluster may hide a binding of the file's queues, or bring a removed one back. */
export async function requireAllBindings(api: ManagementApi, file: DefinedObjects): Promise<void> {
  const refusal = (reason: string) =>
    new CheckFailed(`bindings cannot be pruned while ${reason}`, {
      hint: `Try again when the node is back, or omit --prune-bindings. To find the cause: ${commandToType('health')}`,
    });
  const split = (await readMemberStates(api))?.split ?? [];
  if (split.length > 0) throw refusal(`a partition has split off ${split.join(', ')}`);
  // The list for all virtual hosts would silently omit one that is down.
  await mapSideBySide(vhostsOfQueues(file), async (vhost) => {
    const queues = await emptyIfNotFound(
      api,
      listEveryQueue(api, vhost, ['type', 'state'], () => false),
    );
    const down = queues.find(
      ({ name, type = 'classic', state }) =>
        type === 'classic' && !isServing(state) && file.has('queues', { vhost, name }),
    );
    if (down) throw refusal(`queue ${JSON.stringify(down.name)} in vhost "${vhost}" is down`);
  });
}

const vhostsOfQueues = (file: DefinedObjects): readonly string[] =>
  [...new Set(file.ofKind('queues').map(({ vhost }) => vhost))].flatMap((vhost) => vhost || []);

const keyOf = (...names: readonly unknown[]): string => JSON.stringify(names);

export const deletesExchange = (vhost: string, name: string): Harm => ({
  rule: 'auto-delete',
  problem: `the broker would delete the auto-delete exchange ${name} with its last binding`,
  remedy: `Give it a binding in the file, or delete it: ${commandToType('delete_exchange', [name], { vhost })}`,
});

/** The ring has one entry for a queue, and loses it with any of the queue's bindings. */
export const leavesRing = (vhost: string, source: string, destination: string): Harm => ({
  rule: 'hash-ring',
  problem: `queue ${destination} would leave the hash ring, although it has another binding`,
  remedy: `Delete all of them, and then import the file again: ${commandToType('delete_binding', [], { vhost, source, destination, pattern: '^' })}`,
});
