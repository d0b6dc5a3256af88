import * as ts from 'typescript/ast';
import { expect, it } from 'vitest';
import { parsed, sourceFiles } from './source-imports.ts';

it('src calls process.exit, which cuts piped output, only after a signal or a crash', () => {
  const bad = sourceFiles().flatMap((file) => {
    const found: string[] = [];
    const visit = (node: ts.Node): void => {
      if (ts.isCallExpression(node) && node.expression.getText() === 'process.exit')
        found.push(`${file}: process.exit`);
      node.forEachChild(visit);
    };
    visit(parsed(file));
    return found;
  });
  expect([...new Set(bad)]).toEqual([
    'src/cli/printing/failure.ts: process.exit',
    'src/cli/process/watchdog.ts: process.exit',
  ]);
});
