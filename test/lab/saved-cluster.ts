import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { mountRoot, pullPlug, unmountRoot } from './container.ts';
import type { Lab } from './lab.ts';
import type { LabHost } from './lab-host.ts';
import { hostPlaces } from './places.ts';

/** A snapshot of the disks of all lab hosts: packages, settings, cluster, queues, messages. */
export interface SavedCluster {
  /** Restores all hosts to the snapshot and starts their brokers. Takes seconds. */
  layBack(): Promise<void>;
}

/** Takes a snapshot of the hosts. Stops the brokers for it and starts the hosts in `running` again. */
export async function saveCluster(lab: Lab, running = lab.hosts): Promise<SavedCluster> {
  await lab.heal();
  await Promise.all(lab.hosts.filter((host) => host.isOn()).map((host) => host.stopBroker()));
  const lowest = new Map<LabHost, string>();
  for (const host of lab.hosts) lowest.set(host, await setAside(lab.prefix, host));
  const layBack = async () => {
    await lab.heal();
    await Promise.all(
      lab.hosts.map(async (host) => {
        await clear(lab.prefix, host);
        await mountRoot(lab.prefix, host.name, lowest.get(host) ?? '');
        if (running.includes(host)) await host.powerOn();
      }),
    );
  };
  await layBack();
  return { layBack };
}

/** Turns the host's changes into a read-only layer under its next root. Returns all lower layers. */
async function setAside(prefix: string, host: LabHost): Promise<string> {
  const { directory, upper, root } = hostPlaces(prefix, host.name);
  const beneath = layersBeneath(root);
  await pullPlug(prefix, host.name);
  await unmountRoot(prefix, host.name);
  const saved = join(directory, 'saved');
  mkdirSync(saved, { recursive: true });
  const layer = join(saved, String(readdirSync(saved).length + 1));
  renameSync(upper, layer);
  return `${layer}:${beneath}`;
}

async function clear(prefix: string, host: LabHost): Promise<void> {
  const { upper, work } = hostPlaces(prefix, host.name);
  await pullPlug(prefix, host.name);
  await unmountRoot(prefix, host.name);
  for (const directory of [upper, work]) rmSync(directory, { recursive: true, force: true });
}

/** Reads the lower layers from the mount table: the base system and earlier snapshots. */
function layersBeneath(root: string): string {
  const mounts = readFileSync('/proc/self/mounts', 'utf8').split('\n');
  const options = mounts.find((line) => line.split(' ')[1] === root)?.split(' ')[3];
  const layers = options?.split(',').find((option) => option.startsWith('lowerdir='));
  if (layers === undefined) throw new Error(`nothing is mounted at ${root}`);
  return layers.slice('lowerdir='.length);
}
