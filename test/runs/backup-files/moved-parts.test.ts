import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { locateBroker, locateData, withBrokerPaths } from '../../../src/machines/broker/broker-scripts.ts';
import { replaceDataScript } from '../../../src/runs/backup-files/node-data-scripts.ts';
import { readData } from '../../../src/runs/backup-files/verify.ts';
import type { NodeContext } from '../../../src/runs/engine/node-turn.ts';
import { tarCommand } from '../../../src/runs/rolling/backup-step.ts';
import { script } from '../../../src/ssh/script.ts';
import { seeded } from '../../helpers/properties.ts';

const node = 'rabbit@mq1';
const own = `base/${node}`;
const setAside = script('operations/repair-node/scripts/set-aside.sh');
let place = '';
const shell = (text: string) => execFileSync('sh', ['-ec', text], { cwd: place, encoding: 'utf8' });

/** Runs a real script without systemd, and without switching users. */
const run = ([, , text = '', ...words]: readonly string[]) =>
  spawnSync(
    'sh',
    ['-c', text.replaceAll('/run/', `${place}/`).replaceAll('/var/lib/rabbitmq/mnesia}', `${place}}`), ...words],
    {
      env: {
        PATH: `${place}/bin:${process.env.PATH}`,
        ...{ RABBITMQ_MNESIA_BASE: `${place}/base`, SYS_PREFIX: place, RABBITMQ_CONF_ENV_FILE: `${place}/env` },
        ...{ RABBITMQ_CONFIG_FILE: `${place}/rabbitmq`, RABBITMQ_ADVANCED_CONFIG_FILE: `${place}/advanced.config` },
      },
    },
  );

const onlyData = { file: '', withCookie: false, withSettings: false, requiresData: true };

function backUp() {
  const context = {
    member: { name: node },
    plan: { dataBase: `${place}/base` },
  };
  return run(tarCommand(context as unknown as NodeContext, onlyData, '-czf'));
}

function restore(archive: Buffer, whole = 'whole'): void {
  const sum = createHash('sha256').update(archive).digest('hex');
  writeFileSync(join(place, 'base/rabbitctl-sum.tar.gz'), archive);
  const base = `${place}/base`;
  const { status, stderr } = run(['sh', '-c', replaceDataScript, 'rabbitctl', base, 'sum', sum, node, base, whole]);
  expect([status, stderr.toString()]).toEqual([0, '']);
}

