import { readdirSync } from 'node:fs';
import { Command } from '@oclif/core';
import { expect, it } from 'vitest';
import type { CommandClass } from '../../src/cli/declaration/command.ts';
import { commands, table } from './snapshot.ts';
import { root } from './source-imports.ts';

const files = readdirSync(`${root}/src/commands`, { recursive: true, encoding: 'utf8' }).filter((file) =>
  file.includes('.'),
);

/** The commands that lack something. */
const lacking = (has: (command: CommandClass) => boolean) =>
  commands.filter(({ definition }) => !has(definition)).map(({ name }) => name);

it('every command is an oclif command with a summary and examples', () => {
  expect(lacking((command) => command.prototype instanceof Command)).toEqual([]);
  expect(lacking(({ summary, examples }) => /\w/.test(summary ?? '') && examples?.length > 0)).toEqual([]);
});

it('every command declares what it needs', () => {
  expect(lacking(({ needs }) => needs !== undefined)).toEqual([]);
});

it('a command that needs a node tool names it', () => {
  expect(lacking(({ needs, tool }) => needs?.via !== 'node-tool' || tool !== undefined)).toEqual([]);
});

it('the manifest has one command for each file', () => {
  expect(table.names).toEqual(files.map((file) => file.replace('.ts', '').replace('/', ' ')).sort());
});
