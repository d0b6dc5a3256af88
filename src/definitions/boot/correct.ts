import { text } from 'node:stream/consumers';
import { exportDefinitions, type Fields } from '../../api/definitions.ts';
import { parseJson, printJson } from '../../api/json.ts';
import type { Policy } from '../../api/policies.ts';
import { asRecord } from '../../api/shapes.ts';
import { defaultQueueTypeOf } from '../../api/vhosts.ts';
import type { Cluster, Node } from '../../cluster/cluster.ts';
import { DataError } from '../../errors.ts';
import { typeOfQueue } from '../../queues/quorum/convert.ts';
import { candidatesFor, withDefaults } from '../../queues/quorum/policies.ts';
import { droppableFeatures } from '../../run-options/conversion.ts';
import { objectKey } from '../../text/object-key.ts';
import { findRefusals, type Refusal } from '../../versions/refusals/refusals.ts';
import { changePolicies, listOf, policiesOf } from '../document.ts';
import { withoutMirroring } from '../mirroring-policies.ts';
import { convertExport } from '../quorum-export.ts';
import { parseBootFile, readBootFiles } from './read-files.ts';

export interface Correction {
  /** The version that must boot with the file. Default: the running one. */
  readonly targetVersion: string | undefined;
  /** The default queue type for each of these virtual hosts. */
  readonly queueTypes: ReadonlyMap<string, string>;
}

/** Yields a corrected copy of a file that the node imports at boot. Throws DataError, and the errors of SSH and the API. */
export async function* correctedBootFile(
  cluster: Cluster,
  node: Node,
  path: string,
  correction: Correction,
): AsyncGenerator<Uint8Array, void> {
  const [file] = await readBootFiles(node, path);
  if (file?.path !== path) throw new DataError(`${path} is a directory`, { hint: 'Name one of its files.' });
  const document = parseBootFile(file);
  if (document === undefined)
    throw new DataError(`${path} of ${node.name} is not valid JSON`, { hint: 'Correct its syntax first.' });
  const live = asRecord(parseJson(await text(exportDefinitions(cluster.api))));
  const known = [...listOf(live, 'vhosts'), ...listOf(document, 'vhosts')].map(({ name }) => name);
  const unknown = [...correction.queueTypes.keys()].find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw new DataError(`virtual host ${unknown} does not exist`, { hint: 'Correct --default-queue-type.' });
  const { rabbitmq } = await cluster.version();
  yield Buffer.from(printByLine(correctDefinitions(document, live, rabbitmq, correction)));
}

/** People maintain these files, so each object gets a line. */
function printByLine(document: Fields): string {
  const print = (value: unknown) =>
    Array.isArray(value) && value.length > 0 ? `[\n    ${value.map(printJson).join(',\n    ')}\n  ]` : printJson(value);
  const members = Object.entries(document).map(([key, value]) => `  ${printJson(key)}: ${print(value)}`);
  return `{\n${members.join(',\n')}\n}\n`;
}

/**
 * Adapts the file's virtual hosts, queues and policies, and keeps everything else. `live` is the cluster's export. An
 * import leaves existing queues alone, but a blank node must be able to boot with the file too.
 */
export function correctDefinitions(
  file: Fields,
  live: Fields,
  version: string,
  { targetVersion = version, queueTypes }: Correction,
): Fields {
  const migrated = afterMigration(live, version, queueTypes);
  const quorumQueues = new Map(
    listOf(migrated, 'queues')
      .filter((queue) => typeOfQueue(queue) === 'quorum')
      .map((queue) => [objectKey(queue), { ...asRecord(queue.arguments), 'x-queue-type': 'quorum' }]),
  );
  const queues = listOf(file, 'queues').map((queue) => {
    if (typeOfQueue(queue) !== 'classic') return queue;
    const converted = quorumQueues.get(objectKey(queue));
    if (converted !== undefined) return { ...queue, ...('type' in queue && { type: 'quorum' }), arguments: converted };
    if (queueTypes.get(String(queue.vhost)) !== 'quorum') return queue;
    return { ...queue, arguments: { ...asRecord(queue.arguments), 'x-queue-type': 'classic' } };
  });
  const vhosts = listOf(file, 'vhosts').map((vhost) => {
    const type = queueTypes.get(String(vhost.name));
    if (type === undefined) return vhost;
    const metadata = { ...asRecord(vhost.metadata), default_queue_type: type };
    return { ...vhost, ...('default_queue_type' in vhost && { default_queue_type: type }), metadata };
  });
  const classic = [...queues, ...listOf(migrated, 'queues')].filter((queue) => typeOfQueue(queue) === 'classic');
  const corrected = changePolicies({ ...file, vhosts, queues }, (policies, kind) => {
    const own = new Set(policies.map(objectKey));
    const copies = policiesOf(migrated, kind).filter(
      (policy) => !own.has(objectKey(policy)) && own.has(objectKey(policy).replace(/-quorum(-\d+)?$/, '')),
    );
    return [...policies.flatMap((policy) => acceptedPolicies(policy, policies, classic, targetVersion)), ...copies];
  });
  return Object.fromEntries(Object.keys(file).map((key) => [key, corrected[key]]));
}

/** Converts the virtual hosts that do not have their default type `quorum` yet. The migration itself asks for --drop. */
function afterMigration(live: Fields, version: string, queueTypes: Correction['queueTypes']): Fields {
  const pending = listOf(live, 'vhosts')
    .filter((vhost) => queueTypes.get(String(vhost.name)) === 'quorum' && defaultQueueTypeOf(vhost) !== 'quorum')
    .map(({ name }) => name);
  const all = listOf(live, 'queues');
  const converted = convertExport(
    { ...live, queues: all.filter(({ vhost }) => pending.includes(vhost)) },
    { version, drop: droppableFeatures, warn: () => {} },
  );
  const others = all.filter(({ vhost }) => !pending.includes(vhost));
  return { ...converted, queues: [...others, ...listOf(converted, 'queues')] };
}

/** Whether the corrected copy ends this refusal. */
export const isCorrected = ({ rule }: Refusal): boolean => rule === 'mirroring' || rule === 'master-locator-policy';

function acceptedPolicies(
  policy: Policy,
  all: readonly Policy[],
  classic: readonly Fields[],
  version: string,
): readonly Policy[] {
  if (!findRefusals('policies', { ...policy }, { version }).some(isCorrected)) return [policy];
  const neighbours = all.filter(({ vhost }) => vhost === policy.vhost).map(withDefaults);
  const hidesOthers = classic.some(({ vhost, name }) => {
    if (vhost !== policy.vhost) return false;
    const candidates = candidatesFor(neighbours, { name: String(name), type: 'classic' }, version);
    return candidates.slice(0, -1).some((candidate) => candidate.name === policy.name);
  });
  return withoutMirroring(policy, neighbours, hidesOthers);
}
