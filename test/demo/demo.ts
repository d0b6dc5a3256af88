import { parseArgs } from 'node:util';
import { brokerSource, whatToInstall } from '../helpers/programs.mjs';
import { askForHosts } from '../lab/consent.ts';
import { labPackages, labUnavailable } from '../lab/debian-packages.ts';
import { repackUnavailable } from '../lab/repacked.ts';
import { reportToStderr, stopwatch } from '../lab/report.ts';
import type { DemoCluster } from './demo-cluster.ts';
import { startHosts } from './hosts.ts';
import { condaInstallation, installationOf, unpackedInstallation } from './installations.ts';
import { startOwnBrokers } from './own-brokers.ts';
import { tellStory } from './story.ts';

try {
  await demo();
} catch (error) {
  process.stderr.write(`\nThe demo failed: ${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
}

async function demo(): Promise<void> {
  const { values, positionals } = parseArgs({ options: { keep: { type: 'boolean' } }, allowPositionals: true });
  const keep = values.keep === true;
  const seconds = stopwatch();
  const cluster = await startCluster(positionals[0], keep);
  try {
    await tellStory(cluster);
    process.stdout.write(`\nThe demo succeeded in ${seconds()}.\n`);
  } finally {
    if (keep) process.stdout.write(howToGoOn(cluster));
    else await cluster.down();
  }
}

async function startCluster(suite: string | undefined, keep: boolean): Promise<DemoCluster> {
  const { conda, server, apt } = brokerSource() ?? {};
  const hostsHaveTwoVersions = repackUnavailable('3.13') === undefined;
  // An upgrade between two real versions shows more than hosts do.
  if (suite !== undefined || hostsHaveTwoVersions || !conda) {
    await askForHosts([...labPackages.hosts, ...labPackages.repacking]);
    const reason = labUnavailable();
    if (reason === undefined) return startHosts(suite ?? (hostsHaveTwoVersions ? '3.13' : 'trixie'), keep);
    if (suite !== undefined) throw new Error(`a demo on hosts of ${suite} ${reason}. Run it without "${suite}".`);
    if (process.getuid?.() === 0) reportToStderr(`The demo uses plain brokers, because a demo on hosts ${reason}.`);
  }
  if (conda) return startOwnBrokers(await condaInstallation(conda, '3.13.7'), await condaInstallation(conda, '4.2.5'));
  if (server) return startOwnBrokers(await installationOf(server));
  if (apt) return startOwnBrokers(await unpackedInstallation());
  throw new Error(whatToInstall());
}

function howToGoOn({ binDirectory, nodes, downCommand }: DemoCluster): string {
  return `
The brokers stay up.
  To use them:  alias rabbitctl=${binDirectory}/rabbitctl
                rabbitctl -n ${nodes[0]} watch
  To end them:  ${downCommand}
`;
}