beforeEach(() => {
  place = mkdtempSync(join(tmpdir(), 'rabbitctl-parts-'));
  shell(`mkdir -p bin ${own}; touch ${own}/schema.DAT`);
  const programs = { pgrep: 'exit 1', systemctl: 'exit 1', getent: 'exit 1', runuser: 'shift 3; exec "$@"' };
  for (const [name, text] of Object.entries({ ...programs, id: `echo ${process.getuid?.()}` }))
    writeFileSync(join(place, 'bin', name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
});
afterEach(() => rmSync(place, { recursive: true }));

it.each([
  ['variables', 'echo "QUORUM_DIR=$PWD/q\nSTREAM_DIR=$PWD/s" > env', 'q', `q/${node}`, 's'],
  [
    'one directory',
    'echo "raft.data_dir = $PWD/d\nstream.data_dir = $PWD/d # all" > rabbitmq.conf',
    'd',
    `d/${node}`,
    'd',
  ],
  [
    'a log of its own',
    'echo "[{ra, [{wal_data_dir, \\"$PWD/w\\"}]}]." > advanced.config',
    `${own}/quorum`,
    'w',
    `${own}/stream`,
  ],
  ['links', `mkdir q s; ln -s ../../q ${own}/quorum; ln -s "$PWD/s" ${own}/stream`, 'q', `q/${node}`, 's'],
  ['a place inside the data', `echo "QUORUM_DIR=$PWD/${own}/q" > env`, `${own}/q`, `${own}/q/${node}`, `${own}/stream`],
])(
  'copies the parts that %s moved, for a backup and a repair, and puts them back',
  async (_, setUp, quorum, wal, stream) => {
    const files = [`${quorum}/${node}/2F_Q1/config`, `${wal}/01.wal`, `${stream}/__s_1700000000/00.index`];
    const write = (text: string) => shell(`for f in ${files.join(' ')}; do mkdir -p \${f%/*}; echo ${text} > $f; done`);
    shell(setUp);
    write('then');
    const { stdout: archive, status } = backUp();
    writeFileSync(join(place, 'archive'), archive);
    expect([status, Object.fromEntries((await readData(join(place, 'archive'))).replicas)]).toEqual([
      0,
      { '2F_Q1': 'quorum', __s_1700000000: 'stream' },
    ]);
    expect(shell('tar -tzf archive')).toContain(`var/lib/rabbitmq/mnesia/${node}/quorum/${node}/01.wal`);
    const aside = `node=${node}${locateBroker}${locateData}locate_broker; locate_data${setAside}`;
    expect(run(['sh', '-c', aside, 'rabbitctl', 'copy', `${place}/${own}`, `${place}/aside`]).status).toBe(0);
    expect(shell('grep -rl then aside | sed s,.*/,, | sort -u')).toBe('00.index\n01.wal\nconfig\n');
    write('today');
    shell(`touch ${wal}/02.wal`);
    restore(archive);
    expect(shell(`cat ${files.join(' ')}; ls ${wal}/*.wal | wc -l`)).toBe('then\nthen\nthen\n1\n');
    expect(shell('grep -rl today . | grep -c rabbitctl-sum.before-')).toBe('3\n');
  },
);

it('copies no stale files from the usual place, and does not take those of an older backup for the part', () => {
  shell(`mkdir -p ${own}/quorum/${node} q/${node}; touch ${own}/quorum/${node}/stale q/${node}/fresh`);
  const older = backUp().stdout;
  shell('echo "QUORUM_DIR=$PWD/q" > env');
  writeFileSync(join(place, 'archive'), backUp().stdout);
  expect(shell('tar -tzf archive | grep -oE "stale|fresh"')).toBe('fresh\n');
  restore(older, '');
  expect(shell(`ls q/${node}`)).toBe('fresh\n');
});

it.each([
  ['echo "QUORUM_DIR=/srv/\\$NAME" > env', 'not a plain absolute path'],
  ['echo "[{osiris, [{data_dir, <<>>}]}]." > advanced.config', 'not a plain absolute path'],
  [`ln -s "$PWD/bin" ${own}/msg_stores`, 'msg_stores is a symbolic link'],
  [`mkdir -p ${own}/msg_stores/vhosts/ID; ln -s "$PWD/bin" ${own}/msg_stores/vhosts/ID/queues`, 'queues is a symbolic'],
  [
    `mkdir -p q/${node}; echo "QUORUM_DIR=$PWD/q" > env; sed -i 's/echo.*/echo 54321/' bin/id`,
    'belong to the user rabbitmq',
  ],
])('refuses to copy after %s', (setUp, reason) => {
  shell(setUp);
  const { status, stderr } = backUp();
  expect([status, stderr.toString()]).toEqual([1, expect.stringContaining(reason)]);
});

it('finds a directory in Erlang terms, whatever the layout and the other settings', async () => {
  const gap = fc.constantFrom('', ' ', '\n\t', ' % {data_dir, "/comment"} [\n');
  const other = fc.constantFrom('{a, 1}', '{b, [{data_dir, "/deeper"}]}', '{c, "50% ] of"}', '{d, []}');
  const property = fc.property(gap, other, fc.stringMatching(/^\/[a-z%]{1,8}$/), (space, setting, path) => {
    const terms = `[ {mine, [ {data_dir, "/mine"} ]}, { ra , [ ${setting}, { data_dir , "@" } ] } ].`;
    writeFileSync(join(place, 'advanced.config'), terms.replace(/ (?!\]? ?of)/g, space).replace('@', path));
    expect(shell(`${locateData}places_in advanced.config | grep ^ra`)).toBe(`ra.data_dir ${path}\n`);
  });
  await fc.assert(property, seeded(40));
});

it('leaves out the folder of a repair, which holds the old cookie', () => {
  const base = 'var/lib/rabbitmq/mnesia';
  shell(`mkdir -p ${base}/rabbitctl-repair-run; touch ${base}/rabbitctl-repair-run/erlang.cookie ${base}/kept`);
  const context = { member: { name: node }, plan: {} };
  const argv = tarCommand(context as unknown as NodeContext, onlyData, '-cf');
  const input = execFileSync('tar', argv.slice(argv.indexOf('-C') + 2), { cwd: place });
  expect(execFileSync('tar', ['-t'], { input, encoding: 'utf8' }).match(/kept|cookie/g)).toEqual(['kept']);
});

it('tells the plan of a backup that the data directory is a link, but not a restore', () => {
  shell(`mv ${own} real; ln -s ../real ${own}`);
  const text = withBrokerPaths(node) + script('runs/backup-files/scripts/data-places.sh');
  const printed = (...inUse: string[]) => run(['sh', '-c', text, 'rabbitctl', ...inUse]).stdout.toString();
  expect([printed(), printed(`${place}/real/quorum`)]).toEqual(['', `obstacle ${place}/${own} is a symbolic link\n`]);
});
