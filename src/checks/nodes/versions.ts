import { commandToType, usesContainers } from '../../text/advice.ts';
import { compareVersions } from '../../versions/capabilities.ts';
import type { Snapshot } from '../facts/snapshot.ts';
import { type HealthFinding, type Outcome, outcome, subjectsNamed } from '../finding.ts';

/** Nodes that run different versions of RabbitMQ or of Erlang. */
export async function checkVersions({ nodes }: Snapshot): Promise<Outcome> {
  const all = nodes.map(({ name, overview }) => ({
    name,
    rabbitmq: overview?.rabbitmq_version ?? '',
    erlang: overview?.erlang_version ?? '',
  }));
  return outcome([...skew(all, 'rabbitmq'), ...skew(all, 'erlang')]);
}

/** Returns the known versions, each once, oldest first. The preflight uses it too. */
export const distinctVersions = (versions: readonly (string | undefined)[]): readonly string[] =>
  [...new Set(versions.flatMap((version) => version || []))].toSorted(compareVersions);

interface Versions {
  readonly name: string;
  readonly rabbitmq: string;
  readonly erlang: string;
}

function skew(all: readonly Versions[], product: 'rabbitmq' | 'erlang'): readonly HealthFinding[] {
  const reported = distinctVersions(all.map((node) => node[product]));
  // A node that cannot read Erlang's file OTP_VERSION, as without file descriptors, reports only the major version.
  const different = reported.filter((one) => one.includes('.') || !reported.some((full) => full.startsWith(`${one}.`)));
  if (different.length < 2) return [];
  const text = different.map(
    (version) =>
      `${version} on ${all
        .filter((node) => node[product] === version)
        .map(({ name }) => name)
        .join(', ')}`,
  );
  const newest = different.at(-1);
  return [
    {
      check: 'versions',
      level: 'warning',
      objects: subjectsNamed('version', different),
      problem: `nodes run different versions of ${product === 'rabbitmq' ? 'RabbitMQ' : 'Erlang'}: ${text.join('; ')}`,
      advice:
        product === 'rabbitmq'
          ? `Finish that upgrade soon: ${usesContainers() ? 'give all nodes the same image.' : commandToType('rolling-upgrade', [], { to: newest })}`
          : usesContainers()
            ? 'Give all nodes the same image.'
            : `Install the same Erlang version on all nodes. Then: ${commandToType('rolling-restart')}`,
    },
  ];
}
