import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import {
  appendScript,
  dataLocationScript,
  deleteMarkersScript,
  isRestoredScript,
  replaceDataScript,
} from '../../../src/runs/backup-files/node-data-scripts.ts';

/** Runs the real scripts with a fake systemd and process list, and without switching users. */
let [place, home, archive, sum] = ['', '', Buffer.alloc(0), ''];
const short = () => sum.slice(0, 16);
const program = (name: string, text: string) => {
  writeFileSync(join(place, 'bin', name), `#!/bin/sh\n${text}\n`);
  chmodSync(join(place, 'bin', name), 0o755);
};
const run = (script: string, words: readonly string[], input?: Buffer) =>
  spawnSync(
    'sh',
    [
      '-c',
      script.replaceAll('/run/', `${place}/`).replaceAll('/var/lib/rabbitctl/', `${place}/`),
      'rabbitctl',
      home,
      ...words,
    ],
    {
      env: { ...process.env, PATH: `${join(place, 'bin')}:${process.env.PATH}` },
      ...(input !== undefined && { input }),
    },
  );
const node = `rabbit@${hostname()}`;
const put = () => run(replaceDataScript, [short(), sum, node]);
const send = () => expect(run(appendScript, [short(), '0'], archive).status).toBe(0);
const inside = (directory: string) => readFileSync(join(home, directory, 'data'), 'utf8');

beforeEach(() => {
  place = mkdtempSync(join(tmpdir(), 'rabbitctl-put-'));
  home = join(place, 'home');
  for (const directory of ['bin', 'systemd/system', 'home/mnesia', `then/var/lib/rabbitmq/mnesia/${node}`])
    mkdirSync(join(place, directory), { recursive: true });
  writeFileSync(join(home, 'mnesia/data'), 'today');
  writeFileSync(join(place, 'then/var/lib/rabbitmq/mnesia/data'), 'then');
  archive = execFileSync('tar', ['-C', join(place, 'then'), '-czf', '-', 'var']);
  sum = createHash('sha256').update(archive).digest('hex');
  program('systemctl', `echo "$*" >> ${place}/asked; echo inactive`);
  program('pgrep', 'exit 1');
  program('runuser', 'shift 3; exec "$@"');
});
afterEach(() => {
  for (const process of processes.splice(0)) process.kill();
  rmSync(place, { recursive: true, force: true });
});

const processes: ChildProcess[] = [];

/** The id of a process that looks like the runtime of that node. */
function beam(name: string): number | undefined {
  const program = join(place, 'beam.smp');
  copyFileSync('/usr/bin/sleep', program);
  chmodSync(program, 0o755);
  const process = spawn(program, ['100'], { env: { RABBITMQ_NODENAME: name } });
  processes.push(process);
  return process.pid;
}

it('replaces the data, keeps the old data, cleans up and lets the service start', () => {
  send();
  expect(put().status).toBe(0);
  expect([inside('mnesia'), inside(`rabbitctl-${short()}.before-1`)]).toEqual(['then', 'today']);
  expect(readdirSync(home).toSorted()).toEqual(['mnesia', `rabbitctl-${short()}.before-1`]);
  expect(run(isRestoredScript, [sum, node]).status).toBe(0);
  expect(readFileSync(join(place, 'asked'), 'utf8').trim().split('\n').at(-1)).toContain('unmask --runtime');
});

it('a second restore also keeps the data written in between', () => {
  send();
  put();
  writeFileSync(join(home, 'mnesia/data'), 'since');
  send();
  expect(put().status).toBe(0);
  expect([1, 2].map((count) => inside(`rabbitctl-${short()}.before-${count}`))).toEqual(['today', 'since']);
});

it('continues a restore that was interrupted between the two moves', () => {
  send();
  execFileSync('mv', [join(home, 'mnesia'), join(home, `rabbitctl-${short()}.before-1`)]);
  expect(put().status).toBe(0);
  expect([inside('mnesia'), inside(`rabbitctl-${short()}.before-1`)]).toEqual(['then', 'today']);
});

it.each([
  ['the service runs', () => program('systemctl', 'echo active')],
  ['the service is being started', () => program('systemctl', 'echo activating')],
  ['a broker runs without it', () => program('pgrep', `echo ${beam(node)}`)],
])('moves nothing if %s', (_, given) => {
  given();
  send();
  const { status, stderr } = put();
  expect({ status, said: stderr.toString() }).toMatchObject({
    status: 69,
    said: expect.stringContaining('was started'),
  });
  expect([inside('mnesia'), existsSync(join(home, `rabbitctl-${short()}.before-1`))]).toEqual(['today', false]);
});

it('uploads the archive again after a checksum mismatch', () => {
  run(appendScript, [short(), '0'], Buffer.from('other'));
  expect(put().status).toBe(1);
  expect([inside('mnesia'), existsSync(join(home, `rabbitctl-${short()}.tar.gz`))]).toEqual(['today', false]);
});

