import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { Language, Parser } from '@vscode/tree-sitter-wasm';
import { expect, it } from 'vitest';
import completion, { shells } from '../../src/commands/completion.ts';
import installLinks from '../../src/commands/install-links.ts';
import type { Result } from '../../src/format/result.ts';
import { run } from '../cli/world.ts';
import { runCommand } from './fakes.ts';

it.each(shells)('completion %s prints a script that requests completions for the word at the cursor', async (shell) => {
  const { code, stdout, stderr } = await run(['completion', shell]);
  expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
  expect(stdout).toContain(`__complete ${shell} `);
  expect(stdout).toBe(`${scriptOf((await runCommand(completion, { args: { shell } })).result)}\n`);
});

it('the bash script has valid syntax', async () => {
  const { stdout } = await run(['completion', 'bash']);
  expect(spawnSync('bash', ['-n'], { input: stdout, encoding: 'utf8' })).toMatchObject({ status: 0, stderr: '' });
});

it('the PowerShell script parses with the grammar of VS Code', async () => {
  const { stdout } = await run(['completion', 'powershell']);
  const read = await powershellReader();
  expect(read(stdout)).toBe(true);
  expect(read(stdout.replace('param(', 'param'))).toBe(false);
});

it.each([
  ['completion', 'bash'],
  ['version', '--client'],
  ['install-links', '--remove', tmpdir()],
])('%s works with invalid settings, because a login shell calls it', async (...words) => {
  const env = { RABBITCTL_CONFIG: '/nonexistent', RABBITCTL_CLUSTER: 'nosuch', RABBITCTL_TIMEOUT: 'x' };
  expect(await run(words, { env })).toMatchObject({ code: 0, stderr: '' });
  expect(await run(['settings'], { env })).toMatchObject({ code: 78, stdout: '' });
});

it('install-links requires a folder, and creates nothing without one', async () => {
  const place = mkdtempSync(join(tmpdir(), 'rabbitctl-links-'));
  expect(await run(['install-links', join(place, 'none')])).toMatchObject({ code: 65, stdout: '' });
  expect(await run(['install-links'])).toMatchObject({ code: 64 });
  expect(await run(['install-links', place, '--remove', '--force'])).toMatchObject({ code: 64 });
  expect(readdirSync(place)).toEqual([]);
  expect(Object.keys(installLinks.flags ?? {})).toEqual(['force', 'remove']);
});

/** Checks that the whole text parses. Neither Debian nor npm provides PowerShell itself. */
async function powershellReader(): Promise<(text: string) => boolean> {
  const grammars = dirname(createRequire(import.meta.url).resolve('@vscode/tree-sitter-wasm'));
  await Parser.init({ locateFile: (name: string) => join(grammars, name) });
  const parser = new Parser();
  parser.setLanguage(await Language.load(join(grammars, 'tree-sitter-powershell.wasm')));
  return (text) => parser.parse(text)?.rootNode.hasError === false;
}

const scriptOf = (result: Result | undefined): unknown => (result?.kind === 'value' ? result.value : undefined);
