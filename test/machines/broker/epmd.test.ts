import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { script } from '../../../src/ssh/script.ts';

it.runIf(process.platform === 'linux').each([
  ['echo name rabbit at port 25672', 'may know\nanswers\n'],
  ['echo name hare at port 25672', 'answers\n'],
  ['exit 1', 'absent\n'],
  ['exec sleep 600', 'may know\nhangs\n'],
])('asks an epmd that does this: %s', (program, wanted) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'rabbitctl-epmd-'));
  writeFileSync(join(folder.path, 'epmd'), `#!/bin/sh\n${program}\n`, { mode: 0o755 });
  const asking = `${script('machines/broker/scripts/epmd.sh')}epmd_may_know rabbit && echo may know; echo $epmd_state`;
  const env = { PATH: `${folder.path}:${process.env.PATH}` };
  expect(execFileSync('sh', ['-c', asking], { env, encoding: 'utf8' })).toBe(wanted);
});
