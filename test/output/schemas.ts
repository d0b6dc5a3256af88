import { Ajv, type ValidateFunction } from 'ajv';
import { expect } from 'vitest';
import { outputSchema, type SchemaPart } from '../../src/output/schema.js';

export const ajv = new Ajv({ strict: true, allErrors: true });
const compiled = new Map<string, ValidateFunction>();

/** Parses JSON and expects it to match the published schema. */
export function parseValid(text: string, command: string, part: SchemaPart = 'answer') {
  const data = JSON.parse(text);
  const key = `${command}/${part}`;
  const validate = compiled.get(key) ?? ajv.compile(outputSchema(command, part));
  compiled.set(key, validate);
  validate(data);
  expect(validate.errors).toBeNull();
  return data;
}
