import { relative } from 'node:path';
import * as ts from 'typescript/ast';
import { commandOf } from '../../src/cluster/stored-runs/run-kind.ts';
import { importsOf, parsed, root, sourceFiles } from './source-imports.ts';

/** Stands for every word that is known at run time only. */
export const sample = '3';

export interface Advised {
  /** `src/checks/nodes/reach.ts:66`. */
  readonly place: string;
  /** There are several names if the source chooses one: `isStream ? 'add_replica' : 'add_member'`. */
  readonly command: readonly string[];
  readonly words: readonly string[];
  /** A value is undefined if it is known at run time only. */
  readonly options: Readonly<Record<string, string | boolean | undefined>>;
  readonly endsLine: boolean;
  /** Whether a check or a warning of a run prints it. */
  readonly isOfFinding: boolean;
}

/** Every call of `commandToType` in src. */
export function advisedCommands(): readonly Advised[] {
  const ofFindings = declarationsOfFindings();
  return sourceFiles()
    .filter((file) => file !== 'src/text/advice.ts' && parsed(file).text.includes('commandToType('))
    .flatMap((file) =>
      parsed(file).statements.flatMap((statement) =>
        callsIn(statement).map((call) => {
          const [command, words, options] = call.arguments;
          return {
            place: placeOf(file, call),
            command: command === undefined ? [] : commandsOf(command),
            words: words && ts.isArrayLiteralExpression(words) ? words.elements.map(wordOf) : [],
            options: options && ts.isObjectLiteralExpression(options) ? optionsOf(options) : {},
            endsLine: !ts.isTemplateSpan(call.parent) || /^(\n|$)/.test(call.parent.literal.text),
            isOfFinding: hasChecks(file) || (ofFindings.has(statement) && !ts.findAncestor(call, ts.isNewExpression)),
          };
        }),
      ),
    );
}

const hasChecks = (file: string): boolean =>
  /^src\/(checks|diagnosis|health|doctor)\//.test(file) || /\b(RunFinding|Verdict)\b/.test(parsed(file).text);

/**
 * The top-level declarations that check or warn, and the functions that give them texts. The hint of an error that they
 * create is not a finding.
 */
function declarationsOfFindings(): ReadonlySet<ts.Statement> {
  const found = new Map<ts.Statement, string>();
  for (const file of sourceFiles()) {
    const isAll = hasChecks(file);
    for (const statement of parsed(file).statements)
      if (isAll || /\bwarn\(|\bremedy:|'(warning|blocker)'/.test(statement.getText())) found.set(statement, file);
  }
  // The loop also visits the entries that it adds.
  for (const [statement, file] of found) {
    const visit = (node: ts.Node): void => {
      if (ts.isImportDeclaration(node) || ts.isTypeNode(node) || ts.isNewExpression(node)) return;
      const used = ts.isIdentifier(node) ? declarationsIn(file).get(node.text) : undefined;
      if (used !== undefined && returnsText(used)) found.set(used, relative(root, used.getSourceFile().fileName));
      node.forEachChild(visit);
    };
    visit(statement);
  }
  return new Set(found.keys());
}

function returnsText(statement: ts.Statement): boolean {
  const value = ts.isVariableStatement(statement) ? statement.declarationList.declarations[0]?.initializer : statement;
  if (value === undefined || !ts.isFunctionLike(value)) return false;
  return value.type === undefined || /\bstring\b/.test(value.type.getText());
}

const scopes = new Map<string, ReadonlyMap<string, ts.Statement>>();

/** The functions and constants that a file declares or imports, by name. */
function declarationsIn(file: string): ReadonlyMap<string, ts.Statement> {
  const known = scopes.get(file);
  if (known !== undefined) return known;
  const named = (source: string) =>
    parsed(source).statements.flatMap((statement) => namesOf(statement).map((name) => [name, statement] as const));
  const imported = importsOf(file)
    .filter(({ target }) => /^src\/.*\.ts$/.test(target))
    .flatMap(({ target }) => named(target))
    .filter(([, statement]) => statement.getText().startsWith('export '));
  const scope = new Map([...imported, ...named(file)]);
  scopes.set(file, scope);
  return scope;
}

function namesOf(statement: ts.Statement): readonly string[] {
  if (ts.isVariableStatement(statement))
    return statement.declarationList.declarations.map(({ name }) => name.getText());
  return ts.isFunctionDeclaration(statement) && statement.name ? [statement.name.text] : [];
}

function callsIn(statement: ts.Statement): readonly ts.CallExpression[] {
  const found: ts.CallExpression[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isCallExpression(node) && node.expression.getText() === 'commandToType') found.push(node);
    node.forEachChild(visit);
  };
  visit(statement);
  return found;
}

/** A dynamic command name is one of the operations on whole clusters. */
function commandsOf(node: ts.Expression): readonly string[] {
  if (ts.isStringLiteral(node)) return [node.text];
  if (ts.isConditionalExpression(node)) return [...commandsOf(node.whenTrue), ...commandsOf(node.whenFalse)];
  return Object.values(commandOf);
}

function wordOf(node: ts.Expression): string {
  return ts.isStringLiteral(node) ? node.text : sample;
}

function optionsOf(node: ts.ObjectLiteralExpression): Advised['options'] {
  return Object.fromEntries(
    node.properties.flatMap((property) => {
      if (ts.isSpreadAssignment(property)) return [];
      const name = ts.isStringLiteral(property.name) ? property.name.text : property.name.getText();
      return [[name, ts.isPropertyAssignment(property) ? literalOf(property.initializer) : undefined]];
    }),
  );
}

function literalOf(node: ts.Expression): string | true | undefined {
  if (node.kind === ts.SyntaxKind.TrueKeyword) return true;
  return ts.isStringLiteral(node) ? node.text : undefined;
}

export function placeOf(file: string, node: ts.Node): string {
  return `${file}:${parsed(file).getLineAndCharacterOfPosition(node.getStart()).line + 1}`;
}
