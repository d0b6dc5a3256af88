import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { parseArgs } from 'node:util';
import { baseSystem } from './base-system.ts';
import { installMissing, labUnavailable } from './debian-packages.ts';
import { takeDown } from './down.ts';
import { findLab, type Lab, upLab } from './lab.ts';
import type { LabHost } from './lab-host.ts';
import { allRecords, isLeftBehind, readRecord } from './lab-record.ts';
import { clearBrokers } from './local-broker-processes.ts';
import { startLocalBrokers } from './local-brokers.ts';
import { packagesOf, patchedPackages } from './packages.ts';
import { repackUnavailable } from './repacked.ts';
import { reportToStderr } from './report.ts';
import { processToEnd } from './watcher.ts';

const usage = `npm run lab -- COMMAND

  up SUITE [N] [--prefix P] [--tls] [--different-cookies] [--bare]
                      starts N hosts (3) of bullseye, bookworm, trixie or forky,
                      or with RabbitMQ 3.12, 3.13, 4.1 or 4.2, which need micromamba,
                      or with a version of RABBITCTL_GENERIC_UNIX, such as 4.4.2
  down [P | --all]    ends the hosts of one lab
  prepare             builds the base systems and packages that the tests of CI need
  status              the labs that are up
  ssh HOST [CMD …]    a shell on a host, or a command
  reset P             all nodes blank again
  cluster P           joins all nodes to the first
  partition HOST      cuts a host off from the others; heal HOST undoes it
  stop-sshd HOST      start-sshd HOST undoes it
  kill-broker HOST    start-broker HOST undoes it
  freeze HOST         stops the broker's Erlang VM; thaw HOST undoes it
  power-off HOST [--silent]
                      its ports then refuse connections, or do not answer; power-on HOST undoes it
  brokers [N]         N brokers (3) on this machine, test_rabbit_1 …, until Ctrl-C
`;

const commands: Record<string, (args: readonly string[]) => Promise<void>> = {
  up,
  down,
  prepare,
  status,
  ssh,
  reset: async ([prefix = '']) => labOf(prefix).reset(),
  cluster: async ([prefix = '']) => labOf(prefix).formCluster(),
  partition: async ([name]) => {
    const { lab, host } = hostOf(name);
    await host.partitionFrom(lab.hosts.filter((other) => other !== host));
  },
  heal: async ([name]) => hostOf(name).lab.heal(),
  'stop-sshd': async ([name]) => hostOf(name).host.stopSsh(),
  'start-sshd': async ([name]) => hostOf(name).host.startSsh(),
  'kill-broker': async ([name]) => hostOf(name).host.killBroker(),
  'start-broker': async ([name]) => hostOf(name).host.startBroker(),
  freeze: async ([name]) => hostOf(name).host.freezeBroker(),
  thaw: async ([name]) => hostOf(name).host.thawBroker(),
  'power-off': async ([name, how]) => hostOf(name).host[how === '--silent' ? 'powerOffSilently' : 'powerOff'](),
  'power-on': async ([name]) => {
    await hostOf(name).host.forgetPartitions();
    await hostOf(name).host.powerOn();
  },
  brokers,
  watch,
};

const [name = '', ...args] = process.argv.slice(2);
const command = commands[name];
try {
  if (command) await command(args);
  else process.stderr.write(usage);
  if (!command) process.exitCode = 64;
} catch (error) {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
}

async function prepare(): Promise<void> {
  if (labUnavailable()) return;
  await installMissing(['mmdebstrap'], reportToStderr);
  const others = ['bookworm', 'bullseye', 'forky'].map((suite) => baseSystem(suite, reportToStderr));
  const repacked = repackUnavailable('3.13') ? [] : [baseSystem('3.13', reportToStderr), packagesOf('3.13', '4.2')];
  await Promise.all([patchedPackages('trixie'), packagesOf('trixie', 'forky'), ...others, ...repacked]);
}

async function up(argv: readonly string[]): Promise<void> {
  const { positionals, values } = parseArgs({
    args: [...argv],
    allowPositionals: true,
    options: {
      prefix: { type: 'string', default: 'mq' },
      bare: { type: 'boolean', default: false },
      tls: { type: 'boolean', default: false },
      'different-cookies': { type: 'boolean', default: false },
    },
  });
  const [suite = '', hosts = '3'] = positionals;
  const cookies = values['different-cookies'] ? 'different' : 'shared';
  const lab = await upLab({
    ...{ suite, hosts: Number(hosts), prefix: values.prefix, tls: values.tls },
    ...{ cookies, bare: values.bare, keep: true },
  });
  for (const host of lab.hosts) process.stdout.write(`${host.name}  ${host.address}  ${host.node}\n`);
  process.stdout.write(`${lab.username}'s password: ${lab.password}\nexport RABBITCTL_CONFIG=${lab.configFile}\n`);
}

async function down([which]: readonly string[]): Promise<void> {
  const all = allRecords();
  const chosen = which === undefined && all.length === 1 ? all : all.filter(({ prefix }) => prefix === which);
  const labs = which === '--all' ? all : chosen;
  if (labs.length === 0) throw new Error(`down which? ${all.map(({ prefix }) => prefix).join(' ') || 'no lab is up'}`);
  for (const lab of labs) await takeDown(lab);
}

async function status(): Promise<void> {
  for (const record of allRecords()) {
    const lab = labOf(record.prefix);
    const note = isLeftBehind(record) ? ', left behind' : record.owner ? `, of process ${record.owner.pid}` : '';
    process.stdout.write(`${lab.prefix}: ${lab.suite}, RabbitMQ ${lab.version}${note}, ${lab.configFile}\n`);
    for (const host of lab.hosts) {
      process.stdout.write(`  ${host.name}  ${host.address}  ${host.isOn() ? 'on' : 'off'}\n`);
    }
  }
}

async function ssh([name, ...argv]: readonly string[]): Promise<void> {
  const { lab, host } = hostOf(name);
  const child = spawn('ssh', ['-F', lab.sshConfigFile, host.name, ...argv], { stdio: 'inherit' });
  const [code] = await once(child, 'close');
  process.exitCode = Number(code ?? 1);
}

async function brokers([count = '3']: readonly string[]): Promise<void> {
  const local = await startLocalBrokers(Number(count));
  for (const [index, name] of local.names.entries()) {
    process.stdout.write(`${name}  AMQP ${local.amqpPorts[index]}, management ${local.managementPorts[index]}\n`);
  }
  const awake = setInterval(() => {}, 60_000);
  await Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')]);
  clearInterval(awake);
  await local.stop();
}

/** Internal command: cleans up after the process at the other end of stdin has ended. */
async function watch([kind, which = '', id]: readonly string[]): Promise<void> {
  await processToEnd(process.stdin);
  if (kind === 'brokers') return clearBrokers(which);
  const lab = readRecord(which);
  // A lab that should outlive its process has no owner at this point.
  if (lab?.id === id && lab?.owner) await takeDown(lab);
}

function labOf(prefix: string): Lab {
  const lab = readRecord(prefix) && findLab(prefix);
  if (!lab) throw new Error(`no lab with prefix "${prefix}" is up`);
  return lab;
}

function hostOf(name = ''): { lab: Lab; host: LabHost } {
  const lab = labOf(name.replace(/\d+$/, ''));
  return { lab, host: lab.host(name) };
}
