import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { installMissing, labUnavailable } from '../lab/debian-packages.ts';
import { reportToStderr } from '../lab/report.ts';

const isInstalled = spawnSync('shellcheck', ['--version']).status === 0;
const isSkipped = !isInstalled && labUnavailable() !== undefined;

it.skipIf(isSkipped)(
  `ShellCheck has no warning about the scripts for the nodes${isSkipped ? ': skipped, this machine has no shellcheck' : ''}`,
  async () => {
    if (!isInstalled) await installMissing(['shellcheck'], reportToStderr);
    const paths = readdirSync('src', { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.sh'));
    // A part is checked with the scripts that include it, because they set and read its variables.
    const lines = paths.flatMap((path) => readFileSync(`src/${path}`, 'utf8').split('\n'));
    const programs = paths.filter((path) => !lines.some((line) => line.trim() === `. ${path}`));
    const options = ['--severity=warning', '--check-sourced', '--format=gcc'];
    const { stdout, stderr, status } = spawnSync('shellcheck', [...options, ...programs.map((path) => `src/${path}`)]);
    expect({ output: `${stdout}${stderr}`, status }).toEqual({ output: '', status: 0 });
  },
  600_000,
);

it('a script that cleans up at its exit also does so after a signal, at which dash would skip the trap', () => {
  const paths = readdirSync('src', { recursive: true, encoding: 'utf8' }).filter((path) => /\.(sh|ts)$/.test(path));
  const traps = paths.flatMap((path) => readFileSync(`src/${path}`, 'utf8').match(/trap .* EXIT\n.*/g) ?? []);
  expect(traps.length).toBeGreaterThan(5);
  expect(traps.filter((lines) => !/\n *trap 'exit \d+' HUP INT TERM/.test(lines))).toEqual([]);
});
