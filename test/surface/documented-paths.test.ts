import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { root } from './source-imports.ts';

const repositoryPath = /(?<![\w/.-])(?:src|test|docs|release)\/[\w/.-]*[\w/]/g;
const placeholder = /\b(NAME|RESOURCE)\b/;

it.each(['ARCHITECTURE.md', 'CONTRIBUTING.md'])('every path named in %s exists', (page) => {
  const paths = readFileSync(join(root, page), 'utf8').match(repositoryPath) ?? [];
  expect(paths.length).toBeGreaterThan(0);
  expect(paths.filter((path) => !placeholder.test(path) && !existsSync(join(root, path)))).toEqual([]);
});
