import { describe, expect, it } from 'vitest';
import { NodeToolCommand } from '../../src/cli/base-command.js';
import { splitCommandLine } from '../../src/cli/bridge.js';
import { parseInput } from '../../src/cli/parse.js';
import { instanceOf } from '../commands/fakes.js';
import { commands, table } from '../surface/snapshot.js';
import { commandLinesIn } from './example-words.js';

describe.each(commands)('$name', ({ definition }) => {
  it.each(definition.examples)('%s', async (example) => {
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

it('a command that only calls the node tool extends NodeToolCommand', () => {
  const onlyCalls = /^async run\(\) \{\s*return this\.nodeTool\(\);\s*\}$/;
  const found = commands.filter(({ definition }) => onlyCalls.test(String(definition.prototype.run)));
  expect(found.length).toBeGreaterThan(50);
  expect(
    found.filter(({ definition }) => !(definition.prototype instanceof NodeToolCommand)).map(({ name }) => name),
  ).toEqual([]);
});
