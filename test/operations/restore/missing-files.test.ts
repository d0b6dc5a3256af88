import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { toStored } from '../../../src/checks/preflight/verdict.ts';
import type { QueryableMember } from '../../../src/cluster/stored-runs/member.ts';
import { missingFileVerdicts } from '../../../src/operations/restore/missing-files.ts';
import type { BackedUpNode } from '../../../src/runs/backup-files/backup-directory.ts';
import { localHost } from '../../../src/ssh/local.ts';

const run = (argv: readonly string[]) => localHost().run(argv.slice(argv.lastIndexOf('sh')));
const member = { name: 'rabbit@mq1', node: { name: 'rabbit@mq1', host: { run } } } as unknown as QueryableMember;

it.each([
  ['used.key', undefined, ['blocker']],
  ['used.key', 'a key', []],
  ['unused.key', undefined, ['warning']],
  ['rabbitmq-env.conf', undefined, ['blocker']],
  ['rabbitmq-env.conf', '# Defaults\n\n  #NODENAME=rabbit\n', ['blocker']],
  ['rabbitmq-env.conf', 'NODENAME=rabbit\n', ['warning']],
])('the omitted %s with the content %j gives %j', async (name, content, levels) => {
  const place = mkdtempSync(join(tmpdir(), 'rabbitctl-omitted-'));
  onTestFinished(() => rmSync(place, { recursive: true }));
  writeFileSync(join(place, 'rabbitmq.conf'), `plugin.key = ${place}/used.key\n`);
  execFileSync('tar', ['-czf', 'saved.tar.gz', 'rabbitmq.conf'], { cwd: place });
  const path = join(place, name);
  if (content !== undefined) writeFileSync(path, content);
  const node = { name: member.name, configuration: { path: 'saved.tar.gz' }, files: [], leftOut: [path] };
  expect((await missingFileVerdicts(place, member, node as unknown as BackedUpNode)).map(toStored)).toMatchObject(
    levels.map((level) => ({ level, message: expect.stringContaining(path) })),
  );
});
