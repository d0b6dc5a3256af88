/** Extracts the RabbitMQ version from a package version: `1:4.1.0~rc.1-1` gives 4.1.0-rc.1, `4.0.5-6+deb13u2` gives 4.0.5. */
export function rabbitVersion(version: string): string {
  const upstream = /^(?:\d+:)?(\d+\.\d+\.\d+(?:[-~](?:alpha|beta|rc)\.?\d+)?)/.exec(version)?.[1];
  return upstream?.replace('~', '-') ?? version;
}

/** Resolves `target` to a package version: an exact match, or the first package of that RabbitMQ version. */
export function findVersion(versions: readonly string[], target: string): string | undefined {
  return (
    versions.find((version) => version === target) ?? versions.find((version) => rabbitVersion(version) === target)
  );
}

/**
 * Compares two package versions of one distribution; negative if the first is older. Uses Debian's rules
 * (deb-version(7)), which differ from RPM's only in corner cases: the epoch, then alternating runs of non-digits and
 * digits. `~` sorts before everything, even the end of the string.
 */
export function comparePackageVersions(one: string, other: string): number {
  const [left, right] = [splitVersion(one), splitVersion(other)];
  return (
    left.epoch - right.epoch || compareRuns(left.upstream, right.upstream) || compareRuns(left.revision, right.revision)
  );
}

function splitVersion(version: string) {
  const [, epoch = '0', rest = ''] = /^(?:(\d+):)?(.*)$/.exec(version) ?? [];
  const dash = rest.lastIndexOf('-');
  const upstream = dash < 0 ? rest : rest.slice(0, dash);
  return { epoch: Number(epoch), upstream, revision: dash < 0 ? '' : rest.slice(dash + 1) };
}

function compareRuns(one: string, other: string): number {
  const [left, right] = [one, other].map((text) => text.match(/\D+|\d+/g) ?? []);
  // Always start with a non-digit run, possibly empty.
  const startWithText = (runs: readonly string[] = []) => (/^\d/.test(runs[0] ?? '') ? ['', ...runs] : runs);
  const [a, b] = [startWithText(left), startWithText(right)];
  for (let index = 0; index < Math.max(a.length, b.length); index++) {
    const [x = '', y = ''] = [a[index], b[index]];
    const difference = index % 2 === 1 ? Number(x) - Number(y) : compareText(x, y);
    if (difference !== 0) return difference;
  }
  return 0;
}

function compareText(one: string, other: string): number {
  for (let index = 0; index < Math.max(one.length, other.length); index++) {
    const difference = sortWeight(one[index]) - sortWeight(other[index]);
    if (difference !== 0) return difference;
  }
  return 0;
}

/** Sort order: `~`, end of string, letters, other characters. */
function sortWeight(character: string | undefined): number {
  if (character === '~') return -1;
  if (character === undefined) return 0;
  const code = character.charCodeAt(0);
  return /[a-z]/i.test(character) ? code : code + 256;
}
