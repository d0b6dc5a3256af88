import type { Override } from '../../cluster/stored-runs/run-options.ts';
import type { RunFinding } from '../finding.ts';

export type Severity = 'blocker' | 'warning';

/** Returns a finding whose advice continues the line of its problem. */
export const finding = (level: Severity, problem: string, advice?: string, separator = '. '): RunFinding =>
  advice === undefined ? { level, problem } : { level, problem, advice, separator };

/** Lets an option lift the finding if it is a blocker. */
export const overridable = (found: RunFinding, override: Override): RunFinding =>
  found.level === 'blocker' ? { ...found, override } : found;
