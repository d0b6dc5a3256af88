import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { systemClock } from '../../../src/async/clock.ts';
import { archiveOf } from '../../../src/operations/backup/local-copy.ts';
import { dataFile } from '../../../src/runs/backup-files/backup-directory.ts';
import type { NodeContext } from '../../../src/runs/engine/node-turn.ts';
import { downloadArchive, tarCommand } from '../../../src/runs/rolling/backup-step.ts';
import type { ExecOptions } from '../../../src/ssh/host.ts';

const node = 'rabbit@mq1';
const ownEntries = [node, `${node}-feature_flags`, `${node}-plugins-expand`];
let place = '';
let copies = 0;
let warnings: string[] = [];

beforeEach(() => {
  place = mkdtempSync(join(tmpdir(), 'rabbitctl-copy-'));
  [copies, warnings] = [0, []];
  for (const name of [...ownEntries, `${node}-b`, `${node}-b-feature_flags`, `${node}.example`]) {
    const directory = join(place, 'var/lib/rabbitmq/mnesia', name);
    mkdirSync(directory, { recursive: true });
    writeFileSync(join(directory, 'schema.DAT'), name);
  }
});
afterEach(() => rmSync(place, { recursive: true }));

/** Runs the step with its real script in `place`. The first `damaged` copies lose their end. */
function copy(damaged: number): Promise<unknown> {
  const run = async (argv: readonly string[], { onOutput }: ExecOptions) => {
    const words = argv
      .slice(argv.lastIndexOf('-c'))
      .map((word) => (word === '/' ? '.' : word.replaceAll(' /var/', ' var/')));
    const archive = execFileSync('sh', words, { cwd: place, stdio: 'pipe' });
    await onOutput?.('stdout', ++copies <= damaged ? archive.subarray(0, -20) : archive);
    return { code: 0 };
  };
  const context = {
    member: { name: node, node: { host: { run } } },
    engine: {
      plan: { options: { backupDir: place } },
      clock: systemClock,
      signal: new AbortController().signal,
      stopwatch: { waiting: (work: () => unknown) => work() },
    },
    plan: {},
    timeout: 60,
    report: () => {},
    note: () => {},
    warn: (line: string) => warnings.push(line),
  } as unknown as NodeContext;
  const archive = archiveOf(context);
  return downloadArchive(context, archive, tarCommand(context, archive, '-czf'));
}

const archivedEntries = () =>
  execFileSync('tar', ['-tzf', dataFile(place, node)], { encoding: 'utf8' })
    .match(/[^/]+(?=\/schema\.DAT)/g)
    ?.toSorted();

it('the copy excludes nodes whose names have the same prefix', async () => {
  await copy(0);
  expect([copies, archivedEntries()]).toEqual([1, ownEntries]);
});

it('a damaged copy is copied again', async () => {
  await copy(1);
  expect([copies, archivedEntries()]).toEqual([2, ownEntries]);
  expect(warnings).toEqual([expect.stringContaining('copying again')]);
});

it('a second damaged copy is refused and does not get the name of a backup', async () => {
  await expect(copy(2)).rejects.toThrow(`the copy of ${node} was read back and is damaged`);
  expect([copies, existsSync(dataFile(place, node))]).toEqual([2, false]);
});

it('the copy holds the cookie under no name', async () => {
  const files = { '.erlang.cookie': 'VALUE', 'shared [1]': 'VALUE\n', 'erlang.cookie': 'former', kept: 'a VALUE' };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(place, 'var/lib/rabbitmq', name), text);
  await copy(0);
  const listed = execFileSync('tar', ['-tzf', dataFile(place, node)], { encoding: 'utf8' });
  expect(Object.keys(files).filter((name) => listed.includes(name))).toEqual(['kept']);
});
