import { commandToType } from '../advice.js';
import { listUsedDeprecatedFeatures } from '../api/feature-flags.js';
import type { HealthFinding } from './finding.js';
import type { NamedNode } from './node-queries.js';

/** Returns one finding for each deprecated feature in use; undefined before 3.13, which cannot list them. */
export async function checkDeprecatedFeatures({ node }: NamedNode): Promise<readonly HealthFinding[] | undefined> {
  const used = await listUsedDeprecatedFeatures(node.api);
  return used?.flatMap(({ name, desc, doc_url: page }): readonly HealthFinding[] => {
    if (name === undefined) return [];
    const message = `${name} is in use but deprecated: a later version will remove it`;
    const advice =
      [desc, page].filter(Boolean).join('\n') || commandToType('list_deprecated_features', [], { used: true });
    return [{ check: 'deprecated-features', level: 'warning', names: [name], message, advice }];
  });
}
