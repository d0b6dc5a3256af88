import { describe, expect, it } from 'vitest';
import { NodeToolCommand } from '../../src/cli/base-command.ts';
import { isCaption } from '../../src/cli/help/help.ts';
import { splitCommandLine } from '../../src/cli/parsing/bridge.ts';
import { parseInput } from '../../src/cli/parsing/parse.ts';
import { instanceOf } from '../commands/fakes.ts';
import { commands, table } from '../surface/snapshot.ts';
import { commandLinesIn } from './example-words.ts';

describe.each(commands)('$name', ({ definition }) => {
  it.each(definition.examples.filter((line) => !isCaption(line)))('%s', async (example) => {
    // A shell takes this value from a variable.
    const lines = commandLinesIn(example.replace('"$ENCRYPTED"', `'{encrypted,<<"rZ8y">>}'`));
    expect(lines.length).toBeGreaterThan(0);
    for (const words of lines) {
      const line = splitCommandLine(words, table);
      expect(table.names).toContain(line.name);
      const found = await table.load(line.name ?? '');
      const { args, flags } = await parseInput(found, line.name ?? '', line.argv);
      // The files of an example do not have to exist.
      if (line.name !== 'import_definitions' && line.name !== 'create-cluster')
        instanceOf(found, { args, flags }).validate();
    }
  });
});

it('every command has an example that uses it', () => {
  const without = commands.filter(
    ({ name, definition }) => !definition.examples.some((example) => example.includes(name)),
  );
  expect(without.map(({ name }) => name)).toEqual([]);
});

const operations = commands.filter(({ definition }) => 'state-timeout' in definition.flags);

it('every operation and every risky command describes its effects', () => {
  const due = [...operations, ...commands.filter(({ definition }) => definition.risky)];
  expect(due.length).toBeGreaterThan(70);
  expect(due.filter(({ definition }) => !definition.description).map(({ name }) => name)).toEqual([]);
});

it('a description names only commands and options that exist', async () => {
  const wrong = [];
  for (const { name, definition } of commands) {
    const text = definition.description ?? '';
    const options = text.replaceAll(/`.*?`/g, '').match(/(?<=--)[a-z-]+[a-z](?![\w-])/g) ?? [];
    const known = { ...definition.baseFlags, ...definition.flags };
    for (const option of options) if (!(option in known)) wrong.push(`${name}: --${option}`);
    for (const [, line = ''] of text.matchAll(/`(.*?)`/g)) {
      if (line === 'plan' || line === 'abort') continue;
      if (!table.names.includes(splitCommandLine(line.split(' '), table).name ?? '')) wrong.push(`${name}: ${line}`);
    }
  }
  expect(wrong).toEqual([]);
});

describe.each(operations)('$name', ({ definition }) => {
  it('has a caption before each example', () => {
    expect(definition.examples.map(isCaption)).toEqual(definition.examples.map((_, index) => index % 2 === 0));
  });
});

it('only the upgrade, which has those states, shows time limits for install and await-boot', () => {
  const showing = operations.filter(({ definition }) =>
    definition.flags['state-timeout']?.description?.includes('install=900'),
  );
  expect(showing.map(({ name }) => name)).toEqual(['rolling-upgrade']);
});

it('a command that only calls the node tool extends NodeToolCommand', () => {
  const onlyCalls = /^async run\(\) \{\s*return this\.nodeTool\(\);\s*\}$/;
  const found = commands.filter(({ definition }) => onlyCalls.test(String(definition.prototype.run)));
  expect(found.length).toBeGreaterThan(50);
  expect(
    found.filter(({ definition }) => !(definition.prototype instanceof NodeToolCommand)).map(({ name }) => name),
  ).toEqual([]);
});
