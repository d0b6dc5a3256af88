import { randomBytes } from 'node:crypto';
import { chmod, readdir, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import type { DefinedObjects } from '../definitions/defined-objects.ts';
import { hashPassword } from '../definitions/password-hash.ts';
import { DataError, FileError, UsageError } from '../errors.ts';
import { type Result, rawText } from '../format/result.ts';
import { versionInTag, versionVariable } from '../machines/packages/image-tag.ts';
import type { composeFiles } from '../output/answers/reports.ts';
import { asReport, reportResult } from '../output/report.ts';
import { writingFile } from '../system/file-error.ts';
import { makePrivateDirectory } from '../system/make-folder.ts';
import { commandForConfig, commandHere } from '../text/advice.ts';
import { formatEndpoint } from './file-text.ts';
import {
  bootDefinitions,
  definitionsText,
  imageHas,
  imageOf,
  type NewCluster,
  pluginsOf,
  startWithImport,
  warnOfEvenSize,
  yamlText,
} from './new-cluster.ts';

interface ComposeOptions extends NewCluster {
  readonly admin: string;
  readonly 'bind-address': string;
  readonly 'amqp-port': number;
  readonly 'management-port': number;
}

interface ComposeContext {
  readonly args: { readonly directory: string };
  readonly flags: ComposeOptions;
  readonly outputFormat: string;
  note(line: string): void;
}

/** Writes a Compose project into a new or empty directory. Throws UsageError, DataError and FileError. */
export async function runCompose({ args, flags, outputFormat, note }: ComposeContext): Promise<Result> {
  checkPorts(flags);
  const directory = resolve(args.directory);
  const password = randomBytes(18).toString('hex');
  const objects = await bootDefinitions(flags, note);
  addAdministrator(objects, flags.admin, password);
  const files = {
    'compose.yaml': composeFile(flags),
    '.env': `${header}${versionVariable}=${versionInTag(imageOf(flags)) ?? flags.version}\n`,
    'rabbitmq.conf': brokerSettings(flags),
    enabled_plugins: `[${pluginsOf(flags).join(',')}].\n`,
    'definitions.json': definitionsText(objects),
    'erlang.cookie': randomBytes(24).toString('hex'),
    password: `${password}\n`,
    'rabbitctl.toml': clientSettings(flags, directory),
  };
  await writingFile(args.directory, () => writeProject(directory, files));
  warnOfEvenSize(flags, note);
  const nodes = hostsOf(flags).map(nodeOn);
  if (outputFormat !== 'text')
    return reportResult<typeof composeFiles>(asReport({ directory, files: Object.keys(files), nodes }));
  const path = (name: keyof typeof files) => join(args.directory, name);
  return rawText(`Wrote ${args.directory}: ${nodes.join(', ')} with ${imageOf(flags)}
The password of ${flags.admin} is in ${path('password')}
Start the cluster: ${commandHere(['docker', 'compose', '-f', path('compose.yaml'), 'up', '-d', '--wait'])}
Check it: ${commandForConfig(path('rabbitctl.toml'), 'health')}
`);
}

function checkPorts({ nodes, 'amqp-port': amqp, 'management-port': management }: ComposeOptions): void {
  const hint = `Each of --amqp-port and --management-port starts a range of ${nodes} ports.`;
  const highest = Math.max(amqp, management) + Number(nodes) - 1;
  if (highest > 65_535) throw new UsageError(`port ${highest} is above 65535`, { hint });
  if (Math.abs(amqp - management) < Number(nodes))
    throw new UsageError('the AMQP ports and the management ports overlap', { hint });
}

function addAdministrator(objects: DefinedObjects, name: string, password: string): void {
  if (objects.has('users', { name }))
    throw new DataError(`the definitions already have a user ${name}`, {
      hint: 'Choose another name for the new administrator with --admin.',
    });
  objects.add('users', {
    name,
    tags: ['administrator'],
    password_hash: hashPassword(password),
    hashing_algorithm: 'rabbit_password_hashing_sha256',
  });
  for (const { record } of [...objects.ofKind('vhosts')])
    objects.add('permissions', { user: name, vhost: record.name, configure: '.*', write: '.*', read: '.*' });
}

const header = '# Created by rabbitctl generate compose\n';
const mountedFiles = ['rabbitmq.conf', 'enabled_plugins', 'definitions.json', 'erlang.cookie'];

const pluginsFile = '/var/lib/rabbitmq/enabled_plugins';

/**
 * - Erlang accepts only a cookie file that is private to the broker's user, and a mounted file keeps its owner.
 * - rabbitmq-plugins replaces its file, which a mount forbids. The node gets a copy, and a new one after each edit.
 * - With `ulimits`, a container would not start where the engine may not go that high. Compose turns `$$` into `$`.
 */
const startScript = `install -m 400 -o rabbitmq -g rabbitmq /etc/rabbitmq/erlang.cookie /var/lib/rabbitmq/.erlang.cookie
if ! cmp -s /etc/rabbitmq/enabled_plugins ${pluginsFile}.copied; then
  cp /etc/rabbitmq/enabled_plugins ${pluginsFile}
  cp /etc/rabbitmq/enabled_plugins ${pluginsFile}.copied
fi
ulimit -S -n 65536 2>/dev/null || ulimit -S -n "$$(ulimit -H -n)"
${startWithImport('/etc/rabbitmq/definitions.json', '/var/lib/rabbitmq/definitions.imported')}`;

/** No service depends on another: after a full stop, a node may wait for its peers before it becomes healthy. */
function composeFile(options: ComposeOptions): string {
  const hosts = hostsOf(options);
  const published = (port: number) => formatEndpoint({ address: options['bind-address'], port });
  const service = (host: string, index: number) => ({
    image: withVersionVariable(imageOf(options)),
    container_name: host,
    hostname: host,
    command: ['sh', '-ec', startScript],
    restart: 'unless-stopped',
    stop_grace_period: '2m',
    environment: { RABBITMQ_ENABLED_PLUGINS_FILE: pluginsFile },
    ports: [
      `${published(options['amqp-port'] + index)}:5672`,
      `${published(options['management-port'] + index)}:15672`,
    ],
    volumes: [`${host}:/var/lib/rabbitmq`, ...mountedFiles.map((file) => `./${file}:/etc/rabbitmq/${file}:ro,z`)],
    healthcheck: {
      // The listener opens after the import of the definitions.
      test: ['CMD', 'rabbitmq-diagnostics', '-q', 'check_port_listener', '5672'],
      interval: '15s',
      timeout: '30s',
      retries: 4,
      start_period: '5m',
    },
  });
  const services = Object.fromEntries(hosts.map((host, index) => [host, service(host, index)]));
  return header + yamlText({ services, volumes: Object.fromEntries(hosts.map((host) => [host, {}])) });
}

/** `rolling-upgrade` changes the image through this variable. */
function withVersionVariable(image: string): string {
  const [version, at] = [versionInTag(image), image.lastIndexOf(':') + 1];
  if (version === undefined) return image;
  return `${image.slice(0, at)}\${${versionVariable}:?}${image.slice(at + version.length)}`;
}

function brokerSettings(options: ComposeOptions): string {
  const nodes = hostsOf(options).map(nodeOn);
  const lines = [
    `cluster_name = ${options.name}`,
    'cluster_formation.peer_discovery_backend = classic_config',
    ...nodes.map((node, index) => `cluster_formation.classic_config.nodes.${index + 1} = ${node}`),
    '# Queues are imported when all nodes have joined, so that they get their replicas.',
    `cluster_formation.target_cluster_size_hint = ${nodes.length}`,
    ...(nodes.length > 2 && !imageHas(options, 'khepri_only') ? ['cluster_partition_handling = pause_minority'] : []),
  ];
  return `${header}${lines.join('\n')}\n`;
}

function clientSettings(options: ComposeOptions, directory: string): string {
  const { name, 'bind-address': bound } = options;
  const address = { '0.0.0.0': '127.0.0.1', '::': '::1' }[bound] ?? bound;
  const nodes = hostsOf(options).map(nodeOn);
  const entries = nodes.map(
    (node, index) => `
[clusters.${name}.node."${node}"]
api = { url = "http://${formatEndpoint({ address, port: options['management-port'] + index })}" }
`,
  );
  return `${header}default = "${name}"

[clusters.${name}]
nodes = ${JSON.stringify(nodes)}
api = { username = "${options.admin}", password_file = ${JSON.stringify(join(directory, 'password'))} }
ssh = { exec = ["docker", "exec", "-i", "{host}"] }
${entries.join('')}`;
}

const hostsOf = ({ name, nodes }: NewCluster): readonly string[] =>
  Array.from({ length: Number(nodes) }, (_, index) => `${name}${index + 1}`);

const nodeOn = (host: string): string => `rabbit@${host}`;

/** Writes all files or none. The broker's user must read the mounted files, so only the directory keeps them private. */
async function writeProject(directory: string, files: Readonly<Record<string, string>>): Promise<void> {
  if (!makePrivateDirectory(directory) && (await readdir(directory)).length > 0)
    throw new FileError(`${directory} is not empty`, { hint: 'Name a new or empty directory.', exitCode: 73 });
  await chmod(directory, 0o700);
  try {
    for (const [name, text] of Object.entries(files)) {
      await writeFile(join(directory, name), text, { flag: 'wx', mode: 0o600 });
      if (mountedFiles.includes(name) && name !== 'erlang.cookie') await chmod(join(directory, name), 0o644);
    }
  } catch (error) {
    // With EEXIST, the files belong to another process.
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST')
      await Promise.all(Object.keys(files).map((name) => rm(join(directory, name), { force: true })));
    throw error;
  }
}
