import { importDefinitions } from '../../api/definitions.js';
import { parseJson } from '../../api/json.js';
import type { ManagementApi, RequestOptions } from '../../api/management-api.js';
import { isFound } from '../../api/not-found.js';
import { deletePermission, type Permission } from '../../api/permissions.js';
import { asRecord, filterObjects } from '../../api/shapes.js';
import { listVhosts, type Vhost } from '../../api/vhosts.js';
import { whoAmI } from '../../api/who-am-i.js';
import { CheckFailed, CliError } from '../../errors.js';
import { visible } from '../../format/visible.js';
import { findImportMismatches } from './import-preview.js';
import { fetchDefinitions, readDefinitions } from './read-definitions.js';

export interface ImportOptions extends Pick<RequestOptions, 'signal' | 'deadline'> {
  readonly chunks: () => AsyncIterable<Uint8Array>;
  /** Returns the definitions as a string after sending; undefined if they were too large to keep. */
  readonly text: () => string | undefined;
  readonly warn: (line: string) => void;
}

/**
 * Imports definitions and revokes implicit permissions. Over HTTP, unlike with the node tool, the importing user gets
 * full permissions on each new virtual host (rabbit_vhost.erl `maybe_grant_full_permissions`). Calls `warn` if revoking
 * fails. Throws like `importDefinitions`.
 */
export async function importWithoutGrants(
  api: ManagementApi,
  { chunks, text, warn, ...options }: ImportOptions,
): Promise<void> {
  // Fetch these first: the import may change rabbitctl's own password.
  const [before, user] = await Promise.all([vhostNames(api), whoAmI(api)]);
  const imported = importDefinitions(api, chunks, options);
  // Revoke after a failure too: a rejected object stops the import halfway, and virtual hosts are created first.
  const failed = await imported.then(
    () => false,
    () => true,
  );
  try {
    await revokeImplicitGrants(api, { before, user, text: text(), warn });
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    if (!failed) warn(`${user} may have full permissions in virtual hosts created by this import: ${error.message}`);
  }
  return imported;
}

interface RevokeOptions {
  readonly before: ReadonlySet<string>;
  readonly user: string;
  readonly text: string | undefined;
  readonly warn: (line: string) => void;
}

async function revokeImplicitGrants(api: ManagementApi, { before, user, text, warn }: RevokeOptions): Promise<void> {
  const defined = text === undefined ? undefined : parseVhostsAndPermissions(text);
  if (defined === undefined) {
    const created = [...(await vhostNames(api))].filter((name) => !before.has(name));
    if (created.length === 0) return;
    const list = visible(created.slice(0, 20).join(', ')) + (created.length > 20 ? ', …' : '');
    warn(
      `${user} has full permissions in the new virtual hosts, unless the file sets others: ${list}. Use clear_permissions to revoke them.`,
    );
    return;
  }
  const { vhosts, permissions } = defined;
  const granted = new Set(permissions.filter((permission) => permission.user === user).map(({ vhost }) => vhost));
  for (const { name = '' } of vhosts) {
    if (!before.has(name) && !granted.has(name)) await isFound(deletePermission(api, name, user));
  }
}

const vhostNames = async (api: ManagementApi): Promise<ReadonlySet<string>> =>
  new Set((await listVhosts(api, ['name'])).map(({ name = '' }) => name));

interface VhostsAndPermissions {
  readonly vhosts: readonly Vhost[];
  readonly permissions: readonly Permission[];
}

/** Returns undefined if parsing fails; the server may still have accepted the text. */
function parseVhostsAndPermissions(text: string): VhostsAndPermissions | undefined {
  try {
    const { vhosts, permissions } = asRecord(parseJson(text));
    return { vhosts: toObjectList(vhosts), permissions: toObjectList(permissions) };
  } catch {
    return undefined;
  }
}

const toObjectList = <Item extends object>(value: unknown): readonly Item[] =>
  Array.isArray(value) ? filterObjects<Item>(value) : [];

/** In bytes. A larger import is verified only on request, because that holds it in memory (docs/backup.md). */
const maxAutoVerifyBytes = 16 * 1024 ** 2;

export interface ImportVerifier {
  /** Replaces the original `chunks` and records the data as it is sent. */
  readonly chunks: () => AsyncIterable<Uint8Array>;
  /** Returns the sent data; undefined if it is too large. */
  readonly text: () => string | undefined;
  /** Compares the server's definitions with the sent data. Throws CheckFailed on a difference if verification was requested. */
  readonly compare: (api: ManagementApi, signal: AbortSignal) => Promise<void>;
}

/**
 * Verifies an import: the server reports success but leaves existing queues and exchanges unchanged. Differences are
 * warnings on stderr, or an error with `required`.
 */
export function createImportVerifier(
  chunks: () => AsyncIterable<Uint8Array>,
  required: boolean,
  note: (line: string) => void,
): ImportVerifier {
  let sent: Uint8Array[] | undefined = [];
  let bytes = 0;
  const text = () => (sent === undefined ? undefined : Buffer.concat(sent).toString());
  return {
    chunks: async function* () {
      for await (const chunk of chunks()) {
        bytes += chunk.length;
        if (bytes > maxAutoVerifyBytes && !required) sent = undefined;
        sent?.push(chunk);
        yield chunk;
      }
    },
    text,
    compare: async (api, signal) => {
      const all = text();
      if (all === undefined) return;
      const problems = await findProblems(all, api, signal).catch((error: unknown) => {
        if (!(error instanceof CliError)) throw error;
        // The import may have changed the very login that the comparison needs.
        const message = `imported, but the result could not be verified: ${error.message}`;
        const { hint, exitCode } = error;
        if (required) throw new CheckFailed(message, { ...(hint !== undefined && { hint }), exitCode, cause: error });
        note(message);
        return [];
      });
      if (problems.length === 0) return;
      if (required) throw mismatchError(problems);
      for (const problem of problems.slice(0, 20)) note(`Warning: ${problem}`);
      if (problems.length > 20) note(`Warning: and ${problems.length - 20} more: --verify --json lists all`);
    },
  };
}

async function findProblems(text: string, api: ManagementApi, signal: AbortSignal): Promise<readonly string[]> {
  return findImportMismatches(await fetchDefinitions(api, 'the export', { signal }), readDefinitions(text, 'the file'));
}

function mismatchError(problems: readonly string[]): CheckFailed {
  const count = `${problems.length} ${problems.length === 1 ? 'object differs' : 'objects differ'} from the file`;
  return new CheckFailed(`imported, but ${count}`, {
    hint: [
      ...problems.slice(0, 20),
      ...(problems.length > 20 ? [`and ${problems.length - 20} more: --json lists all`] : []),
    ].join('\n'),
    details: { problems },
  });
}
