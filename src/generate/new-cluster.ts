import { stringify } from 'yaml';
import { objectKinds } from '../api/definitions.ts';
import { printJson } from '../api/json.ts';
import { runParameters } from '../cluster/stored-runs/lock-record.ts';
import { hasMigration, withoutMigration } from '../cluster/stored-runs/migration-objects.ts';
import { DefinedObjects } from '../definitions/defined-objects.ts';
import { withoutUndefinedType } from '../definitions/import.ts';
import { findObstacles, obstacleText } from '../definitions/import-obstacles.ts';
import { placeDefinitions } from '../definitions/placement.ts';
import { fileSource, loadDefinitions, requireDefinitions } from '../definitions/read-definitions.ts';
import { DataError } from '../errors.ts';
import { type Feature, hasFeature } from '../versions/capabilities.ts';

/** The options that `generate compose` and `generate kubernetes` share. */
export interface NewCluster {
  readonly name: string;
  readonly nodes: string;
  /** A series or a release: `4.1`, `4.1.8`. */
  readonly version: string;
  readonly image: string | undefined;
  readonly plugins: readonly string[];
  readonly definitions: string | undefined;
}

type Note = (line: string) => void;

/**
 * Returns the objects that the nodes import at their first boot: those of --definitions, and the default virtual host, which
 * such nodes do not create. Throws FileError, and DataError for an object that would stop the boot.
 */
export async function bootDefinitions(cluster: NewCluster, note: Note): Promise<DefinedObjects> {
  const objects = cluster.definitions === undefined ? new DefinedObjects() : await readObjects(cluster.definitions);
  if (!objects.has('vhosts', { name: '/' })) objects.add('vhosts', { name: '/' });
  const broker = { version: releaseOf(cluster), plugins: pluginsOf(cluster), exchangeTypes: exchangeTypesOf(cluster) };
  const { refused, skipped, uncertain } = findObstacles(new DefinedObjects(), objects, broker);
  const lines = (obstacles: typeof refused, verdict: string) => {
    const shown: string[] = [];
    for (const obstacle of obstacles) {
      if (shown.length === 10) return [...shown, `${obstacles.length - 10} more ${verdict}.`];
      shown.push(obstacleText(obstacle, verdict));
    }
    return shown;
  };
  if (refused.length > 0)
    throw new DataError(`RabbitMQ ${cluster.version} would not boot with ${cluster.definitions}`, {
      hint: [...lines(refused, 'would be refused'), 'Correct the file, --version or --plugins.'].join('\n'),
    });
  for (const line of [...lines(skipped, 'would be skipped'), ...lines(uncertain, 'may stop the boot')]) note(line);
  if ([...objects.ofKind('parameters')].some(({ record }) => /^(shovel|federation)/.test(String(record.component))))
    note('The definitions have shovels or upstreams. The new cluster will connect to their URIs and move messages.');
  return objects;
}

async function readObjects(path: string): Promise<DefinedObjects> {
  const without = new Set(['cluster_name', 'cluster_tags', ...runParameters]);
  const source = await fileSource(path);
  const file = requireDefinitions(await loadDefinitions(source, { without }));
  if (file.malformedList !== undefined)
    throw new DataError(`${path} has no valid definitions: "${file.malformedList}" must be a list of objects`);
  const { objects, vhost } = placeDefinitions(
    hasMigration(file.objects) ? await loadDefinitions(withoutMigration(source), { without }) : file,
  );
  if (vhost !== undefined) {
    const type = objects.queueTypes.get(vhost);
    const hasType = type === 'quorum' || type === 'stream';
    objects.add('vhosts', { name: vhost, ...(hasType && { metadata: { default_queue_type: type } }) });
  }
  return objects;
}

/**
 * Returns shell lines that start the broker, and import `file` only until a boot has succeeded: a later import would
 * restore deleted users and old passwords. definitions.skip_if_unchanged is of no use, because the first node would
 * record the file before enough nodes have joined for its queues. The listener on 5672 or 5671 (hex 1628, 1627) opens after
 * the import. Compose and Kubernetes turn `$$` into `$`.
 */
export const startWithImport = (file: string, marker: string): string => `if [ ! -e ${marker} ]; then
  export RABBITMQ_SERVER_START_ARGS="$$RABBITMQ_SERVER_START_ARGS -rabbit load_definitions \\"${file}\\""
  (until grep -qs ':162[78] [0:]* 0A' /proc/net/tcp /proc/net/tcp6; do sleep 1; done; touch ${marker}) &
fi
exec docker-entrypoint.sh rabbitmq-server
`;

/** Formats a definitions file with one object on each line. */
export function definitionsText(objects: DefinedObjects): string {
  const lists = objectKinds.map((kind) => {
    const records = [...objects.ofKind(kind)].map(({ record }) => record);
    const usable = kind === 'vhosts' ? records.map(withoutUndefinedType) : records;
    const lines = usable.map((record) => `\n    ${printJson(record)}`);
    return `  "${kind}": [${lines.join(',')}${lines.length === 0 ? '' : '\n  '}]`;
  });
  return `{\n${lists.join(',\n')}\n}\n`;
}

const exchangePlugins: Readonly<Record<string, string>> = {
  rabbitmq_consistent_hash_exchange: 'x-consistent-hash',
  rabbitmq_jms_topic_exchange: 'x-jms-topic',
  rabbitmq_random_exchange: 'x-random',
  rabbitmq_recent_history_exchange: 'x-recent-history',
  rabbitmq_sharding: 'x-modulus-hash',
};

/** Undefined for another image than the official one, because it may have other plugins. */
function exchangeTypesOf(cluster: NewCluster): readonly string[] | undefined {
  if (cluster.image !== undefined) return undefined;
  return [
    ...['direct', 'fanout', 'headers', 'topic'],
    ...(imageHas(cluster, 'local_random_exchange') ? ['x-local-random'] : []),
    ...(imageHas(cluster, 'modulus_hash_exchange') ? ['x-modulus-hash'] : []),
    ...(cluster.plugins.some((plugin) => plugin.includes('federation')) ? ['x-federation-upstream'] : []),
    ...cluster.plugins.flatMap((plugin) => exchangePlugins[plugin] ?? []),
  ];
}

export function warnOfEvenSize({ nodes }: NewCluster, note: Note): void {
  if (Number(nodes) % 2 === 0)
    note(`${nodes} nodes survive no more failures than ${Number(nodes) - 1}. An odd number is better.`);
}

export const imageOf = ({ image, version }: NewCluster): string => image ?? `rabbitmq:${version}-management`;

export const pluginsOf = ({ plugins }: NewCluster): readonly string[] => [
  ...new Set(['rabbitmq_management', 'rabbitmq_prometheus', ...plugins]),
];

/** The image of a series has its latest release. */
const releaseOf = ({ version }: NewCluster): string => (version.split('.').length === 2 ? `${version}.99` : version);

export const imageHas = (cluster: NewCluster, feature: Feature): boolean => hasFeature(releaseOf(cluster), feature);

/** Compose 1 and kubectl read YAML 1.1, in which an unquoted `no` is a boolean. */
export const yamlText = (document: object): string =>
  stringify(document, { compat: 'yaml-1.1', aliasDuplicateObjects: false, lineWidth: 0 });
