import type { FeatureFlag } from '../../api/feature-flags.ts';
import type { ClusterNode } from '../../api/nodes.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { flagsRequiredBefore } from '../../versions/version-requirements.ts';
import type { Severity } from './findings.ts';
import type { Hop } from './path.ts';

export interface OffFlag extends FeatureFlag {
  readonly isRequired: boolean;
  readonly level: Severity;
}

/** Returns the required and the stable flags that are not on. A target that does not require khepri_db supports Mnesia. */
export function judgeFlags(flags: readonly FeatureFlag[], hop: Hop, running: readonly string[], upgrades: boolean) {
  const required = flagsRequiredBefore(hop.from, hop.to);
  return flags.flatMap((flag): OffFlag | [] => {
    const isRequired = required.includes(flag.name ?? '');
    // While the nodes run two versions, the flags of the newer one cannot be enabled.
    const isDue = flag.stability === 'stable' && flag.state !== 'unavailable' && running.length <= 1;
    // A flag that is still changing is not on either.
    if (flag.state === 'enabled' || !(isRequired || isDue)) return [];
    return { ...flag, isRequired, level: isRequired || (upgrades && !isKhepri(flag)) ? 'blocker' : 'warning' };
  });
}

export const isKhepri = ({ name }: FeatureFlag): boolean => name === 'khepri_db';

export const khepriOffText = (to: string): string => `${to} keeps metadata only in Khepri, and khepri_db is off`;

/** 4.3 drops RAM nodes, and Khepri turns them into disc nodes. */
export function judgeRamNodes(nodes: readonly ClusterNode[], to: string | undefined) {
  const level: Severity = to === undefined || hasFeature(to, 'ram_nodes') ? 'warning' : 'blocker';
  return { level, names: nodes.filter(({ type }) => type === 'ram').flatMap(({ name }) => name ?? []) };
}
