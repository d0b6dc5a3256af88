import { entersSpan } from '../../versions/upgrade-path.ts';
import { deniedSince } from '../../versions/version-requirements.ts';
import type { Severity } from './findings.ts';
import type { Hop } from './path.ts';

export function becomesDenied(feature: string, { from, to }: Hop): boolean {
  const denial = deniedSince[feature];
  return denial !== undefined && entersSpan(denial, from, to);
}

/** Judges the use of a feature that the target denies. */
export const levelOfUse = (feature: string, isPermitted: boolean): Severity =>
  isPermitted && deniedSince[feature]?.gone === undefined ? 'warning' : 'blocker';

export const prefetchText = (to: string): string => `${to} denies global prefetch by default, which can stall Celery`;
