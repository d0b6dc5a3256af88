import { joinNames } from '../../../checks/finding.js';
import type { RunFinding } from '../../../checks/preflight/verdict.js';

/** One finding about all `objects`, or none if there are none. */
export function about(
  level: RunFinding['level'],
  objects: readonly { readonly name?: string }[],
  problem: string,
  advice?: string,
): readonly RunFinding[] {
  const names = joinNames([...new Set(objects.map(({ name = '' }) => name))]);
  return finding(objects.length > 0, level, `${problem}: ${names}${advice === undefined ? '' : `\n${advice}`}`);
}

export const finding = (applies: boolean, level: RunFinding['level'], message: string): readonly RunFinding[] =>
  applies ? [{ level, message }] : [];
