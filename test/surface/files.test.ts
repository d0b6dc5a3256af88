import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import ts from 'typescript';
import { expect, it } from 'vitest';
import { parsed, root, sourceFiles } from './source-imports.js';

it('no source or test file has more than 250 lines', () => {
  const inTest = readdirSync(join(root, 'test'), { recursive: true, encoding: 'utf8' });
  const tests = inTest.filter((file) => /\.(ts|mjs)$/.test(file)).map((file) => `test/${file}`);
  const long = [...sourceFiles(), ...tests].filter((file) => lines(file) > 250);
  expect(long).toEqual([]);
});

it('src has at most 500 files besides those of commands', () => {
  expect(sourceFiles().filter((file) => !file.startsWith('src/commands/')).length).toBeLessThanOrEqual(500);
});

it('half of the files have at most 95 lines', () => {
  const sizes = sourceFiles()
    .map(lines)
    .toSorted((one, other) => one - other);
  expect(sizes[Math.floor(sizes.length / 2)]).toBeLessThanOrEqual(95);
});

it('no file has a vague name such as utils', () => {
  const vague = /(^|[-_])(utils?|helpers?|common|misc|shared|lib|index)([-_.]|$)/;
  expect(sourceFiles().filter((file) => vague.test(basename(file)))).toEqual([]);
});

it('the file of a command has the name of the command', () => {
  const files = sourceFiles().filter((file) => file.startsWith('src/commands/'));
  expect(files.filter((file) => !/^src\/commands\/([a-z-]+\/)?[a-z0-9]+([-_][a-z0-9]+)*\.ts$/.test(file))).toEqual([]);
});

it('src has no non-null assertion and no process.exit', () => {
  const bad = sourceFiles().flatMap((file) => {
    const found: string[] = [];
    const visit = (node: ts.Node): void => {
      if (ts.isNonNullExpression(node)) found.push(`${file}: ${node.getText()}`);
      if (ts.isCallExpression(node) && node.expression.getText() === 'process.exit')
        found.push(`${file}: process.exit`);
      ts.forEachChild(node, visit);
    };
    visit(parsed(file));
    return found;
  });
  expect(bad).toEqual([]);
});

/** Exported functions and classes need a doc comment. Types and constants do not. */
it('an exported function or class of the inner folders has a doc comment', () => {
  const inner = sourceFiles().filter((file) => /^src\/(api|ssh|cluster|config|format|cli)\//.test(file));
  // An exact match, so that the list below names no function that was removed or documented since.
  expect(inner.flatMap(undocumented).toSorted()).toEqual(clearByName.toSorted());
});

/** Functions whose name and types explain them. */
const clearByName: readonly string[] = [
  'src/api/errors.ts ApiUnavailable',
  'src/api/transport-errors.ts truncatedError',
  'src/api/users.ts tagsOf',
  'src/config/node-settings.ts firstSetting',
  'src/config/addresses.ts withPort',
  'src/format/erlang/print-leaves.ts codePoint',
  'src/format/erlang/term.ts Atom',
  'src/format/erlang/term.ts Dictionary',
  'src/format/erlang/term.ts Float',
  'src/format/erlang/term.ts Tuple',
];

function undocumented(file: string): readonly string[] {
  return parsed(file).statements.flatMap((statement) => {
    if (!ts.isFunctionDeclaration(statement) && !ts.isClassDeclaration(statement)) return [];
    const exported = statement.modifiers?.some(({ kind }) => kind === ts.SyntaxKind.ExportKeyword) === true;
    const documented = ts.getJSDocCommentsAndTags(statement).length > 0;
    return exported && !documented ? [`${file} ${statement.name?.text ?? 'default'}`] : [];
  });
}

const lines = (file: string): number => readFileSync(join(root, file), 'utf8').split('\n').length - 1;
