import { join } from 'node:path';
import { upLab } from '../lab/lab.js';
import { programArgv } from '../program.js';
import { publishVersions } from '../upgrade-hosts/cluster-of-lab.js';
import type { DemoCluster } from './demo-cluster.js';
import { writeLauncher } from './launcher.js';

/** Starts three Debian hosts with SSH, whose apt repository offers a later revision of their RabbitMQ. Needs root. */
export async function startHosts(suite: string, keep: boolean): Promise<DemoCluster> {
  const lab = await upLab({ suite, hosts: 3, prefix: 'demo', keep });
  try {
    const { patch1 } = await publishVersions(lab);
    const binDirectory = join(lab.directory, 'bin');
    const env = { RABBITCTL_CONFIG: lab.configFile, XDG_STATE_HOME: join(lab.directory, 'state') };
    writeLauncher(join(binDirectory, 'rabbitctl'), env, programArgv([]));
    return {
      description: `Three hosts run RabbitMQ ${lab.version}. rabbitctl reaches them over HTTP and SSH.`,
      nodes: lab.hosts.map(({ node }) => node) as [string, string, string],
      addresses: lab.hosts.map(({ address }) => address),
      binDirectory,
      rollingRun: { line: `rabbitctl rolling-upgrade --to ${patch1} --yes`, version: lab.version },
      downCommand: 'npm run lab -- down demo',
      down: () => lab.down(),
    };
  } catch (error) {
    await lab.down();
    throw error;
  }
}
