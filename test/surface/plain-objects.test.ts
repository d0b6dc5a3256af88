import * as ts from 'typescript/ast';
import { expect, it } from 'vitest';
import { placeOf } from './advised-commands.ts';
import { parsed, sourceFiles } from './source-imports.ts';

it('src spreads no object literal, because the compiler does not check its keys', () => {
  const found: string[] = [];
  const isLiteral = (node: ts.Expression): boolean =>
    ts.isParenthesizedExpression(node) ? isLiteral(node.expression) : ts.isObjectLiteralExpression(node);
  for (const file of sourceFiles()) {
    const visit = (node: ts.Node): void => {
      if (ts.isSpreadAssignment(node) && isLiteral(node.expression)) found.push(placeOf(file, node));
      node.forEachChild(visit);
    };
    visit(parsed(file));
  }
  expect(found).toEqual([]);
});
