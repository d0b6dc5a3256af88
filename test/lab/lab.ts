import { randomBytes, randomUUID } from 'node:crypto';
import { baseSystem } from './base-system.ts';
import { makeCertificates } from './certificates.ts';
import { boot, mountRoot } from './container.ts';
import { installMissing, labPackages, labUnavailable } from './debian-packages.ts';
import { clearLeftBehind, takeDown } from './down.ts';
import { fitInotifyLimit } from './inotify-limit.ts';
import { makeLoginKey, writeLabFiles } from './lab-files.ts';
import { LabHost } from './lab-host.ts';
import { allRecords, type HostRecord, type LabRecord, readRecord, thisProcess, writeRecord } from './lab-record.ts';
import { withLock } from './lock.ts';
import { addBridge, addHostNetwork, bridgeExists, countHosts, freeSubnet } from './network.ts';
import { labPlaces } from './places.ts';
import { disableBroker, provision } from './provision.ts';
import { type Report, reportToStderr, stopwatch } from './report.ts';
import { endWithThisProcess } from './watcher.ts';

export interface LabOptions {
  /** A Debian release (bullseye, bookworm, trixie, forky) or a suite of repacked.ts (3.12, 3.13, 4.1, 4.2, 4.4.2). */
  readonly suite: string;
  /** The number of hosts; 3 by default. */
  readonly hosts?: number;
  /** Names the hosts PREFIX1, PREFIX2 … Letters only; mq by default. Concurrent labs need different prefixes. */
  readonly prefix?: string;
  /** Extends the prefix while another lab has it, for example one of another test run. */
  readonly extendsPrefix?: boolean;
  /** Whether all hosts have the same Erlang cookie; shared by default. */
  readonly cookies?: 'shared' | 'different';
  /** Also serves the management API over TLS on port 15671, with the lab's own CA. */
  readonly tls?: boolean;
  /** Hosts without RabbitMQ and Erlang that cannot resolve each other. */
  readonly bare?: boolean;
  /** Leave the hosts up when this process ends. */
  readonly keep?: boolean;
  readonly report?: Report;
}

/** Running hosts, and the files needed to reach them. */
export interface Lab {
  readonly suite: string;
  readonly version: string;
  readonly prefix: string;
  readonly hosts: readonly LabHost[];
  readonly username: string;
  readonly password: string;
  readonly directory: string;
  /** For rabbitctl: RABBITCTL_CONFIG. */
  readonly configFile: string;
  readonly passwordFile: string;
  readonly sshConfigFile: string;
  readonly knownHostsFile: string;
  readonly keyFile: string;
  /** Only with `tls`. */
  readonly caFile: string | undefined;
  host(name: string): LabHost;
  /** Removes all network partitions. */
  heal(): Promise<void>;
  /** Resets every broker to a blank single node, starts sshd, and removes all partitions and the locks of runs. */
  reset(): Promise<void>;
  /** Joins the other hosts to the first, up to `size` members. They must be blank and share a cookie. */
  formCluster(size?: number): Promise<void>;
  /** Stops all hosts and removes their networks and files. */
  down(): Promise<void>;
}

/** One lock for the whole machine: labs in different directories share its names and subnets. */
const claimLock = '/run/rabbitctl-lab.lock';

/** Starts hosts and waits until SSH and the management API of each answer. */
export async function upLab(options: LabOptions): Promise<Lab> {
  const reason = labUnavailable();
  if (reason) throw new Error(`no lab here: ${reason}`);
  const report = options.report ?? reportToStderr;
  await installMissing(labPackages.hosts, report);
  await clearLeftBehind(report);
  const base = await baseSystem(options.suite, report);
  const record = await claim(options, base);
  const stopWatching = endWithThisProcess('lab', record.prefix, record.id);
  try {
    await start(record, report, options.bare === true);
  } catch (error) {
    await takeDown(record);
    stopWatching();
    throw error;
  }
  if (!options.keep) return openLab(record, stopWatching);
  const { owner, ...ownerless } = record;
  writeRecord(ownerless);
  stopWatching();
  return openLab(ownerless);
}

/** Opens a running lab, whichever process started it. */
export function findLab(prefix: string): Lab | undefined {
  const record = readRecord(prefix);
  return record && openLab(record);
}

