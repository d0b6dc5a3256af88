import { commandToType } from '../../advice.js';
import { sameArguments } from '../../api/bindings.js';
import type { ManagementApi } from '../../api/management-api.js';
import { mapNotFound } from '../../api/not-found.js';
import { getParameter, putParameter } from '../../api/parameters.js';
import { noSuchVhost } from '../../api/rabbitmqctl-errors.js';
import { asRecord } from '../../api/shapes.js';
import { CheckFailed, DataError } from '../../errors.js';
import { withoutPasswords } from './passwords.js';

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
      throw new DataError(`${kind} "${name}" already exists with different settings: ${changed.join(', ')}`, {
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
