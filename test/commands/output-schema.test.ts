import { expect, it } from 'vitest';
import outputSchema from '../../src/commands/output-schema.ts';
import { run } from '../cli/world.ts';
import { ajv } from '../output/schemas.ts';

it('prints a schema that refuses other keys and types, without reading the settings', async () => {
  const { stdout } = await run(['output-schema', 'list_queues'], { env: { RABBITCTL_CONFIG: '/nonexistent' } });
  const validate = ajv.compile(JSON.parse(stdout));
  const rows = [{ name: 'q', messages: null }, { messages: '' }, { other: 1 }];
  expect(rows.map((row) => validate([row]))).toEqual([true, false, false]);
});

it.each(['answer', 'line', 'nodes', 'node-line', 'error'])(
  'prints the part %s of a command with two words',
  async (part) => {
    const { stdout } = await run(['output-schema', 'plugins', 'list', '--part', part, '-o', 'json']);
    expect(ajv.compile(JSON.parse(stdout)).schema).toMatchObject({ title: `plugins list: ${part}` });
  },
);

it.each(outputSchema.examples)('%s prints a valid schema', async (example) => {
  const { stdout } = await run(example.split(' ').slice(1));
  expect(ajv.validateSchema(JSON.parse(stdout))).toBe(true);
});

it('describes the keys whose names do not explain them, and no other key of the same shape', async () => {
  const { properties } = JSON.parse((await run(['output-schema', 'check-upgrade'])).stdout);
  expect(properties.from.description).toBe('It is the lowest running version.');
  expect(properties.to).toEqual({ type: ['string', 'null'] });
});

it('suggests the nearest command', async () => {
  expect(await run(['output-schema', 'list_queus'])).toMatchObject({
    code: 64,
    stderr: expect.stringContaining("'list_queues'"),
  });
});
