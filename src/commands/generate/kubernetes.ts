import { BaseCommand, type Needs } from '../../cli/base-command.ts';
import { kubernetesFlags } from '../../cli/flags/generate.ts';
import { DataError } from '../../errors.ts';
import { type Result, rawText } from '../../format/result.ts';
import {
  bootDefinitions,
  definitionsText,
  imageHas,
  imageOf,
  type NewCluster,
  startWithImport,
  warnOfEvenSize,
  yamlText,
} from '../../generate/new-cluster.ts';
import { parseSize } from '../../text/quantities.ts';
import { firstVersionWith } from '../../versions/capabilities.ts';

export default class GenerateKubernetes extends BaseCommand<typeof GenerateKubernetes> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Prints a RabbitmqCluster resource for the RabbitMQ Cluster Operator';
  static override needs: Needs = {
    via: 'cluster',
    lines: ['to apply the result: Kubernetes with the RabbitMQ Cluster Operator'],
  };
  static override takesRetry = true;
  static override onlyReads = true;
  static override guide = 'docs/generate.md';
  static override flags = kubernetesFlags;
  static override examples = [
    'rabbitctl generate kubernetes > rabbitmq.yaml',
    'rabbitctl generate kubernetes --nodes 5 --namespace shop --memory 4Gi --definitions definitions.json',
  ];

  override withoutSettings(): boolean {
    return true;
  }

  async run(): Promise<Result> {
    return runKubernetes(this.context);
  }
}

interface KubernetesOptions extends NewCluster {
  readonly namespace: string | undefined;
  readonly cpu: string;
  readonly memory: string;
  readonly storage: string;
  readonly 'storage-class': string | undefined;
}

interface KubernetesContext {
  readonly flags: KubernetesOptions;
  note(line: string): void;
}

/** Prints a RabbitmqCluster, after a Secret with the definitions if there are any. Throws DataError and FileError. */
async function runKubernetes({ flags, note }: KubernetesContext): Promise<Result> {
  const secrets = flags.definitions === undefined ? [] : [await definitionsSecret({ flags, note })];
  warnOfEvenSize(flags, note);
  if ((parseSize(flags.storage) ?? 0) <= 2 ** 31)
    note(
      `With --storage ${flags.storage}, a disk alarm will block publishers: the operator requires 2 GB of free space.`,
    );
  if (!imageHas(flags, 'cluster_operator'))
    note(`Current operators need RabbitMQ ${firstVersionWith('cluster_operator')} or later, not ${flags.version}.`);
  const documents = [...secrets, clusterResource(flags)].map(yamlText).join('---\n');
  return rawText(`# Created by rabbitctl generate kubernetes. It needs the RabbitMQ Cluster Operator.\n${documents}`);
}

const mountPath = '/etc/rabbitmq-definitions';
const secretName = ({ name }: NewCluster): string => `${name}-definitions`;

function clusterResource(options: KubernetesOptions): object {
  const { name, namespace, cpu, memory, storage, plugins, definitions } = options;
  // The persistent volume is mounted at mnesia.
  const start = startWithImport(`${mountPath}/definitions.json`, '/var/lib/rabbitmq/mnesia/definitions.imported');
  const volumeMounts = [{ name: 'definitions', mountPath, readOnly: true }];
  const pod = {
    containers: [{ name: 'rabbitmq', command: ['sh', '-ec', start], volumeMounts }],
    volumes: [{ name: 'definitions', secret: { secretName: secretName(options) } }],
  };
  const annotations = imageHas(options, 'startup_probe_over_http')
    ? undefined
    : { 'rabbitmq.com/legacy-startup-probe': 'true' };
  return {
    apiVersion: 'rabbitmq.com/v1beta1',
    kind: 'RabbitmqCluster',
    metadata: { name, namespace, annotations },
    spec: {
      replicas: Number(options.nodes),
      image: imageOf(options),
      // The broker derives its memory alarm from the limit, so the pod must really get that much.
      resources: { requests: { cpu, memory }, limits: { memory } },
      persistence: { storage, storageClassName: options['storage-class'] },
      ...(plugins.length > 0 && { rabbitmq: { additionalPlugins: plugins } }),
      ...(definitions !== undefined && { override: { statefulSet: { spec: { template: { spec: pod } } } } }),
    },
  };
}

/** Definitions have password hashes and URIs, which do not belong in a ConfigMap. */
async function definitionsSecret({ flags, note }: KubernetesContext): Promise<object> {
  const objects = await bootDefinitions(flags, note);
  const bytes = Buffer.from(definitionsText(objects));
  const hint = 'Omit --definitions, and use import_definitions when the cluster runs.';
  if (bytes.length > 2 ** 20)
    throw new DataError(`${flags.definitions} does not fit in a Kubernetes Secret, which holds 1 MiB`, { hint });
  if (objects.ofKind('users').length === 0)
    throw new DataError(`${flags.definitions} has no users, and nodes that boot with definitions create none`, {
      hint,
    });
  note(`Log in as a user of ${flags.definitions}: the nodes will not create the operator's default user.`);
  const encoded = bytes.toString('base64');
  // A client-side apply copies the object into an annotation, and those hold 256 KiB.
  if (encoded.length > 250 * 1024) note('The Secret is large. Apply it with kubectl apply --server-side.');
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: secretName(flags), namespace: flags.namespace },
    data: { 'definitions.json': encoded },
  };
}
