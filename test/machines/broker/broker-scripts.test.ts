import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { recordDirectory } from '../../../src/machines/broker/broker-scripts.ts';
import { stopScript } from '../../../src/machines/broker/broker-service.ts';

let place: string;
beforeEach(() => {
  place = mkdtempSync(join(tmpdir(), 'rabbitctl-brokers-'));
});
afterEach(() => rmSync(place, { recursive: true }));

/** The shell functions that the scripts share, with their records in `place` and the process table in `proc`. */
function functions(proc = '/proc'): string {
  const [shared = ''] = stopScript.split('\nfind_broker\ncase');
  return `${shared}\n`
    .replaceAll(recordDirectory, `${place}/records`)
    .replaceAll('/run/systemd/system', place)
    .replaceAll(/\/proc\b/g, proc);
}

const shell = (script: string, node: string) => {
  const { stdout, stderr, status } = spawnSync('sh', ['-c', script, 'rabbitctl', node], { encoding: 'utf8' });
  return { stdout, stderr, status };
};

interface Process {
  readonly exe: string;
  readonly above?: number;
  readonly files?: readonly string[];
  readonly service?: string;
}

/** Runs find_broker on a machine with these processes (by pid) and systemd services. */
function found(
  node: string,
  processes: Readonly<Record<number, Process>>,
  services: Readonly<Record<string, Readonly<Record<string, string>>>> = {},
): string {
  for (const [pid, { exe, above = 1, files = [], service }] of Object.entries(processes)) {
    const directory = join(place, 'proc', pid);
    mkdirSync(join(directory, 'fd'), { recursive: true });
    symlinkSync(exe, join(directory, 'exe'));
    for (const [index, file] of files.entries()) symlinkSync(file, join(directory, 'fd', String(index)));
    writeFileSync(join(directory, 'status'), `State:\tS (sleeping)\nPPid:\t${above}\n`);
    writeFileSync(
      join(directory, 'cgroup'),
      service === undefined ? '0::/user.slice\n' : `0::/system.slice/${service}\n`,
    );
    writeFileSync(join(directory, 'environ'), '');
  }
  for (const [name, properties] of Object.entries(services)) {
    for (const [property, value] of Object.entries(properties))
      writeFileSync(join(place, `${name} ${property}`), value);
  }
  const machine = `
pgrep() { echo ${Object.keys(processes).join(' ')}; }
hostname() { echo mq1; }
name_in_settings() { :; }
systemctl() {
  [ "$1" = show ] || return 0
  for service; do :; done
  case "$*" in
    *--value*) cat "${place}/$service $3" 2>/dev/null || [ "$3" != LoadState ] || [ -e "${place}/$service MainPID" ] || echo not-found ;;
    *) echo "MainPID=$(cat "${place}/$service MainPID")" ;;
  esac
}
`;
  const { stdout } = shell(
    `${functions(join(place, 'proc'))}${machine}find_broker; echo "$runner|$pid|$service" $others`,
    node,
  );
  return stdout.trim();
}

const data = (node: string) => [
  `/var/lib/rabbitmq/mnesia/${node}/quorum/${node}/1.wal`,
  `/var/log/rabbitmq/${node}.log`,
  `/var/log/rabbitmq/${node}_upgrade.log`,
];
const beam = (node: string, more: Partial<Process> = {}): Process => ({
  exe: '/x/beam.smp',
  files: data(node),
  ...more,
});

it('selects the broker with the exact name, and reports a similarly named broker once', () => {
  const processes = { 70: beam('rabbit@mq1'), 80: beam('rabbit@mq1-b') };
  expect(found('rabbit@mq1', processes)).toBe('itself|70| rabbit@mq1-b');
});

it('a service whose own script starts the broker is the service of that broker', () => {
  const service = 'queue.service';
  const processes = { 60: { exe: '/usr/bin/dash', service }, 70: beam('rabbit@mq1', { above: 60, service }) };
  expect(found('rabbit@mq1', processes, { [service]: { MainPID: '60' } })).toBe('systemd|70|queue.service');
});

it('a service that runs two brokers is not stopped for one of them', () => {
  const service = 'queue.service';
  const processes = {
    60: { exe: '/usr/bin/dash', service },
    70: beam('rabbit@mq1', { above: 60, service }),
    80: beam('other@mq1', { above: 60, service }),
  };
  expect(found('rabbit@mq1', processes, { [service]: { MainPID: '60' } })).toBe('itself|70| other@mq1');
});

