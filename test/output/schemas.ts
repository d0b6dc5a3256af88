import { Ajv, type ValidateFunction } from 'ajv';
import { expect } from 'vitest';
import { splitCommandLine } from '../../src/cli/parsing/bridge.ts';
import { parseInput } from '../../src/cli/parsing/parse.ts';
import { answerOf, outputSchema, type SchemaPart } from '../../src/output/catalogue.ts';
import { formatOutput } from '../../src/output/print-output.ts';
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

/** Converts a command's --json output as `-o json` does. Expects the result to match the schema and keep every key. */
export async function expectRegularOutput(argv: readonly string[], stdout: string, code: number): Promise<void> {
  const { name = '', argv: words } = splitCommandLine(argv, table);
  const answer = answerOf(definitionOf(name), await parseInput(definitionOf(name), name, words));
  const printed = { stdout: '', stderr: '' };
  const recorded = formatOutput(
    { kind: 'passed', start: async (sink) => Promise.resolve(sink('stdout', Buffer.from(stdout))).then(() => code) },
    { format: 'json', answer, columns: [], tableHeaders: true },
  );
  await recorded.start((stream, chunk) => {
    printed[stream] += Buffer.from(chunk).toString();
  });
  expect(printed.stderr, argv.join(' ')).not.toContain('--output omits');
  parseValid(printed.stdout, name);
}