it('does not touch the data of another running node on the machine', () => {
  const forNode = (name: string) => {
    mkdirSync(join(home, `mnesia/${name}`));
    writeFileSync(join(home, `mnesia/${name}/data`), 'today');
  };
  forNode(node);
  forNode('rabbit_2@here');
  writeFileSync(join(place, `then/var/lib/rabbitmq/mnesia/${node}/data`), 'then');
  archive = execFileSync('tar', ['-C', join(place, 'then'), '-czf', '-', 'var']);
  sum = createHash('sha256').update(archive).digest('hex');
  program('pgrep', `echo ${beam('rabbit_2@here')}`);
  send();
  expect(put().status).toBe(0);
  expect([inside(`mnesia/${node}`), inside('mnesia/rabbit_2@here')]).toEqual(['then', 'today']);
  expect(inside(`rabbitctl-${short()}.before-1/${node}`)).toBe('today');
  expect(run(isRestoredScript, [sum, node]).status).toBe(0);
});

it('counts only the latest backup of each node as restored', () => {
  const neighbour = 'rabbit_2@here';
  const restore = (name: string, text: string) => {
    const data = join(place, 'then/var/lib/rabbitmq/mnesia', name);
    mkdirSync(data, { recursive: true });
    writeFileSync(join(data, 'data'), text);
    execFileSync('touch', ['-d', '1 hour ago', join(data, 'data')]);
    archive = execFileSync('tar', ['-C', join(place, 'then'), '-czf', '-', 'var']);
    sum = createHash('sha256').update(archive).digest('hex');
    send();
    expect(run(replaceDataScript, [short(), sum, name]).status).toBe(0);
    return [sum, name];
  };
  mkdirSync(join(home, 'mnesia', node));
  const restored = [restore(neighbour, 'A'), restore(node, 'A'), restore(node, 'B'), [sum, neighbour]];
  expect(restored.map((words) => run(isRestoredScript, words).status)).toEqual([0, 1, 0, 1]);
});

it('records the last write of the copy, and leaves the markers of other nodes alone', () => {
  const file = join(place, 'then/var/lib/rabbitmq/mnesia', node, 'wal');
  execFileSync('touch', ['-d', '@1700000000', file]);
  writeFileSync(join(place, 'then/var/lib/rabbitmq/mnesia/rabbitctl-restored-archived'), 'rabbit@earlier\n');
  archive = execFileSync('tar', ['-C', join(place, 'then'), '-czf', '-', 'var']);
  sum = createHash('sha256').update(archive).digest('hex');
  writeFileSync(join(home, 'mnesia/rabbitctl-restored-other'), 'rabbit_2@here\n');
  send();
  expect(put().status).toBe(0);
  expect(readFileSync(join(home, `mnesia/rabbitctl-restored-${sum}`), 'utf8')).toMatch(/^written 1700000000\b/m);
  expect(run(deleteMarkersScript, [node]).status).toBe(0);
  expect(readdirSync(join(home, 'mnesia')).filter((name) => name.startsWith('rabbitctl-'))).toEqual([
    'rabbitctl-restored-other',
  ]);
});

it('accepts the empty marker of 0.1.0, but no marker without data', () => {
  send();
  put();
  writeFileSync(join(home, `mnesia/rabbitctl-restored-${sum}`), '');
  expect(run(isRestoredScript, [sum, node]).status).toBe(0);
  rmSync(join(home, 'mnesia', node), { recursive: true });
  expect(run(isRestoredScript, [sum, node]).status).toBe(1);
});

it.each(['-b', '.example'])(
  'spares the node whose name adds %s, also when an older backup holds its data',
  (suffix) => {
    const names = [node, `${node}-plugins-expand`, `${node}${suffix}`, `${node}${suffix}-plugins-expand`];
    for (const [text, base] of Object.entries({ today: home, old: join(place, 'then/var/lib/rabbitmq') })) {
      for (const name of names) {
        mkdirSync(join(base, 'mnesia', name), { recursive: true });
        writeFileSync(join(base, 'mnesia', name, 'data'), text);
      }
    }
    archive = execFileSync('tar', ['-C', join(place, 'then'), '-czf', '-', 'var']);
    sum = createHash('sha256').update(archive).digest('hex');
    send();
    expect(put().status).toBe(0);
    expect(names.map((name) => inside(`mnesia/${name}`))).toEqual(['old', 'old', 'today', 'today']);
    const writeLater = (name: string) => execFileSync('touch', ['-d', '1 hour', join(home, 'mnesia', name, 'data')]);
    writeLater(`${node}${suffix}`);
    expect(run(isRestoredScript, [sum, node]).status).toBe(0);
    writeLater(node);
    expect(run(isRestoredScript, [sum, node]).status).toBe(1);
  },
);

it('reads the data location from the service of the node', () => {
  writeFileSync(join(place, 'systemd/system/two.service'), 'ExecStart=rabbitmq-server');
  writeFileSync(join(place, 'two.env'), 'RABBITMQ_MNESIA_DIR=/srv/two');
  program(
    'systemctl',
    `case "$3 $5" in
  'Environment rabbitmq-server.service') echo RABBITMQ_NODENAME=one@mq1 RABBITMQ_MNESIA_BASE=/srv/one ;;
  'Environment two.service') echo RABBITMQ_NODENAME=two@mq1 ;;
  'EnvironmentFiles two.service') echo '${place}/two.env (ignore_errors=no)' ;;
esac`,
  );
  expect(['one@mq1', 'two@mq1'].map((name) => run(dataLocationScript, [name]).stdout.toString())).toEqual([
    'RABBITMQ_MNESIA_BASE=/srv/one\n',
    'RABBITMQ_MNESIA_DIR=/srv/two\n',
  ]);
});
