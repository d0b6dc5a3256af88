import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { listNodes } from '../../api/nodes.ts';
import { getOverview, identityColumns } from '../../api/overview.ts';
import type { QueryableMember } from '../../cluster/stored-runs/member.ts';
import { CheckFailed, Unavailable } from '../../errors.ts';
import { withBrokerPaths } from '../../machines/broker/broker-scripts.ts';
import { script } from '../../ssh/script.ts';
import { runPastSudo } from '../../ssh/sudo/run-past-sudo.ts';
import { asOwnerArgv, runAsOwner } from '../../ssh/sudo.ts';
import { figuresByTool } from '../../status/node-figures.ts';
import { writingFile } from '../../system/file-error.ts';
import { makePrivateDirectory } from '../../system/make-folder.ts';
import { commandToType } from '../../text/advice.ts';
import {
  type BackedUpNode,
  type ConfigurationFile,
  definitionsFile,
  hashBackupFile,
  type Manifest,
  nodeDirectory,
} from './backup-directory.ts';
import { rethrowAsDamagedCopy, verifyConfigurationArchive } from './verify.ts';

/** The source and destination of a backup. */
export interface BackupSource {
  readonly cluster: string;
  readonly members: readonly QueryableMember[];
  readonly directory: string;
  readonly withSecrets: boolean;
}

/**
 * Backs up the configuration of all nodes in parallel and returns the manifest. The definitions must already be saved.
 * Throws if any node or machine fails: a partial backup is not valid.
 */
export async function backUpConfiguration({
  cluster,
  members,
  directory,
  withSecrets,
}: BackupSource): Promise<Manifest> {
  return {
    format: 'rabbitctl-backup',
    version: 1,
    cluster,
    created: new Date().toISOString(),
    withSecrets,
    definitions: await hashBackupFile(directory, definitionsFile),
    nodes: await Promise.all(members.map((member) => backUpNode(member, directory, withSecrets))),
  };
}

async function backUpNode(member: QueryableMember, directory: string, withSecrets: boolean): Promise<BackedUpNode> {
  const { name, node } = member;
  const [overview, { files, leftOut }] = await Promise.all([
    getOverview(node.api, identityColumns).catch(rethrowWithNode(name)),
    listFilesToBackUp(member, withSecrets),
  ]);
  const path = `nodes/${name}/configuration.tar.gz`;
  const archive =
    files.length === 0
      ? emptyArchive
      : await archiveFiles(
          member,
          files.map((file) => file.path),
        );
  await writingFile(join(directory, path), async () => {
    makePrivateDirectory(nodeDirectory(directory, name));
    await writeFile(join(directory, path), archive, { mode: 0o600, flush: true });
  });
  await verifyConfigurationArchive(join(directory, path), files).catch(rethrowAsDamagedCopy(name));
  return {
    name,
    rabbitmq: overview.rabbitmq_version ?? '',
    erlang: overview.erlang_version ?? '',
    configuration: await hashBackupFile(directory, path),
    files,
    leftOut,
  };
}

/** An error of the API names only an address. */
const rethrowWithNode =
  (node: string) =>
  (error: unknown): never => {
    if (!(error instanceof Unavailable)) throw error;
    const advice = `A backup needs every node. See which nodes run: ${commandToType('health')}`;
    throw new Unavailable(`${node} cannot be backed up: ${error.message}`, {
      node,
      cause: error,
      reached: error.reached,
      hint: error.hint === undefined ? advice : `${advice}\n${error.hint}`,
    });
  };

/** Lists the files that a backup and its plan include. Throws API errors and those of `listConfigurationFiles`. */
export async function listFilesToBackUp(member: QueryableMember, withSecrets: boolean): Promise<NodeFiles> {
  const nodes = await listNodes(member.node.api, ['name', 'config_files']).catch(rethrowWithNode(member.name));
  const read =
    nodes.find(({ name }) => name === member.name)?.config_files ?? (await figuresByTool(member.node)).config_files;
  if (read === undefined)
    throw new CheckFailed(`${member.name} does not report its configuration files`, { node: member.name });
  return listConfigurationFiles(member, { withSecrets, read });
}

/** The archive for a node without configuration files. */
const emptyArchive = gzipSync(Buffer.alloc(10_240));

/** The files that configure one node, as they are on its machine. */
export interface NodeFiles {
  readonly files: readonly ConfigurationFile[];
  /** Private keys, certificates and files with the Erlang cookie, which are not read. */
  readonly leftOut: readonly string[];
}

/**
 * Lists the files in the broker's etc/rabbitmq and any other config files that the broker reports. With `paths`, lists only those
 * of them that exist. Throws CheckFailed and the errors of `runAsOwner`.
 */
export async function listConfigurationFiles(
  { node, name }: QueryableMember,
  { withSecrets, read = [], paths }: { withSecrets: boolean; read?: readonly string[]; paths?: readonly string[] },
): Promise<NodeFiles> {
  const argv = ['sh', '-c', listScript, 'rabbitctl', name, paths === undefined ? 'all' : 'these', ...(paths ?? read)];
  const instead = `Definitions alone need no SSH: ${commandToType('export_definitions', ['definitions.json'])}`;
  const { stdout, stderr, code } = await runAsOwner(node.host, argv, { deadline: 60_000, instead });
  if (code !== 0)
    throw new CheckFailed(`the configuration of ${name} cannot be read`, { node: name, hint: stderr.trim() });
  const found = stdout.split('\n').flatMap((line) => {
    const [, kind, sha256, path] = /^(plain|key) ([0-9a-f]{64}) [ *](.*)$/.exec(line) ?? [];
    return sha256 === undefined || path === undefined ? [] : [{ isKey: kind === 'key', path, sha256 }];
  });
  const included = found.filter(({ isKey }) => withSecrets || !isKey);
  return {
    files: included.map(({ path, sha256 }) => ({ path, sha256 })),
    leftOut: found.filter((file) => !included.includes(file)).map(({ path }) => path),
  };
}

/** Returns the files as a gzipped tar with owners and modes. Throws CheckFailed and the errors of Host.run. */
export async function archiveFiles({ node, name }: QueryableMember, paths: readonly string[]): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let stderr = '';
  const argv = ['tar', '-C', '/', '-czhf', '-', '--', ...paths.map((path) => path.replace(/^\/+/, ''))];
  const { code } = await runPastSudo(node.host, asOwnerArgv(argv), {
    deadline: 120_000,
    onOutput: (stream, chunk) => {
      if (stream === 'stdout') chunks.push(Buffer.from(chunk));
      else stderr += Buffer.from(chunk).toString();
    },
  });
  if (code === 0) return Buffer.concat(chunks);
  throw new CheckFailed(`the configuration of ${name} cannot be copied: tar exited with code ${code}`, {
    node: name,
    hint: stderr.trim(),
  });
}

/** Unpacks an archive from `archiveFiles` over the existing files. Throws CheckFailed and the errors of `runAsOwner`. */
export async function restoreFiles({ node, name }: QueryableMember, archive: Uint8Array): Promise<void> {
  const argv = ['sh', '-c', withBrokerPaths(name) + restoreScript];
  const { code, stderr } = await runAsOwner(node.host, argv, { deadline: 120_000, input: archive });
  if (code === 0) return;
  throw new CheckFailed(`the configuration of ${name} cannot be written: tar exited with code ${code}`, {
    node: name,
    hint: stderr.trim(),
  });
}

const listScript = script('runs/backup-files/scripts/list-configuration.sh');

const restoreScript = script('runs/backup-files/scripts/restore-configuration.sh');
