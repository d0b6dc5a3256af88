import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { script } from '../../src/ssh/script.ts';

it.for([
  [2, 1],
  [1, 0],
])('if dpkg-query exits with %i, the hold exits with %i', ([code, status], { onTestFinished }) => {
  const directory = mkdtempSync(join(tmpdir(), 'rabbitctl-holds-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, 'dpkg-query'), `#!/bin/sh\nexit ${code}\n`, { mode: 0o755 });
  writeFileSync(join(directory, 'rpm'), '#!/bin/sh\n', { mode: 0o755 });
  const text = `${script('operations/rolling-restart/scripts/holds.sh')}\nhold_packages "$1"`;
  const env = { PATH: `${directory}:${process.env.PATH}` };
  expect(spawnSync('sh', ['-c', text, 'sh', directory], { env }).status).toBe(status);
});
