import { expect, it } from 'vitest';
import { answers, outputSchema, variantsOf, withoutOutput } from '../../src/output/catalogue.js';
import { ajv } from '../output/schemas.js';
import { table } from './snapshot.js';

const names = table.names.filter((name) => !withoutOutput.includes(name));

it('src/output/catalogue.ts names every command', () => {
  const classified = [...Object.keys(answers).map((id) => id.replace(':', ' ')), ...withoutOutput];
  expect(table.names.filter((name) => !classified.includes(name))).toEqual([]);
});

it('every list answers with rows, and its schema has every column', async () => {
  for (const name of names) {
    const { args, flags, returnsRows } = await table.load(name);
    if (!returnsRows && args.columns === undefined) continue;
    const rows = Object.values(variantsOf(name)).find(({ kind }) => kind === 'rows');
    const columns = [...(args.columns?.choices ?? []), ...('all-vhosts' in flags ? ['vhost'] : [])];
    expect(rows, name).toBeDefined();
    expect(Object.keys(rows?.shape.schema.properties ?? {}), name).toEqual(expect.arrayContaining(columns));
  }
}, 120_000);

it('every schema is valid, has keys in snake_case and allows no others', () => {
  for (const schema of names.flatMap((name) => [outputSchema(name, 'nodes'), outputSchema(name, 'line')])) {
    expect(ajv.validateSchema(schema), String(schema.title)).toBe(true);
    JSON.stringify(schema, (_, part) => {
      if (part?.required === undefined) return part;
      expect(part.additionalProperties).toBe(false);
      expect(Object.keys(part.properties).join(' ')).toMatch(/^[a-z\d_ ]+$/);
      return part;
    });
  }
});