/** Writes the record, which reserves the prefix, the host names and the subnet. */
function claim(options: LabOptions, base: { directory: string; version: string }): Promise<LabRecord> {
  const { suite, hosts = 3, prefix: wanted = 'mq', cookies = 'shared', tls = false } = options;
  return withLock(claimLock, async () => {
    const prefix = options.extendsPrefix ? freePrefix(wanted) : wanted;
    if (!/^[a-z]{1,8}$/.test(prefix)) throw new Error(`"${prefix}" is no prefix: one to eight small letters`);
    const taken = allRecords().find((other) => other.prefix === prefix);
    if (taken) throw new Error(`a lab with prefix ${prefix} is up (${taken.suite}): npm run lab -- down ${prefix}`);
    const subnet = await freeSubnet();
    const sharedCookie = newCookie();
    const hostRecord = (number: number): HostRecord => ({
      name: `${prefix}${number}`,
      node: `rabbit@${prefix}${number}`,
      address: `${subnet}.${10 + number}`,
      cookie: cookies === 'shared' ? sharedCookie : newCookie(),
    });
    const record: LabRecord = {
      ...{ id: randomUUID(), prefix, suite, version: base.version, base: base.directory, subnet, tls },
      ...{ username: 'ops', password: randomBytes(12).toString('hex') },
      hosts: Array.from({ length: hosts }, (_, index) => hostRecord(index + 1)),
      owner: thisProcess(),
    };
    if (bridgeExists(prefix)) throw new Error(`${prefix} is the prefix of a lab in another directory`);
    writeRecord(record);
    await addBridge(prefix, subnet);
    return record;
  });
}

const freePrefix = (prefix: string): string => (readRecord(prefix) ? freePrefix(`${prefix}${prefix[0]}`) : prefix);

async function start(lab: LabRecord, report: Report, bare: boolean): Promise<void> {
  await makeLoginKey(lab.prefix);
  if (lab.tls) await makeCertificates(lab);
  for (const host of lab.hosts) {
    await mountRoot(lab.prefix, host.name, lab.base);
    await provision(lab, host);
    if (bare) disableBroker(lab, host);
    await addHostNetwork(lab.prefix, host.name, host.address);
  }
  writeLabFiles(lab);
  await fitInotifyLimit(countHosts, report);
  await Promise.all(
    lab.hosts.map(async (record) => {
      const seconds = stopwatch();
      const host = new LabHost(lab, record);
      await boot(lab.prefix, host.name);
      await host.awaitSsh();
      if (bare) return host.makeBare();
      const version = await host.awaitBroker();
      await host.addAdministrator();
      report(`${host.name}: RabbitMQ ${version} answers (${seconds()})`);
    }),
  );
}

function openLab(record: LabRecord, afterDown = () => {}): Lab {
  const hosts = record.hosts.map((host) => new LabHost(record, host));
  const { caFile, ...places } = labPlaces(record.prefix);
  const { suite, version, prefix, username, password } = record;
  const heal = async () => {
    await Promise.all(hosts.map((host) => host.forgetPartitions()));
  };
  return {
    ...{ suite, version, prefix, username, password, hosts, ...places },
    caFile: record.tls ? caFile : undefined,
    host: (name) => {
      const host = hosts.find((candidate) => candidate.name === name);
      if (!host) throw new Error(`lab ${prefix} has no host ${name}`);
      return host;
    },
    heal,
    reset: async () => {
      await heal();
      await Promise.all(hosts.map((host) => host.reset()));
      await Promise.all(hosts.map((host) => host.run(['rm', '-rf', '/var/lib/rabbitctl/locks'])));
    },
    formCluster: (size) => formCluster(hosts.slice(0, size)),
    down: async () => {
      await takeDown(record);
      afterDown();
    },
  };
}

async function formCluster([first, ...others]: readonly LabHost[]): Promise<void> {
  for (const host of others) {
    for (const step of [['stop_app'], ['join_cluster', first?.node ?? ''], ['start_app']]) {
      const { code, stdout, stderr } = await host.ctl(...step);
      if (code !== 0) throw new Error(`${host.name}: rabbitmqctl ${step.join(' ')}: ${(stderr || stdout).trim()}`);
    }
    await host.awaitBroker();
  }
}

function newCookie(): string {
  return randomBytes(10).toString('hex').toUpperCase();
}
