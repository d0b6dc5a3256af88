// What an import costs besides the effects of its policies.

import type { Fields } from '../api/definitions.ts';
import { getListeners, type Listener } from '../api/overview.ts';
import { listParameters } from '../api/parameters.ts';
import { emptyIfNotFound } from '../api/refusals.ts';
import { asRecord } from '../api/shapes.ts';
import { type Exchange, hasVoidValue, listBindings } from '../api/topology.ts';
import { mapSideBySide } from '../async/side-by-side.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { hostOf, isLocalhost } from '../config/addresses.ts';
import type { Loss } from '../queues/loss.ts';
import { shovelLosses } from '../queues/rules/shovel-losses.ts';
import { lines } from '../text/advice.ts';
import { canonicalJson, DefinedObjects } from './defined-objects.ts';
import { vhostKinds } from './document.ts';
import { type LinkSource, sourcesOf } from './link-sources.ts';
import { readNamedOrAll } from './named-objects.ts';

/**
 * Returns the new shovels and upstreams that would read outside the virtual hosts of the file or drop a backlog, and the
 * new bindings that an export may have changed. `omitting` says how to import without the links. Throws API errors.
 */
export async function importLosses(
  cluster: Cluster,
  objects: DefinedObjects,
  omitting = 'To import the rest without shovels and upstreams, add --omit-links.',
): Promise<readonly Loss[]> {
  return (await Promise.all([linkLosses(cluster, objects, omitting), changedBindings(cluster, objects)])).flat();
}

async function linkLosses(cluster: Cluster, objects: DefinedObjects, avoid: string): Promise<readonly Loss[]> {
  const links = [...objects.ofKind('parameters')]
    .map(({ record }) => record)
    .filter((one) => sourcesOf(one).length > 0);
  if (links.length === 0) return [];
  const vhosts = new Set([...objects.ofKind('vhosts')].map(({ name }): string | undefined => name));
  for (const index of objects.indexes(vhostKinds)) vhosts.add(objects.at(index).vhost);
  const [present, listeners] = cluster.awaitsInstall
    ? [[], cluster.nodes.map(({ name }): Listener => ({ node: name, port: 5672 }))]
    : await Promise.all([readNamedOrAll(cluster.api, 'parameters', links, listParameters), getListeners(cluster.api)]);
  const isOwn = ({ server }: LinkSource) =>
    server === 'direct' ||
    listeners.some(
      ({ node = '', port }) =>
        server && port === server.port && (isLocalhost(server.host) || server.host === hostOf(node).toLowerCase()),
    );
  // A link that already reads there may get another password or prefetch count.
  const known = new Set(present.flatMap(sourcesOf).map(({ link, text }) => `${link} ${text}`));
  const outside = links
    .flatMap(sourcesOf)
    .filter((one) => !(isOwn(one) && vhosts.has(one.vhost)) && !known.has(`${one.link} ${one.text}`));
  const drains = [...Map.groupBy(outside, ({ link }) => link)].map(([object, all]) => ({
    object,
    effect: `it would take messages from outside the target of the import, from ${all.map(({ text }) => text).join(' or ')}`,
    avoid,
  }));
  const identity = ({ component, vhost, name, value }: Fields) => canonicalJson([component, vhost, name, value]);
  const unchanged = new Set(present.map(identity));
  const local = links.filter(
    (one) => one.component === 'shovel' && sourcesOf(one).every(isOwn) && !unchanged.has(identity(one)),
  );
  return [...drains, ...(cluster.awaitsInstall ? [] : await backlogLosses(cluster, objects, local))];
}

/** The server starts the shovels of a file after it has declared the exchanges, and before the bindings. */
async function backlogLosses(cluster: Cluster, objects: DefinedObjects, shovels: readonly Fields[]) {
  if (shovels.length === 0) return [];
  const added = { exchanges: [...objects.ofKind('exchanges')].map(({ record }) => record as Exchange), bindings: [] };
  const found = await mapSideBySide(shovels, ({ vhost, name, value }) =>
    shovelLosses(cluster, String(vhost), { name: String(name), value }, { added }),
  );
  const order =
    'An import starts shovels before it creates bindings. If the file has the binding, import it with --omit-links first.';
  return found.flat().map((loss) => ({ ...loss, avoid: lines(loss.avoid, order) }));
}

/** RabbitMQ exports a void value, which matches any value of that header, as a text. JSON cannot declare one. */
async function changedBindings({ api, awaitsInstall }: Cluster, objects: DefinedObjects): Promise<readonly Loss[]> {
  const typeOf = ({ vhost, source }: Fields) => {
    const index = objects.indexOf('exchanges', { vhost, name: source });
    return index === -1 ? String(source).replace(/^amq\./, '') : objects.at(index).record.type;
  };
  const doubtful = objects
    .ofKind('bindings')
    .filter(({ record }) => hasVoidValue(asRecord(record.arguments)))
    .filter(({ record }) => !/^(direct|fanout|topic)$/.test(String(typeOf(record))));
  const present = new DefinedObjects();
  for (const vhost of awaitsInstall ? [] : new Set([...doubtful].flatMap(({ vhost }) => vhost ?? [])))
    for (const binding of await emptyIfNotFound(api, listBindings(api, vhost))) present.add('bindings', { ...binding });
  return [...doubtful]
    .filter(({ record }) => !present.has('bindings', record))
    .map(({ name, vhost }) => ({
      object: `binding ${name} in virtual host "${vhost}"`,
      effect:
        'it would match only the text "undefined". If the original has no value there (AMQP void), its messages are not routed',
      avoid:
        'An import cannot declare a void value. Accept this loss, and create the binding again with an AMQP client before publishers start.',
    }));
}
