import { runReport } from './answers/operations.js';
import { variantsOf } from './catalogue.js';
import type { Answer } from './shapes/answer.js';
import { each, integer, nullable, object, table, text } from './shapes/shape.js';
import type { DataObject } from './shapes/terms.js';

export type SchemaPart = 'answer' | 'line' | 'nodes' | 'node-line' | 'error';

/** Returns the JSON Schema of one part of a command's output. Throws UsageError if the command has no --output. */
export function outputSchema(command: string, part: SchemaPart): DataObject {
  const variants = Object.entries(variantsOf(command)).map(([title, answer]) => ({ title, ...parts[part](answer) }));
  return {
    $schema: 'http://json-schema.org/draft-07/schema#',
    ...(variants.length === 1 || part === 'error' ? variants[0] : { anyOf: variants }),
    title: `${command}: ${part}`,
  };
}

const error = object({ ...each(text, 'result node message hint stack'), code: integer, details: table });

const parts: Readonly<Record<SchemaPart, (answer: Answer) => DataObject>> = {
  answer: wholeAnswer,
  line: ({ shape }) => shape.schema,
  nodes: (answer) => ({
    type: 'array',
    items: nodeEntry(answer.kind === 'stream' ? answer.shape.schema : wholeAnswer(answer)),
  }),
  'node-line': ({ shape }) => nodeEntry(shape.schema),
  error: () => error.schema,
};

function wholeAnswer({ kind, shape }: Answer): DataObject {
  if (kind === 'run') return runReport.schema;
  return kind === 'object' ? shape.schema : { type: 'array', items: shape.schema };
}

const nodeEntry = (schema: DataObject): DataObject => ({
  type: 'object',
  properties: { node: text.schema, data: nullable({ schema }), error: nullable(error) },
  required: ['node', 'data', 'error'],
  additionalProperties: false,
});
