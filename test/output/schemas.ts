import { Ajv, type ValidateFunction } from 'ajv';
import { expect } from 'vitest';
import { isOwnCommand } from '../../src/cli/declaration/command-syntax.ts';
import { splitCommandLine } from '../../src/cli/parsing/bridge.ts';
import { parseInput } from '../../src/cli/parsing/parse.ts';
import { answerOf, outputSchema, type SchemaPart } from '../../src/output/catalogue.ts';
import { table } from '../cli/world.ts';
import { definitionOf } from '../surface/snapshot.ts';

export const ajv = new Ajv({ strict: true, allErrors: true });
const compiled = new Map<string, ValidateFunction>();

/** Parses JSON and expects it to match the published schema. */
export function parseValid(text: string, command: string, part: SchemaPart = 'answer') {
  const data = JSON.parse(text);
  const key = `${command}/${part}`;
  const validate = compiled.get(key) ?? ajv.compile(outputSchema(definitionOf(command), part));
  compiled.set(key, validate);
  validate(data);
  expect(validate.errors).toBeNull();
  return data;
}

/** Expects the --json output of one of rabbitctl's own commands to match its schema, and to omit no key. */
export async function expectRegularOutput(
  argv: readonly string[],
  ran: Record<'stdout' | 'stderr', string>,
): Promise<void> {
  const { name = '', argv: words } = splitCommandLine(argv, table);
  const command = definitionOf(name);
  if (!isOwnCommand(command)) return;
  const { kind } = answerOf(command, await parseInput(command, name, words));
  expect(ran.stderr, argv.join(' ')).not.toContain('--output omits');
  if (kind !== 'run' && kind !== 'stream') parseValid(ran.stdout, name);
  // A killed command may end within a line.
  else for (const line of ran.stdout.split('\n').slice(0, -1)) parseValid(line, name, 'line');
}
