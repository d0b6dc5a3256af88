import type { Level } from './finding.js';

/** Exit code per level, matching the Nagios states. */
export const exitCodeOf: Readonly<Record<Level, number>> = { ok: 0, warning: 1, critical: 2 };
