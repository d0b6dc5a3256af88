import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { copyModeFunction, environmentFile, writeScript } from '../../src/runs/install/files.ts';
import { claimFile, disableScript, startBlock } from '../../src/runs/install/machine.ts';

let cwd: string;
beforeEach(() => {
  cwd = mkdtempSync(join(tmpdir(), 'rabbitctl-install-'));
});
afterEach(() => rmSync(cwd, { recursive: true }));

function shell(script: string, ...args: string[]) {
  const local = script
    .replaceAll(environmentFile, 'env')
    .replaceAll(claimFile, 'claim')
    .replaceAll(startBlock, 'block');
  return spawnSync('sh', ['-c', local, 'sh', ...args], { cwd, input: 'new', encoding: 'utf8' });
}

it('a copy from a private directory is unreadable for other users', () => {
  shell('umask 022; mkdir -p closed/open; touch closed/open/file; chmod 750 closed');
  expect(shell(`${copyModeFunction}copy_mode closed/open/file`).stdout).toBe('640\n');
});

it.each([
  ['true', 'a/file', 'new'],
  ['echo " # comment" >env', 'env', 'new'],
  ['echo A=1 >env', 'env', 'A=1\n'],
  ['echo old >file', 'file', 'old\n'],
  ['ln -s unmounted file', 'file', 'unmounted\n'],
])('after `%s`, writing %s leaves %j', (setup, path, expected) => {
  shell(setup);
  expect(shell(`sh -c '${writeScript}' sh "$@"`, path, '644', '3').status).toBe(expected === 'new' ? 0 : 1);
  expect(shell('readlink "$1" || cat "$1"', path).stdout).toBe(expected);
});

it.each([
  ['claimed', 'true', false],
  ['claimed', 'touch block', true],
  ['started', 'true', true],
])('an abort in stage %s after `%s` disables the service: %s', (stage, setup, disables) => {
  shell(`echo run node ${stage} >claim; ${setup}`);
  const { status, stderr } = shell(`systemctl() { echo loaded; echo "$*" >&2; }${disableScript}`, 'run', 'node');
  expect([status, stderr.includes('disable')]).toEqual([0, disables]);
});
