import { printJson } from '../../api/json.js';
import type { ManagementApi } from '../../api/management-api.js';
import type { Result } from '../../format/result.js';
import type { Term } from '../../format/term.js';
import { visibleJson, visibleLines } from '../../format/visible.js';
import { importPreviewJson, importPreviewText, previewImport } from './import-preview.js';
import { collectText, fetchDefinitions, readDefinitions } from './read-definitions.js';

interface DryRunImportOptions {
  readonly signal: AbortSignal;
  readonly json: boolean;
  /** Exit with 69 if an object would still differ from the file after the import. */
  readonly verify: boolean;
}

/** Previews an import against the cluster's current definitions, changing nothing. Throws DataError for invalid definitions. */
export async function dryRunImport(
  api: ManagementApi,
  chunks: () => AsyncIterable<Uint8Array>,
  { signal, json, verify }: DryRunImportOptions,
): Promise<Result> {
  const file = readDefinitions(await collectText(chunks()), 'the file');
  const preview = previewImport(await fetchDefinitions(api, 'the export', { signal }), file);
  const output = json ? importPreviewJson(preview) : visibleLines(importPreviewText(preview));
  if (!verify || preview.kept.length === 0) return { kind: 'value', value: output as Term };
  const text = typeof output === 'string' ? output : visibleJson(printJson(output));
  return {
    kind: 'passed',
    verbatim: true,
    start: async (sink) => {
      await sink('stdout', Buffer.from(`${text}\n`));
      return 69;
    },
  };
}
