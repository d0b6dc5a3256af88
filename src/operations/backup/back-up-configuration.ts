import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { listNodes } from '../../api/nodes.js';
import { getOverview, identityColumns } from '../../api/overview.js';
import { writingFile } from '../../file-error.js';
import { makePrivateDirectory } from '../../make-folder.js';
import type { QueryableMember } from '../member.js';
import { archiveFiles, listConfigurationFiles } from './configuration-files.js';
import { type BackedUpNode, definitionsFile, hashBackupFile, type Manifest, nodeDirectory } from './manifest.js';
import { rethrowAsDamagedCopy, verifyConfigurationArchive } from './proof.js';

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
    ...{ format: 'rabbitctl-backup', version: 1, cluster, created: new Date().toISOString(), withSecrets },
    definitions: await hashBackupFile(directory, definitionsFile),
    nodes: await Promise.all(members.map((member) => backUpNode(member, directory, withSecrets))),
  };
}

async function backUpNode(member: QueryableMember, directory: string, withSecrets: boolean): Promise<BackedUpNode> {
  const { name, node } = member;
  const [overview, view] = await Promise.all([
    getOverview(node.api, identityColumns),
    listNodes(node.api, ['name', 'config_files']),
  ]);
  const configPaths = view.find((entry) => entry.name === name)?.config_files ?? [];
  const { files, leftOut } = await listConfigurationFiles(member, { withSecrets, read: configPaths });
  const path = join('nodes', name, 'configuration.tar.gz');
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
    ...{ name, rabbitmq: overview.rabbitmq_version ?? '', erlang: overview.erlang_version ?? '' },
    ...{ configuration: await hashBackupFile(directory, path), files, leftOut },
  };
}

/** The archive for a node without configuration files. */
const emptyArchive = gzipSync(Buffer.alloc(10_240));