it.each(['rabbit@$(hostname)', 'rabbit@mq2'])(
  'a service with NODENAME=%s that runs another broker is not this node',
  (name) => {
    const service = 'rabbitmq-server.service';
    const services = { [service]: { MainPID: '70', Environment: `RABBITMQ_NODENAME=${name}` } };
    expect(found('rabbit@mq2', { 70: beam('rabbit@mq1', { service }) }, services)).toBe('|| rabbit@mq1');
  },
);

it('a service that ran the node and now runs another broker is not this node', () => {
  const service = 'two.service';
  mkdirSync(join(place, 'records'));
  writeFileSync(join(place, 'records', 'old@mq1.service'), `${service}\n`);
  expect(found('old@mq1', { 70: beam('new@mq1', { service }) }, { [service]: { MainPID: '70' } })).toBe('|| new@mq1');
});

it('a stopped service is found beside a broker that a container runs under the same service name', () => {
  const service = 'rabbitmq-server.service';
  expect(found('rabbit@mq1', { 70: beam('two@box', { service }) }, { [service]: { MainPID: '0' } })).toBe(
    `systemd||${service} two@box`,
  );
});

it('a supervisor that is a service is not stopped for the broker that it runs', () => {
  const service = 'supervisor.service';
  const processes = { 60: { exe: '/usr/bin/python3.11', service }, 70: beam('rabbit@mq1', { above: 60, service }) };
  expect(found('rabbit@mq1', processes, { [service]: { MainPID: '60' } })).toBe('itself|70|');
});

it('a stopped node is started by the service that ran it, though no setting of that service names the node', () => {
  mkdirSync(join(place, 'records'));
  writeFileSync(join(place, 'records', 'two@mq1.service'), 'two.service\n');
  const services = { 'rabbitmq-server.service': { MainPID: '0' }, 'two.service': { MainPID: '0' } };
  expect(found('two@mq1', {}, services)).toBe('systemd||two.service');
  rmSync(join(place, 'two.service MainPID'));
  expect(found('two@mq1', {}, {})).toBe('||');
});

it('a stopped node is started by the service that ran it last', () => {
  mkdirSync(join(place, 'records'));
  const record = join(place, 'records', 'rabbit@mq1.service');
  writeFileSync(record, 'old.service\n');
  utimesSync(record, 1_700_000_000, 1_700_000_000);
  const services = {
    'rabbitmq-server.service': { MainPID: '0', InactiveExitTimestamp: 'Tue 2024-11-19 10:00:00 UTC' },
    'old.service': { MainPID: '0' },
  };
  expect(found('rabbit@mq1', {}, services)).toBe('systemd||rabbitmq-server.service');
});

/** Records how process `pid` runs, as rabbitctl does before a stop. */
const record = (pid: number) => shell(`${functions()}pid=${pid}; write_record`, 'rabbit@mq1').status;
const recorded = () => join(place, 'records', 'rabbit@mq1');

it('records the arguments and environment of the process, whatever they contain', async () => {
  const words = ['a\\nb', "it's", 'e\\cf', ''];
  const program = 'setInterval(() => {}, 1000); console.log("up")';
  const env = {
    PATH: process.env.PATH ?? '',
    ODD: "it's \\n two\nlines",
    'BASH_FUNC_which%%': '() {  ( alias;\n eval x )\n}',
    SUDO_COMMAND: '/bin/sh -c one\ntwo',
    UID: '5',
  };
  const child = spawn(process.execPath, ['-e', program, ...words], { env, stdio: ['ignore', 'pipe', 'ignore'] });
  try {
    await once(child.stdout, 'data');
    expect(record(child.pid ?? 0)).toBe(0);
  } finally {
    child.kill();
  }
  const text = readFileSync(recorded(), 'utf8');
  expect(text).not.toMatch(/BASH_FUNC|SUDO_|UID/);
  // Replace the program with a script that prints its arguments and environment.
  const show = 'console.log(JSON.stringify([process.argv.slice(1), process.env.ODD]))';
  const input = text.replace(program, show);
  expect(input).not.toBe(text);
  const { stdout, stderr } = spawnSync('sh', ['-s'], { input, encoding: 'utf8' });
  expect(stderr).toBe('');
  expect(JSON.parse(stdout)).toEqual([words, env.ODD]);
});

it('keeps the record of the last start if the process is gone', () => {
  mkdirSync(join(place, 'records'));
  writeFileSync(recorded(), 'as it was\n');
  const { pid } = spawnSync('true');
  expect(record(pid)).not.toBe(0);
  expect(readFileSync(recorded(), 'utf8')).toBe('as it was\n');
  expect(existsSync(`${recorded()}.service`)).toBe(false);
});
