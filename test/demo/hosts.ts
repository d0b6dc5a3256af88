import { join } from 'node:path';
import { programArgv } from '../helpers/program.ts';
import { type Lab, upLab } from '../lab/lab.ts';
import { packagesOf, presentPackages } from '../lab/packages.ts';
import { publish } from '../lab/repository.ts';
import { publishVersions } from '../upgrade-hosts/cluster-of-lab.ts';
import type { DemoCluster } from './demo-cluster.ts';
import { writeLauncher } from './launcher.ts';

/** Starts three Debian hosts with SSH, whose apt repository offers a later RabbitMQ. Needs root. */
export async function startHosts(suite: string, keep: boolean): Promise<DemoCluster> {
  const lab = await upLab({ suite, hosts: 3, prefix: 'demo', keep });
  try {
    const { target, version } = await offerUpgrade(lab);
    const binDirectory = join(lab.directory, 'bin');
    const env = { RABBITCTL_CONFIG: lab.configFile, XDG_STATE_HOME: join(lab.directory, 'state') };
    writeLauncher(join(binDirectory, 'rabbitctl'), env, programArgv([]));
    return {
      description: `Three hosts run RabbitMQ ${lab.version}. rabbitctl reaches them over HTTP and SSH.`,
      nodes: lab.hosts.map(({ node }) => node) as [string, string, string],
      addresses: lab.hosts.map(({ address }) => address),
      binDirectory,
      rollingRun: { line: `rabbitctl rolling-upgrade --to ${target} --yes`, version },
      downCommand: 'npm run lab -- down demo',
      down: () => lab.down(),
    };
  } catch (error) {
    await lab.down();
    throw error;
  }
}

/** No supported upgrade leads from one of Debian's versions to the next, so they get a later revision of their package. */
async function offerUpgrade(lab: Lab): Promise<{ readonly target: string; readonly version: string }> {
  if (lab.suite !== '3.13') return { target: (await publishVersions(lab)).patch1, version: lab.version };
  await publish(lab, [...(await presentPackages('3.13')), ...(await packagesOf('3.13', '4.2'))]);
  return { target: '4.2.5', version: '4.2.5' };
}
