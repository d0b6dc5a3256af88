import { AccessRefused, TagNeeded } from '../api/errors.ts';
import { type ManagementApi, type Path, type RequestOptions, vhostOfPath } from '../api/management-api.ts';
import { noSuchVhost } from '../api/refusals.ts';
import { getVhost, givenVhost, putVhost, type Vhost, type VhostDefinition } from '../api/vhosts.ts';
import { collectItems } from '../async/items.ts';
import { mapSideBySide } from '../async/side-by-side.ts';
import { CliError, NotOverHttp } from '../errors.ts';
import { commandToType } from '../text/advice.ts';
import { hasFeature } from '../versions/capabilities.ts';
import type { Cluster } from './cluster.ts';

type Note = (line: string) => void;

/**
 * Asks about each virtual host, `parallel` at a time, and returns the answers sorted by its name, and the virtual hosts
 * that are `closed` to the user. Skips with a note those that have been deleted meanwhile. Returns `tagNeeded` if the
 * user lacks a tag for some answers, and throws it if there is no answer. Throws other errors.
 */
export async function askEachVhost<T>(
  vhosts: readonly string[],
  { parallel, note }: { readonly parallel: number; readonly note: Note },
  ask: (vhost: string) => Promise<T>,
): Promise<{
  answers: readonly (readonly [vhost: string, answer: T])[];
  closed: readonly string[];
  tagNeeded: TagNeeded | undefined;
}> {
  const answers: (readonly [string, T])[] = [];
  const closed: string[] = [];
  let tagNeeded: TagNeeded | undefined;
  const askOne = async (vhost: string) => {
    try {
      answers.push([vhost, await ask(vhost)]);
    } catch (error) {
      if (error instanceof AccessRefused) closed.push(vhost);
      else if (error instanceof TagNeeded) tagNeeded ??= error;
      else if (error instanceof CliError && error.message === noSuchVhost(vhost)().message)
        note(`Virtual host "${vhost}" is not listed: ${error.message}`);
      else throw error;
    }
  };
  await mapSideBySide(vhosts, askOne, parallel);
  if (tagNeeded !== undefined && answers.length === 0) throw tagNeeded;
  return { answers: answers.toSorted(([one], [other]) => (one < other ? -1 : 1)), closed, tagNeeded };
}

/** Returns a view of `api` that sends equal reads only once, unless they are about one virtual host. */
export function sharingReads(api: ManagementApi): ManagementApi {
  const reads = new Map<string, Promise<unknown>>();
  const once = <T>(form: string, target: Path, options: RequestOptions | undefined, send: () => Promise<T>) =>
    reads.getOrInsertComputed(JSON.stringify([form, target, options?.query]), send) as Promise<T>;
  return {
    ...api,
    request: (method, target, options) =>
      method === 'GET' && vhostOfPath(target) === undefined
        ? once('request', target, options, () => api.request(method, target, options))
        : api.request(method, target, options),
    async *items(target, options) {
      if (vhostOfPath(target) !== undefined) yield* api.items(target, options);
      else yield await once('items', target, options, () => collectItems(api.items(target, options)));
    },
  };
}

/** Returns a view of the cluster that sends its requests through `api`. */
export function throughApi(cluster: Cluster, api: ManagementApi): Cluster {
  return {
    name: cluster.name,
    nodes: cluster.nodes,
    api,
    target: () => cluster.target(),
    answering: () => cluster.answering(),
    version: () => cluster.version(),
    members: () => cluster.members(),
    named: (names) => cluster.named(names),
    close: () => cluster.close(),
  };
}

/**
 * Updates the given fields and resends the others, which PUT would reset. Before 3.9.5, only tracing can be changed this
 * way. Throws NotFound.
 */
export async function changeVhost(
  cluster: Pick<Cluster, 'api' | 'version'>,
  name: string,
  change: VhostDefinition,
): Promise<void> {
  const [found, version] = await Promise.allSettled([getVhost(cluster.api, name), cluster.version()]);
  // A missing API takes precedence over a missing virtual host.
  if (version.status === 'rejected') throw version.reason;
  if (found.status === 'rejected') throw found.reason;
  const { rabbitmq } = version.value;
  const { description, tags, default_queue_type: type, tracing, protected_from_deletion } = found.value;
  demandVhostMetadata(found.value, rabbitmq);
  const keepsType = type === undefined || type === 'undefined' || hasFeature(rabbitmq, 'queue_type_of_vhost_stays');
  await putVhost(cluster.api, name, {
    ...(description === undefined ? {} : { description }),
    ...(tags === undefined || tags.length === 0 ? {} : { tags }),
    ...(keepsType ? {} : { default_queue_type: type, defaultqueuetype: type }),
    ...(tracing === undefined ? {} : { tracing }),
    ...(protected_from_deletion === undefined ? {} : { protected_from_deletion }),
    ...change,
  });
}

/**
 * Throws NotOverHttp if this version should show the description and tags of the virtual host, and does not. `advise`
 * builds a command for its cluster.
 */
export function demandVhostMetadata(
  vhost: Vhost,
  version: string,
  { withType = false, advise = commandToType } = {},
): void {
  if (!hasFeature(version, 'vhost_metadata_over_http')) return;
  if (hasFeature(version, 'vhost_metadata_behind_flag') && (vhost.metadata ?? vhost.description) === undefined)
    throw new NotOverHttp(
      `the HTTP API shows no description and tags of the virtual host ${JSON.stringify(vhost.name)}, which rabbitctl must keep`,
      {
        hint: `RabbitMQ ${version} needs a feature flag for them: ${advise('enable_feature_flag', ['virtual_host_metadata'])}`,
      },
    );
  givenVhost(vhost, { withType });
}
