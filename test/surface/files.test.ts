import { basename } from 'node:path';
import ts from 'typescript';
import { expect, it } from 'vitest';
import { parsed, sourceFiles } from './source-imports.js';

it('no file has a vague name such as utils', () => {
  const vague = /(^|[-_])(utils?|helpers?|common|misc|shared|lib|index)([-_.]|$)/;
  expect(sourceFiles().filter((file) => vague.test(basename(file)))).toEqual([]);
});

it('the file of a command has the name of the command', () => {
  const files = sourceFiles().filter((file) => file.startsWith('src/commands/'));
  expect(files.filter((file) => !/^src\/commands\/([a-z-]+\/)?[a-z0-9]+([-_][a-z0-9]+)*\.ts$/.test(file))).toEqual([]);
});

it('src never calls process.exit', () => {
  const bad = sourceFiles().flatMap((file) => {
    const found: string[] = [];
    const visit = (node: ts.Node): void => {
      if (ts.isCallExpression(node) && node.expression.getText() === 'process.exit')
        found.push(`${file}: process.exit`);
      ts.forEachChild(node, visit);
    };
    visit(parsed(file));
    return found;
  });
  expect(bad).toEqual([]);
});
