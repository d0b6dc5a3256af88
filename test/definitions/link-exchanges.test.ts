import { expect, it } from 'vitest';
import { findImportMismatches, previewImport } from '../../src/definitions/import-preview.ts';
import { parseDefinitions } from '../../src/definitions/read-definitions.ts';
import { findMissingDefinitions } from '../../src/operations/create-cluster/users-and-definitions.ts';
import { isImported, keptObjectLines, previewWithoutLinks } from '../../src/operations/restore/survey.ts';

/** The definitions of an upstream whose link uses this suffix, and one ordinary exchange. */
function upstream(suffix: string, ordinary: string) {
  const name = `federation: logs -> east ${suffix}`;
  return {
    exchanges: [
      { vhost: '/', name, type: 'x-federation-upstream', internal: true },
      { vhost: '/', name: ordinary, type: 'topic' },
    ],
    bindings: [{ vhost: '/', source: 'logs', destination: name, destination_type: 'exchange', routing_key: '#' }],
  };
}

const [saved, current] = [upstream('A', 'old'), upstream('B', 'new')];
const objects = (definitions: object) => parseDefinitions(JSON.stringify(definitions), 'definitions').objects;

it('import_definitions does not miss the exchange that a link has replaced', () => {
  expect([...findImportMismatches(objects(current), objects(saved))]).toEqual([
    'exchange old in / is missing after the import',
  ]);
});

it('create-cluster does not miss it either', () => {
  expect(findMissingDefinitions(saved, current)).toEqual(['exchanges: old /']);
});

it('restore does not list the new exchange of a link as absent from the backup', () => {
  expect(keptObjectLines(previewImport(objects(current), objects(saved)))).toEqual([
    'Not in the backup, but kept in the cluster: exchange new in /.',
  ]);
});

it('no check misses the queue of a link that is restarting', () => {
  const queue = { vhost: '/', name: 'federation: logs -> east', arguments: { 'x-internal-purpose': 'federation' } };
  const [before, restarting] = [{ queues: [queue] }, { queues: [] }];
  expect([...findImportMismatches(objects(restarting), objects(before))]).toEqual([]);
  expect(findMissingDefinitions(before, restarting)).toEqual([]);
  expect(isImported(previewWithoutLinks(objects(restarting), objects(before)))).toBe(true);
});
