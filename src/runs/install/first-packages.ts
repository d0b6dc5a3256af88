import { chooseErlang, distinctPackages } from '../../checks/survey/erlang-choice.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { DataError } from '../../errors.ts';
import { previewInstall } from '../../machines/packages/apt.ts';
import { permittedPackages } from '../../machines/packages/apt-policy.ts';
import { erlangRuntime, incomingErlang, isErlangPackage } from '../../machines/packages/erlang-packages.ts';
import { findVersion, type Package } from '../../machines/packages/package-manager.ts';
import type { Host } from '../../ssh/host.ts';

/**
 * Chooses the packages of a new cluster on its first machine: rabbitmq-server in the wanted or the preferred version,
 * then its Erlang packages. Throws DataError for an unavailable version, and the errors of `previewInstall`.
 */
export async function choosePackages(host: Host, options: RunOptions): Promise<readonly Package[]> {
  const { installVersion } = options;
  const { versions, preferred, policy } = await previewInstall(host, []);
  const version = findVersion(versions, installVersion ?? preferred);
  if (version === undefined) {
    throw new DataError(
      `rabbitmq-server${installVersion ? ` ${installVersion}` : ''} is not available on ${host.name}`,
      {
        hint: `Its repositories offer ${versions.join(', ') || 'no version'}. Check its apt sources and its network.`,
      },
    );
  }
  const server = { name: 'rabbitmq-server', version };
  const installed = policy.filter(({ name, isInstalled }) => isErlangPackage(name) && isInstalled);
  const { erlang, changes } = await chooseErlang({
    host: host.name,
    candidate: version,
    wanted: options.erlang,
    installed,
    isBare: true,
    offers: async () => permittedPackages(policy),
    simulate: async (named) => (await previewInstall(host, [server, ...named], erlangRuntime(named)?.version)).changes,
  });
  if (erlang !== undefined) return [server, ...erlang];
  // The other machines also need the Erlang that this one already has, as after an aborted run.
  const incoming = incomingErlang(changes);
  const runtime = erlangRuntime(incoming) ?? erlangRuntime(installed);
  const kept = installed.filter((entry) => entry.inRepository && entry.version === runtime?.version);
  return distinctPackages([server, ...kept, ...incoming]);
}
