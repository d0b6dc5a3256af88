import { readdirSync } from 'node:fs';
import { Command } from '@oclif/core';
import { expect, it } from 'vitest';
import { table } from './snapshot.js';
import { root } from './source-imports.js';

const files = readdirSync(`${root}/src/commands`, { recursive: true, encoding: 'utf8' }).filter((file) =>
  file.includes('.'),
);

it.each(files)('%s exports an oclif command with a summary and examples', async (file) => {
  const { default: command } = await import(`${root}/src/commands/${file}`);
  expect(command.prototype).toBeInstanceOf(Command);
  expect(command.summary).toMatch(/\w/);
  expect(command.examples.length).toBeGreaterThan(0);
});

it('the manifest has one command for each file', () => {
  expect(table.names).toEqual(files.map((file) => file.replace('.ts', '').replace('/', ' ')).sort());
});
