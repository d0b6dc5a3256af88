import { readdirSync, readFileSync } from 'node:fs';
import ts from 'typescript';
import { describe, expect, it } from 'vitest';
import { type AdviceOptions, commandToType } from '../../src/advice.js';
import { splitCommandLine } from '../../src/cli/bridge.js';
import { allFlags } from '../../src/cli/command-syntax.js';
import { requiresNodeName } from '../../src/cli/connect.js';
import { parseInput } from '../../src/cli/parse.js';
import { commandOf } from '../../src/cluster/runs/run-kind.js';
import { commandLinesIn } from '../cli/example-words.js';
import { commands, table } from './snapshot.js';
import { parsed, sourceFiles } from './source-imports.js';

/** Stands for every word that is known at run time only. */
const sample = '3';

interface Advised {
  /** `src/checks/reach.ts:66`. */
  readonly place: string;
  /** There are several names if the source chooses one: `isStream ? 'add_replica' : 'add_member'`. */
  readonly command: readonly string[];
  readonly words: readonly string[];
  readonly options: Readonly<Record<string, string | boolean | undefined>>;
}

const advised = sourceFiles().flatMap(callsIn);

describe('every command line that a message suggests is valid', () => {
  it('finds the advised commands in src', () => {
    expect(advised.length).toBeGreaterThan(20);
  });

  it.each(advised)('$place: $command', async ({ command, words, options }) => {
    const tried = await Promise.allSettled(command.map((name) => parse(name, words, options)));
    const failed = tried.flatMap((one) => (one.status === 'rejected' ? [one.reason] : []));
    // If the command name is dynamic, not every operation accepts the same arguments.
    if (failed.length === command.length || command.length <= 2) expect(failed).toEqual([]);
  });
});

it('a host test types each command that a finding advises', () => {
  const folder = 'test/hosts/advice';
  const tests = readdirSync(folder).map((file) => readFileSync(`${folder}/${file}`, 'utf8'));
  const firstArguments = [...tests.join('').matchAll(/\bfollow\((\[.*?\]|'.*?'|`.*?`)/g)].map(([, text]) => text);
  const isTyped = (name: string) => firstArguments.some((text) => new RegExp(`['\`]${name}['\` ]`).test(text ?? ''));
  const makesFindings = (file: string) =>
    /^src\/(checks|health|doctor)\//.test(file) || /\b(RunFinding|Verdict)\b/.test(parsed(file).text);
  const ofFindings = advised.filter(({ place }) => makesFindings(place.replace(/:\d+$/, '')));
  expect(ofFindings.length).toBeGreaterThan(50);
  const untyped = ofFindings.filter(({ command }) => !command.some(isTyped));
  expect(untyped.map(({ place, command }) => `${place}: ${command}`)).toEqual([]);
});

/** Parses the line as the command does. */
async function parse(name: string, words: readonly string[], options: Advised['options']): Promise<void> {
  expect(table.names).toContain(name);
  const definition = await table.load(name);
  const specs = allFlags(definition);
  const given = Object.entries(options).map(([key, value]) => {
    expect(Object.keys(specs)).toContain(key);
    return [key, value ?? (specs[key]?.type === 'boolean' ? true : (specs[key]?.choices?.[0] ?? sample))] as const;
  });
  if (requiresNodeName(definition)) expect('node' in options || 'all-nodes' in options).toBe(true);
  const [line = []] = commandLinesIn(commandToType(name, words, Object.fromEntries(given) as AdviceOptions));
  const typed = splitCommandLine(line, table);
  expect(typed.name).toBe(name);
  await parseInput(definition, name, typed.argv);
}

it('every advised command is built with commandToType', () => {
  const names = commands.map(({ name }) => name.replaceAll('-', '\\-')).join('|');
  const tools = 'rabbitctl|rabbitmqctl|rabbitmq-(?:diagnostics|queues|streams|upgrade|plugins)';
  // `rabbitmqctl environment failed on mq1` and `not a valid rabbitctl watch record` name a command but advise nothing.
  const line = new RegExp(
    `(?<!\\b(?:by:?|of|to|not a valid) )\\b(?:${tools}) (?:-\\S+ \\S+ )*(?:(?:${names})\\b(?! (?:failed|ended|on \\$))|\\$\\{[^}]*\\}(?! failed))`,
  );
  const found = sourceFiles()
    .filter((file) => !writtenByHand.test(file))
    .flatMap((file) => stringsOf(file).filter(({ text }) => line.test(text)));
  expect(found.map(({ place, text }) => `${place}: ${text}`)).toEqual([]);
});

/** Files with shell scripts, or with text copied verbatim from the node tool. */
const writtenByHand = /^src\/(advice|(cli|ssh)\/.*scripts|cli\/example|commands\/add_user)\.ts$/;

function callsIn(file: string): readonly Advised[] {
  const source = parsed(file);
  if (file === 'src/advice.ts' || !source.text.includes('commandToType(')) return [];
  const found: Advised[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isCallExpression(node) && ts.isIdentifier(node.expression) && node.expression.text === 'commandToType') {
      const [command, words, options] = node.arguments;
      found.push({
        place: placeOf(file, node),
        command: command === undefined ? [] : commandsOf(command),
        words: words && ts.isArrayLiteralExpression(words) ? words.elements.map(wordOf) : [],
        options: options && ts.isObjectLiteralExpression(options) ? optionsOf(options) : {},
      });
    }
    ts.forEachChild(node, visit);
  };
  visit(source);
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
      if (property.name === undefined) return [];
      const name = ts.isStringLiteral(property.name) ? property.name.text : property.name.getText();
      const value = ts.isPropertyAssignment(property) ? property.initializer : undefined;
      return [[name, value && ts.isStringLiteral(value) ? value.text : undefined]];
    }),
  );
}

/** All strings of the file except the help examples, which have their own test. */
function stringsOf(file: string): readonly { readonly place: string; readonly text: string }[] {
  const found: { readonly place: string; readonly text: string }[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isPropertyDeclaration(node) && ts.isIdentifier(node.name) && node.name.text === 'examples') return;
    if (ts.isStringLiteralLike(node) || ts.isTemplateExpression(node))
      found.push({ place: placeOf(file, node), text: node.getText() });
    ts.forEachChild(node, visit);
  };
  if (/rabbit(mq-|mqctl |ctl )/.test(parsed(file).text)) visit(parsed(file));
  return found;
}

function placeOf(file: string, node: ts.Node): string {
  return `${file}:${parsed(file).getLineAndCharacterOfPosition(node.getStart()).line + 1}`;
}
