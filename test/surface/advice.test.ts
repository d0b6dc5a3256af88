import * as ts from 'typescript/ast';
import { describe, expect, it } from 'vitest';
import { requiresNodeName } from '../../src/cli/connecting/connect.ts';
import { allFlags } from '../../src/cli/declaration/command-syntax.ts';
import { splitCommandLine } from '../../src/cli/parsing/bridge.ts';
import { parseInput } from '../../src/cli/parsing/parse.ts';
import { type AdviceOptions, commandToType } from '../../src/text/advice.ts';
import { commandLinesIn } from '../cli/example-words.ts';
import { type Advised, advisedCommands, placeOf, sample } from './advised-commands.ts';
import { commands, table } from './snapshot.ts';
import { parsed, sourceFiles } from './source-imports.ts';

const advised = advisedCommands();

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

it('a command that a finding advises ends its line, so that it can be copied', () => {
  expect(advised.filter(({ isOfFinding, endsLine }) => isOfFinding && !endsLine).map(({ place }) => place)).toEqual([]);
});

const samples: Record<string, string> = {
  to: '4.2.0',
  via: 'auto',
  'target-version': '4.2.0',
  'default-queue-type': 'shop=quorum',
  filter: 'name=orders',
  set: 'max-length=3',
};

/** Parses the line as the command does. */
async function parse(name: string, words: readonly string[], options: Advised['options']): Promise<void> {
  expect(table.names).toContain(name);
  const definition = await table.load(name);
  const specs = allFlags(definition);
  const given = Object.entries(options).map(([key, value]) => {
    expect(Object.keys(specs)).toContain(key);
    return [
      key,
      value ?? (specs[key]?.type === 'boolean' ? true : (samples[key] ?? specs[key]?.choices?.[0] ?? sample)),
    ] as const;
  });
  if (requiresNodeName(definition)) expect('node' in options || 'all-nodes' in options).toBe(true);
  const [line = []] = commandLinesIn(commandToType(name, words, Object.fromEntries(given) as AdviceOptions));
  const typed = splitCommandLine(line, table);
  expect(typed.name).toBe(name);
  // An action that the source computes is one that takes these options.
  const isComputed = words[0] === sample && 'take-over' in options;
  await parseInput(
    definition,
    name,
    isComputed ? ['resume', ...typed.argv.filter((word) => word !== sample)] : typed.argv,
  );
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
const writtenByHand = /^src\/(text\/advice|(cli|ssh)\/.*scripts|cli\/example|commands\/(add_user|completion))\.ts$/;

/** All strings of the file except shell scripts and the help examples, which have their own test. */
function stringsOf(file: string): readonly { readonly place: string; readonly text: string }[] {
  const found: { readonly place: string; readonly text: string }[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isPropertyDeclaration(node) && ts.isIdentifier(node.name) && node.name.text === 'examples') return;
    if (ts.isVariableDeclaration(node) && node.name.getText().endsWith('Script')) return;
    if (ts.isStringLiteralLikeNode(node) || ts.isTemplateExpression(node))
      found.push({ place: placeOf(file, node), text: node.getText() });
    node.forEachChild(visit);
  };
  if (/rabbit(mq-|mqctl |ctl )/.test(parsed(file).text)) visit(parsed(file));
  return found;
}
