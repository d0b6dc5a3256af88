import * as ts from 'typescript/ast';
import { expect, it } from 'vitest';
import { parsed, sourceFiles, syntaxOf } from './source-imports.ts';

/** `4.3.0`, `3.13`, or a prefix such as `3.`. */
const versionText = /^[3-9]\.(\d+\.?){0,2}$/;
/** `/^3\./`, `/^[34]\./`, `/^(3|4)\./`. */
const versionPattern = /^\/\^v?[[(]?[3-9][\d|-]*[\])]?\\\./;
/** `major >= 4`, `Number.parseInt(version) < 4`, `version[0] === '3'`. */
const numberTest = /(\b(major|minor)|version(\[0\]|(, 10)?\))) ([<>]=?|[!=]==) '?[1-9][\d.]*'?$/i;

/** Finds the versions of RabbitMQ that code names. Messages and the examples in advice may name them. */
function literalVersions(file: ts.SourceFile): readonly string[] {
  const found: string[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isCallExpression(node) && node.expression.getText() === 'commandToType') return;
    if (
      (ts.isStringLiteralLikeNode(node) && versionText.test(node.text)) ||
      (ts.isRegularExpressionLiteral(node) && versionPattern.test(node.text)) ||
      (ts.isBinaryExpression(node) && numberTest.test(node.getText()))
    )
      found.push(`${file.fileName}: ${node.getText()}`);
    else node.forEachChild(visit);
  };
  visit(file);
  return found;
}

it('code outside src/versions asks for a difference between versions by its name', () => {
  const files = sourceFiles().filter((file) => !file.startsWith('src/versions/'));
  expect(files.map(parsed).flatMap(literalVersions)).toEqual([]);
});

it.each([
  "isAtLeast(version, '4.0.0')",
  "seriesOf(to) === '3.13'",
  "version.startsWith('3.')",
  '/^3\\./.test(version)',
  'major >= 4',
  'Number.parseInt(version, 10) < 4',
  "const rule = { since: '4.3.0' }",
])('the rule finds %s', (code) => {
  expect(literalVersions(syntaxOf('sample.ts', code))).toHaveLength(1);
});
