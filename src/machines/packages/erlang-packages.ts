import type { Package, PackageChange } from './package-manager.ts';

/** Debian's erlang-base, erlang-mnesia …, erlang of Fedora and of RabbitMQ's own repositories, esl-erlang. */
export const isErlangPackage = (name: string): boolean => /^(esl-)?erlang\b/.test(name);

/** Beside erlang-base or erlang-erts, `erlang` is only a metapackage, so it comes last. */
const runtimeNames = ['erlang-base', 'erlang-base-hipe', 'erlang-erts', 'esl-erlang', 'erlang'];

/** Returns the package that contains the Erlang VM. */
export const erlangRuntime = <T extends Package>(packages: readonly T[]): T | undefined =>
  runtimeNames.flatMap((runtime) => packages.filter(({ name }) => name === runtime))[0];

/** Extracts the Erlang version from a package version: `1:27.3.4.1+dfsg-1` gives 27.3.4.1. */
export const erlangVersion = (version: string): string => /^(?:\d+:)?(\d+(?:\.\d+)*)/.exec(version)?.[1] ?? version;

/** Returns the version of the Erlang VM among these packages, if they include one. */
export function erlangIn(packages: readonly Package[] = []): string | undefined {
  const runtime = erlangRuntime(packages);
  return runtime && erlangVersion(runtime.version);
}

/** Whether `wanted` is this package version, or the first numbers of its Erlang version. A prerelease must match exactly. */
export function matchesErlang(version: string, wanted: string): boolean {
  if (version === wanted || version.replace(/^\d+:/, '') === wanted) return true;
  return !isPrerelease(version) && `${erlangVersion(version)}.`.startsWith(`${wanted}.`);
}

export const isPrerelease = (version: string): boolean => /[-~.]rc\.?\d/.test(version);

/** Returns the Erlang packages that these changes install. */
export const incomingErlang = (changes: readonly PackageChange[]): readonly Package[] =>
  changes.flatMap(({ name, to }) => (isErlangPackage(name) && to !== undefined ? { name, version: to } : []));

/** `rabbitmq-server 4.2.5-1 with Erlang 27.3.4`, or only the first part if the packages include no Erlang VM. */
export function withErlangText(version: string, packages: readonly Package[] = []): string {
  const erlang = erlangIn(packages);
  return `rabbitmq-server ${version}${erlang === undefined ? '' : ` with Erlang ${erlang}`}`;
}
