import type { ManagementApi } from '../../api/management-api.js';
import { CheckFailed, CliError } from '../../errors.js';
import { fetchDefinitions } from './definitions-of.js';
import { findImportMismatches } from './import-outlook.js';
import { readDefinitions } from './read-definitions.js';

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
