import { expect, it } from 'vitest';
import { answers, outputSchema, variantsOf } from '../../src/output/catalogue.ts';
import { ajv } from '../output/schemas.ts';
import { commands } from './snapshot.ts';

const definitions = commands.map(({ definition }) => definition).filter(({ takesOutput }) => takesOutput);

it('a command has a shape in src/output/answers/ unless it has no data, with or without --pattern', () => {
  const withData = definitions.filter(({ hasData, takesPattern }) => hasData || takesPattern).map(({ id }) => id);
  expect(Object.keys(answers).toSorted()).toEqual(withData.toSorted());
});

it('every list answers with rows, and its schema has every column', () => {
  for (const command of definitions) {
    const { id, args, flags, returnsRows } = command;
    if (!returnsRows && args.columns === undefined) continue;
    const rows = Object.values(variantsOf(command)).find(({ kind }) => kind === 'rows');
    const columns = [...(args.columns?.choices ?? []), ...('all-vhosts' in flags ? ['vhost'] : [])];
    expect(rows, id).toBeDefined();
    expect(Object.keys(rows?.shape.schema.properties ?? {}), id).toEqual(expect.arrayContaining(columns));
  }
});

it('every schema is valid, has keys in snake_case and allows no others', () => {
  for (const schema of definitions.flatMap((one) => [outputSchema(one, 'nodes'), outputSchema(one, 'line')])) {
    expect(ajv.validateSchema(schema), String(schema.title)).toBe(true);
    JSON.stringify(schema, (_, part) => {
      if (part?.required === undefined) return part;
      expect(part.additionalProperties).toBe(false);
      expect(Object.keys(part.properties).join(' ')).toMatch(/^[a-z\d_ ]+$/);
      return part;
    });
  }
});
