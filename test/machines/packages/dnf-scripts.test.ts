import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { dnfPackages } from '../../../src/machines/packages/dnf.ts';
import { stageScript, unpackScript } from '../../../src/machines/packages/dnf-scripts.ts';
import { localHost } from '../../../src/ssh/local.ts';
import { transcript } from './dnf-transcript.ts';

// Stubs for the programs that the scripts call. Each records its arguments and prints what the test sets.
let directory = '';
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'rabbitctl-dnf-'));
  stand('systemctl', 'case $1 in show) echo masked ;; esac');
  stand('rpm', 'exit 1');
  stand('dnf', 'exit 0');
});
afterEach(() => rmSync(directory, { recursive: true }));

const dnf = dnfPackages(localHost());
const staging = ['sh', '-c', stageScript, 'rabbitctl', 'rabbitmq-server-4.0.9-1'];
const packages = [
  { name: 'erlang', version: '26.2.5.13-1.el9' },
  { name: 'rabbitmq-server', version: '4.0.5-1.el8' },
];

test('the unit is masked before anything is installed, and nothing is downloaded', async () => {
  expect(await run(dnf.installArgv('4.0.9-1.el8'))).toMatchObject({ code: 0 });
  const calls = called();
  expect(calls.find((call) => call !== 'dnf --version')).toBe('systemctl mask --runtime rabbitmq-server.service');
  expect(calls.filter((call) => call.startsWith('dnf --assumeyes'))).toEqual([
    'dnf --assumeyes --disableplugin=versionlock --setopt=keepcache=1 --cacheonly install rabbitmq-server-4.0.9-1.el8',
  ]);
});

test('a trial unpacks without package scripts, and only inside its sandbox', async () => {
  const unpack = (place: string) =>
    run(['sh', '-c', unpackScript.replace('/rabbitctl-trial', place), 'rabbitctl', '4.0.9-1.el8']);
  expect((await unpack(join(directory, 'no-sandbox'))).code).not.toBe(0);
  expect(called().filter((call) => call.includes('install'))).toEqual([]);
  expect(await unpack(directory)).toMatchObject({ code: 0 });
  expect(called().at(-1)).toMatch(/ --setopt=tsflags=noscripts,notriggers\S* install rabbitmq-server-4\.0\.9-1\.el8$/);
});

test('nothing is installed where the unit cannot be masked', async () => {
  stand('systemctl', 'exit 4');
  expect(await run(dnf.installArgv('4.0.9-1.el8'))).toMatchObject({ code: 4 });
  expect(called().filter((call) => call.startsWith('dnf --assumeyes'))).toEqual([]);
});

test('reinstalls a package whose scriptlets failed', async () => {
  stand('rpm', '[ "$2" = rabbitmq-server-4.0.9-1.el8 ]');
  await run(dnf.installArgv('4.0.9-1.el8'));
  expect(called().at(-1)).toMatch(/ reinstall rabbitmq-server-4\.0\.9-1\.el8$/);
});

test('reports failed scriptlets, which dnf 4 omits from its exit code', async () => {
  const { stdout = '' } = transcript('dnf4/install-scriptlet-failed');
  writeFileSync(join(directory, 'said'), stdout);
  stand('dnf', `case $1 in --assumeyes) cat ${directory}/said ;; esac`);
  const output = await run(dnf.installArgv('4.0.9-2.el8'));
  expect(output.code).toBe(1);
  expect(output.stdout).toMatch(/scriptlet failed, exit status 1\n$/);
});

test('restores version locks whether or not the installation succeeds', async () => {
  stand('cat', `case "$*" in *versionlock*) echo 'rabbitmq-server-0:4.0.5-1.el8.*' ;; *) /bin/cat "$@" ;; esac`);
  stand('dnf', 'case $1 in --assumeyes) exit 1 ;; esac');
  expect(await run(dnf.installArgv('4.0.9-1.el8'))).toMatchObject({ code: 1 });
  expect(
    called()
      .slice(-3)
      .filter((call) => call.startsWith('dnf')),
  ).toEqual([
    'dnf --quiet --disablerepo=* versionlock delete rabbitmq-server',
    'dnf --quiet --disablerepo=* versionlock add rabbitmq-server',
  ]);
});

test('dnf 5 unlocks Erlang before the transaction, and locks it again', async () => {
  stand('cat', `case "$*" in *versionlock*) echo 'name = "erlang"' ;; *) /bin/cat "$@" ;; esac`);
  stand('dnf', '[ "$1" != --version ] || echo dnf5 version 5.2');
  await run(dnf.installArgv('4.0.9-1.el8', packages.slice(0, 1)));
  expect(called().filter((call) => /--cacheonly|--disablerepo/.test(call))).toEqual([
    'dnf --quiet --disablerepo=* versionlock delete erlang',
    'dnf --assumeyes --setopt=keepcache=1 --cacheonly install rabbitmq-server-4.0.9-1.el8 erlang-26.2.5.13-1.el9',
    'dnf --quiet --disablerepo=* versionlock add erlang',
  ]);
});

test('ignores failing scriptlets of the removed package', async () => {
  stand(
    'dnf',
    `case $1 in --assumeyes) echo 'warning: %postun(rabbitmq-server-4.0.5-1.el8.noarch) scriptlet failed' ;; esac`,
  );
  expect(await run(dnf.installArgv('4.0.9-1.el8'))).toMatchObject({ code: 0 });
});

test('a rollback uses the cache', async () => {
  await run(dnf.restoreArgv(packages));
  const installs = called().filter((call) => call.startsWith('dnf --assumeyes'));
  expect(installs).toHaveLength(1);
  expect(installs[0]).toMatch(
    /--cacheonly install --allowerasing erlang-26\.2\.5\.13-1\.el9 rabbitmq-server-4\.0\.5-1\.el8$/,
  );
});

test('a rollback uses the repositories if the cache is not enough', async () => {
  stand('dnf', 'case " $* " in *" --cacheonly "*) exit 1 ;; esac');
  expect(await run(dnf.restoreArgv(packages))).toMatchObject({ code: 0 });
  expect(called().at(-1)).not.toContain('--cacheonly');
});

test('staging fetches the installed packages for a rollback, and tolerates their absence', async () => {
  stand('rpm', 'case $1 in -q) exit 1 ;; esac; printf "erlang-26.2-1 rabbitmq-server-4.0.5-1 "');
  stand('dnf', 'case "$*" in *reinstall*) exit 1 ;; esac');
  expect(await run(staging)).toMatchObject({ code: 0 });
  expect(called().filter((call) => call.includes('--downloadonly'))).toEqual([
    expect.stringMatching(/ install --downloadonly rabbitmq-server-4\.0\.9-1$/),
    expect.stringMatching(/ reinstall --downloadonly erlang-26\.2-1$/),
    expect.stringMatching(/ reinstall --downloadonly rabbitmq-server-4\.0\.5-1$/),
  ]);
});

test('reports failed staging', async () => {
  stand('dnf', 'exit 1');
  expect(await run(staging)).toMatchObject({ code: 1 });
});

function stand(program: string, body: string): void {
  const file = join(directory, program);
  writeFileSync(file, `#!/bin/sh\necho "${program} $*" >>${directory}/calls\n${body}\n`);
  chmodSync(file, 0o755);
}

const run = (argv: readonly string[]) =>
  localHost().run(argv, { env: { PATH: `${directory}:${process.env.PATH ?? ''}` }, deadline: 20_000 });

const called = (): readonly string[] => readFileSync(join(directory, 'calls'), 'utf8').trim().split('\n');
