import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { systemClock } from '../../../src/async/clock.ts';
import { withBrokerPaths } from '../../../src/machines/broker/broker-scripts.ts';
import { copyData, download, hasLocalCopy } from '../../../src/operations/backup/local-copy.ts';
import { dataFile } from '../../../src/runs/backup-files/backup-directory.ts';
import { CopyOutput } from '../../../src/runs/backup-files/run-copy.ts';
import type { NodeContext } from '../../../src/runs/engine/node-turn.ts';
import type { ExecOptions } from '../../../src/ssh/host.ts';
import { localHost } from '../../../src/ssh/local.ts';
import { seeded } from '../../helpers/properties.ts';

const node = 'rabbit@mq1';
const content = Buffer.alloc(25e6, 'message');
let place = '';
let said: string[] = [];
const base = () => join(place, 'data');

beforeEach(() => {
  place = mkdtempSync(join(tmpdir(), 'rabbitctl-local-copy-'));
  said = [];
  mkdirSync(join(base(), node), { recursive: true });
  writeFileSync(join(base(), node, 'schema.DAT'), content);
});
afterEach(() => rmSync(place, { recursive: true }));

/** Runs the real scripts in `place`, as the current user. `edit` puts a fault into them. */
function contextWith({
  plan = {},
  edit = (text: string) => text,
  isRunning = (): boolean => false,
  timeout = 50,
} = {}) {
  const paths = withBrokerPaths(node);
  const run = (argv: readonly string[], options: ExecOptions) => {
    const [text = '', ...words] = argv.slice(argv.findIndex((word) => word.startsWith(paths)));
    const program = `path_in_settings() { printf %s "$2"; }; node=${node} keeper=root data_dir=${join(base(), node)}\n${edit(text.slice(paths.length))}`;
    return localHost().run(['sh', '-c', program, ...words], options);
  };
  let seconds = 0;
  const say = (line: string) => said.push(line);
  return {
    member: {
      name: node,
      node: { name: node, host: { run } },
      service: { probe: async () => ({ service: isRunning() ? 'active' : 'inactive', processes: 0 }) },
    },
    engine: {
      run: 'one',
      plan: { options: { kind: 'backup', backupDir: place, coldBackup: true } },
      // Each look at the clock takes a second, so that all progress is shown.
      clock: { ...systemClock, now: () => ++seconds * 1000 },
      signal: new AbortController().signal,
      stopwatch: { waiting: (work: () => unknown) => work() },
    },
    plan: { name: node, dataBase: base(), diskFreeLimit: 0, ...plan },
    peers: [],
    timeout,
    report: say,
    note: say,
    warn: say,
  } as unknown as NodeContext;
}

function expectArchiveAndNoCopy(): void {
  const argv = ['-xzOf', dataFile(place, node), `var/lib/rabbitmq/mnesia/${node}/schema.DAT`];
  expect(execFileSync('tar', argv, { maxBuffer: 2 * content.length }).equals(content)).toBe(true);
  expect(readdirSync(base())).toEqual([node]);
}

it('downloads the data as it was while the node was down, and shows the progress', async () => {
  await copyData.perform(contextWith());
  expect([await hasLocalCopy(contextWith()), existsSync(dataFile(place, node))]).toEqual([true, false]);
  writeFileSync(join(base(), node, 'schema.DAT'), 'later');
  await download.perform(contextWith({ isRunning: () => true }));
  expectArchiveAndNoCopy();
  expect(said).toEqual(expect.arrayContaining(['copied 20 of 26 MB', 'downloaded 20 of 26 MB', 'verified 0 of 1 MB']));
});

it.each([
  ['a local copy needs', { plan: { diskFreeLimit: 1e18 } }],
  ['the free space on its disk is unknown', { plan: { diskFreeLimit: undefined } }],
  ['the local copy failed: cat', { edit: (text: string) => text.replace('cat >> "$1"', 'cat > /dev/full') }],
])('downloads at once if %s', async (reason, fault) => {
  await copyData.perform(contextWith(fault));
  expectArchiveAndNoCopy();
  expect(said).toContainEqual(expect.stringContaining(`the node stays down during the download, because ${reason}`));
});

it.each([
  ['failed with code 2', { edit: (text: string) => text.replace('"$create" -', '"$create" - no-such-file') }],
  ['was started', { isRunning: () => readdirSync(base()).length > 1 }],
  ['timed out after 1 s', { timeout: 1, edit: (text: string) => text.replace('write_copy() {', 'sleep 40; $&') }],
])('keeps no copy after "%s"', async (message, fault) => {
  await expect(copyData.perform(contextWith(fault))).rejects.toThrow(message);
  expect([readdirSync(base()), existsSync(dataFile(place, node))]).toEqual([[node], false]);
});

it('keeps the copy after a failed download, but deletes a damaged one', async () => {
  await copyData.perform(contextWith());
  await expect(download.perform(contextWith({ edit: (text) => text.replace('nice gzip', 'false') }))).rejects.toThrow(
    'failed with code 1',
  );
  truncateSync(join(base(), 'rabbitctl-copy-one-rabbit-mq1.tar'), 4096);
  await expect(download.perform(contextWith())).rejects.toThrow('is damaged');
  expect(await hasLocalCopy(contextWith())).toBe(false);
});

it('separates progress from messages wherever the output is cut', async () => {
  const text = 'rabbitctl-size:30\ntar: no access\ntar: rabbitctl-records:2\nthe end';
  const property = fc.property(fc.nat(text.length), (at) => {
    const shown: string[] = [];
    const output = new CopyOutput((bytes, total) => shown.push(`${bytes}/${total}`));
    for (const part of [text.slice(0, at), text.slice(at)]) output.take(part);
    expect([shown, output.messages]).toEqual([['0/30720', '20480/30720'], 'tar: no access\nthe end']);
  });
  await fc.assert(property, seeded(100));
});
