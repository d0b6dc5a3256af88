import { comparePackageVersions, type Package } from './package-manager.ts';

/** One version of a package in `apt-cache policy`. */
export interface PolicyEntry extends Package {
  readonly priority: number;
  readonly isInstalled: boolean;
  readonly inRepository: boolean;
}

/** Parses the version tables of `apt-cache policy`, newest first within each package. Ignores other lines. */
export function parsePolicy(text: string): readonly PolicyEntry[] {
  return text.split(/^(?=\S)/m).flatMap((section) => {
    const name = /^([^\s:]+):\n/.exec(section)?.[1];
    if (name === undefined) return [];
    const rows = section.matchAll(/^ (\*{3}| {3}) (\S+) (-?\d+).*((?:\n {6,}.*)*)/gm);
    return [...rows].map(([, mark, version = '', priority, sources = '']) => ({
      name,
      version,
      priority: Number(priority),
      isInstalled: mark === '***',
      inRepository: / Packages$/m.test(sources),
    }));
  });
}

/** Omits the versions that a pin forbids with a negative priority. */
export const permittedPackages = (policy: readonly PolicyEntry[]): readonly Package[] =>
  policy.flatMap(({ name, version, priority, isInstalled }) => (priority >= 0 || isInstalled ? { name, version } : []));

/**
 * Returns the older versions that `apt-get upgrade` would put in place of `packages`. apt takes the newest version
 * with the highest priority, and downgrades from priority 1000 on (apt_preferences(5)).
 */
export function pinnedDowngrades(policy: readonly PolicyEntry[], packages: readonly Package[]): readonly Package[] {
  return packages.flatMap(({ name, version }) => {
    const [best] = policy
      .filter((entry) => entry.name === name && (entry.inRepository || entry.version === version))
      .toSorted((one, other) => other.priority - one.priority);
    if (best === undefined || best.priority < 1000 || comparePackageVersions(best.version, version) >= 0) return [];
    return { name, version: best.version };
  });
}
