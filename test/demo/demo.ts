import { parseArgs } from 'node:util';
import { labUnavailable } from '../lab/debian-packages.js';
import { stopwatch } from '../lab/report.js';
import type { DemoCluster } from './demo-cluster.js';
import { startHosts } from './hosts.js';
import { condaInstallation, installationOf } from './installations.js';
import { startOwnBrokers } from './own-brokers.js';
import { brokerSource, whatToInstall } from './programs.mjs';
import { tellStory } from './story.js';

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
  if (cluster === undefined) {
    process.stderr.write(whatToInstall);
    process.exitCode = 69;
    return;
  }
  try {
    await tellStory(cluster);
    process.stdout.write(`\nThe demo succeeded in ${seconds()}.\n`);
  } finally {
    if (keep) process.stdout.write(howToGoOn(cluster));
    else await cluster.down();
  }
}

async function startCluster(suite: string | undefined, keep: boolean): Promise<DemoCluster | undefined> {
  const reason = labUnavailable();
  if (reason === undefined) return startHosts(suite ?? 'trixie', keep);
  if (suite !== undefined) throw new Error(`a demo on hosts of ${suite} ${reason}. Run it without "${suite}".`);
  const { conda, server } = brokerSource() ?? {};
  if (conda) return startOwnBrokers(await condaInstallation(conda, '3.13.7'), await condaInstallation(conda, '4.2.5'));
  return server ? startOwnBrokers(await installationOf(server)) : undefined;
}

function howToGoOn({ binDirectory, nodes, downCommand }: DemoCluster): string {
  return `
The brokers stay up.
  To use them:  alias rabbitctl=${binDirectory}/rabbitctl
                rabbitctl -n ${nodes[0]} watch
  To end them:  ${downCommand}
`;
}
