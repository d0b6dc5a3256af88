import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

it('every command with its own run method has a test here', () => {
  const folder = join(import.meta.dirname, '../../src/commands');
  const tests = readdirSync(import.meta.dirname).map((file) => readFileSync(join(import.meta.dirname, file), 'utf8'));
  const untested = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .filter((file) => readFileSync(join(folder, file), 'utf8').includes('async run('))
    .map((file) => file.replace(/\.ts$/, ''))
    .filter((name) => !tests.some((text) => isTestedIn(text, name)));
  expect(untested).toEqual([]);
});

/** The test imports the command's class, or runs its command line. */
const isTestedIn = (text: string, name: string): boolean =>
  text.includes(`src/commands/${name}.js'`) || text.includes(`run(['${name.replace('/', "', '")}'`);
