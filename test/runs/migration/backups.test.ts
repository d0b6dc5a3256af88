import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { readBackupDefinitions } from '../../../src/operations/restore/survey.ts';
import type { Manifest } from '../../../src/runs/backup-files/backup-directory.ts';
import { withoutLock } from '../../../src/runs/steps/before-nodes.ts';

it.for(['beside', 'replace'])(
  'neither a backup nor a restore keeps a migration in %s',
  async (stage, { onTestFinished }) => {
    const file = new URL(`../../fixtures/written-by-0.1.0/migrations/${stage}.json`, import.meta.url);
    const { definitions } = JSON.parse(readFileSync(file, 'utf8'));
    const without = (mark: RegExp) =>
      Object.fromEntries(
        Object.entries<object[]>(definitions).map(([kind, list]) => [
          kind,
          list.filter((one) => !mark.test(JSON.stringify(one))),
        ]),
      );
    const lasting = without(/rabbitctl[-_]/);
    expect(JSON.parse(withoutLock(JSON.stringify(definitions)))).toEqual(lasting);

    const directory = mkdtempSync(join(tmpdir(), 'backup-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    // A backup of 0.1.0 lacks only the lock and the plan.
    writeFileSync(join(directory, 'definitions.json'), JSON.stringify(without(/rabbitctl_(lock|plan)/)));
    const { source, omitsMigration } = await readBackupDefinitions(directory, {
      definitions: { path: 'definitions.json' },
    } as Manifest);
    expect([JSON.parse(await text(source.chunks())), omitsMigration]).toEqual([lasting, true]);
  },
);
