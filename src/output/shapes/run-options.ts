import type { OptionTable } from '../../run-options/declare.ts';
import type { JsonType } from '../../run-options/flag-kinds.ts';
import { boolean, integer, mapOf, number, object, prepared, type Shape, text, texts } from './shape.ts';
import { fieldsOf, snakeCase } from './terms.ts';

/** The `options` in the plan of an operation: those of its table, and those that every run has. */
export function optionsShape(table: OptionTable): Shape {
  const own = Object.entries(table).flatMap(([field, { json }]) => (json ? [[field, json] as const] : []));
  const fields = { kind: text, ...shapesOf(own), overrides: texts, timeouts: mapOf(number) };
  // A plan also stores defaults for the options of other operations.
  const isShown = ([field]: [string, unknown]) => snakeCase(field) in fields;
  return prepared(object(fields), (stored) => Object.fromEntries(Object.entries(fieldsOf(stored)).filter(isShown)));
}

const shapeOf = (type: JsonType): Shape =>
  typeof type === 'string' ? simple[type] : object(shapesOf(Object.entries(type)));

const shapesOf = (fields: readonly (readonly [string, JsonType])[]) =>
  Object.fromEntries(fields.map(([field, type]) => [snakeCase(field), shapeOf(type)]));

const simple = {
  boolean,
  number,
  integer,
  text,
  texts: prepared(texts, (value) => (typeof value === 'string' ? [value] : value)),
};
