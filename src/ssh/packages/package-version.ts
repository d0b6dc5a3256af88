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
