import { type JsonCommandArgument, parseJson } from '../api/json.ts';
import type { ManagementApi } from '../api/management-api.ts';
import { getParameter, putParameter } from '../api/parameters.ts';
import { mapNotFound, noSuchVhost } from '../api/refusals.ts';
import { asRecord } from '../api/shapes.ts';
import { sameArguments } from '../api/topology.ts';
import { AlreadyExists, CheckFailed, DataError, NotFound } from '../errors.ts';
import { commandToType } from '../text/advice.ts';
import { hideInBrokerOutput, hideInJson, isSecretKey } from '../text/hide-secrets.ts';
import { hasFeature } from '../versions/capabilities.ts';

const kinds = {
  shovel: { component: 'shovel', plugin: 'rabbitmq_shovel' },
  upstream: { component: 'federation-upstream', plugin: 'rabbitmq_federation' },
} as const;

interface Link {
  readonly kind: keyof typeof kinds;
  readonly vhost: string;
  readonly name: string;
  /** Undefined values are omitted, so that the server's defaults apply. */
  readonly settings: Readonly<Record<string, unknown>>;
}

/**
 * Stores a shovel or upstream. Returns false if an equal one exists: storing it again would restart its connections.
 * Throws DataError if a different one exists and `replace` is false, and CheckFailed if the plugin is disabled.
 */
export async function declareLink(api: ManagementApi, link: Link, replace: boolean): Promise<boolean> {
  const { kind, vhost, name, settings } = link;
  const { component, plugin } = kinds[kind];
  const value = Object.fromEntries(Object.entries(settings).filter(([, setting]) => setting !== undefined));
  const existing = await getParameter(api, { component, vhost, name });
  if (existing !== undefined) {
    const old = asRecord(existing);
    const changed = Object.keys({ ...old, ...value }).filter(
      (key) => !sameArguments(old[key] ?? null, value[key] ?? null),
    );
    if (changed.length === 0) return false;
    if (!replace)
      throw new AlreadyExists(`${kind} "${name}" already exists with different settings: ${changed.join(', ')}`, {
        hint: 'Add --replace to replace it. Nothing was changed.',
      });
  }
  try {
    const put = putParameter(api, { component, vhost, name, value });
    await mapNotFound(withoutPasswords(JSON.stringify(value), put), noSuchVhost(vhost));
    return true;
  } catch (cause) {
    if (!(cause instanceof DataError) || !/component \S+ not found/.test(cause.message)) throw cause;
    throw new CheckFailed(`${kind} "${name}" cannot be declared: the plugin ${plugin} is disabled`, {
      hint: `To enable it: ${commandToType('plugins enable', [plugin, `${plugin}_management`], { 'all-nodes': true })}`,
      cause,
    });
  }
}

/** Changes some settings of an upstream, and keeps the others, with the passwords. Throws NotFound. */
export async function updateUpstream(api: ManagementApi, vhost: string, name: string, changes: Link['settings']) {
  const existing = await getParameter(api, { component: kinds.upstream.component, vhost, name });
  if (existing === undefined)
    throw new NotFound(`upstream "${name}" does not exist in vhost "${vhost}"`, { hint: 'To declare it, add --uri.' });
  await declareLink(api, { kind: 'upstream', vhost, name, settings: { ...asRecord(existing), ...changes } }, true);
}

// The URIs of shovels and upstreams contain passwords. Banners, JSON errors and the server's refusals would repeat them.

/** A secret key counts whatever its value is, such as a number or an object. */
export const hasPassword = (json: string): boolean => hideInJson(json) !== json || isSecretKey(json);

/** Shortens the URIs in a parameter's value as the node's own banner does. Asks for the version only if it matters. */
export async function valueInBanner(
  json: string,
  version: () => Promise<{ readonly rabbitmq: string }>,
): Promise<string> {
  const bare = json.replace(/:\/\/[^/?#]*@/g, '://').replace(/(:\/\/[^"\s?]*)\?[^"\s]*/g, '$1');
  return bare !== json && hasFeature((await version()).rabbitmq, 'bare_uris_in_banner') ? bare : json;
}

/** Parses a parameter's value. Throws DataError (69), which quotes the text only if it has no password. */
export function parseParameterValue(value: JsonCommandArgument): unknown {
  try {
    return value.parse((text) => parseJson(text, true));
  } catch (error) {
    if (!(error instanceof DataError) || !hasPassword(value.text)) throw error;
    throw new DataError(error.message.replace(/unexpected ".*" at/s, 'unexpected input at'), {
      hint: 'The value is not shown, because it may contain a password.',
      exitCode: error.exitCode,
    });
  }
}

/** Awaits a request that sends `json`, and removes its passwords from the error and the error's causes. */
export async function withoutPasswords<T>(json: string, request: Promise<T>): Promise<T> {
  try {
    return await request;
  } catch (thrown) {
    if (!hasPassword(json)) throw thrown;
    for (let error = thrown; error instanceof Error; error = error.cause) {
      const message = hideInBrokerOutput(error.message);
      Object.assign(error, { stack: error.stack?.replace(error.message, () => message), message });
    }
    throw thrown;
  }
}
