import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { detectPackageManager } from '../../../src/machines/packages/package-systems.ts';
import type { Host } from '../../../src/ssh/host.ts';
import { localHost } from '../../../src/ssh/local.ts';

let tools: string;
beforeEach(() => {
  tools = mkdtempSync(join(tmpdir(), 'rabbitctl-tools-'));
});
afterEach(() => rmSync(tools, { recursive: true }));

/** A machine that has these programs and no others. */
function machineWith(programs: Readonly<Record<string, string>>): Host {
  for (const [name, script] of Object.entries(programs)) {
    writeFileSync(join(tools, name), `#!/bin/sh\n${script}\n`);
    chmodSync(join(tools, name), 0o755);
  }
  const local = localHost();
  return {
    ...local,
    name: 'mq1',
    run: ([, ...argv], options) => local.run(['/bin/sh', ...argv], { ...options, env: { PATH: tools } }),
  };
}

test.each([
  ['a Debian package', { 'dpkg-query': 'printf installed' }, 'apt'],
  ['one that is half done', { 'dpkg-query': 'printf half-configured' }, 'apt'],
  ['an RPM', { rpm: 'echo rabbitmq-server-4.0.5-1.el8.noarch', dnf: '' }, 'dnf'],
  [
    'an RPM where the settings of a Debian package are left',
    { 'dpkg-query': 'printf config-files', rpm: '', dnf: '' },
    'dnf',
  ],
])('finds %s', async (_, programs, manager) => {
  expect(await detectPackageManager(machineWith(programs))).toBe(manager);
});

test.each([
  ['nothing', {}, 'is not installed with apt or dnf on mq1'],
  ['no such package', { 'dpkg-query': 'exit 1', rpm: 'exit 1' }, 'is not installed with apt or dnf on mq1'],
  ['an RPM and no dnf', { rpm: '' }, 'is not installed with apt or dnf on mq1 (it is an RPM, but dnf is missing)'],
])('fails with a hint if it finds %s', async (_, programs, message) => {
  await expect(detectPackageManager(machineWith(programs))).rejects.toMatchObject({
    name: 'CheckFailed',
    message: `rabbitmq-server ${message}`,
    hint: expect.stringContaining('--packages command'),
  });
});
