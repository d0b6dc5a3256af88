import { Defect, UsageError } from '../errors.ts';
import { listAnswers } from './answers/lists.ts';
import { nodeAnswers } from './answers/nodes.ts';
import { operationAnswers, runReport } from './answers/operations.ts';
import { queueAnswers } from './answers/queues.ts';
import { reportAnswers } from './answers/reports.ts';
import {
  type Answer,
  type Answers,
  type CommandInput,
  done,
  each,
  integer,
  nullable,
  object,
  table,
  text,
  type Variants,
} from './shapes/shape.ts';
import type { DataObject } from './shapes/terms.ts';

/** What a command declares about its output. `id` is oclif's: `plugins:list`. */
interface AnsweringCommand {
  readonly id: string;
  readonly hasData: boolean;
  readonly takesPattern?: boolean;
  readonly takesOutput: boolean;
}

/** The answer of every command that has data, by its id. */
export const answers: Answers = {
  ...listAnswers,
  ...queueAnswers,
  ...nodeAnswers,
  ...reportAnswers,
  ...operationAnswers,
};

/** Returns the answer to one command line. Throws UsageError if the command has no --output. */
export function answerOf(command: AnsweringCommand, input: CommandInput): Answer {
  const { variants, select } = lookUp(command);
  const answer = variants[select(input)];
  if (answer === undefined) throw new Defect(`${nameOf(command)} has no output shape for ${select(input)}`);
  return answer;
}

export const variantsOf = (command: AnsweringCommand): Variants['variants'] => lookUp(command).variants;

function lookUp(command: AnsweringCommand): Variants {
  if (!command.takesOutput)
    throw new UsageError(`${nameOf(command)} prints the output of a node tool unchanged, and has no --output`, {
      hint: 'Omit --output. Most node tools accept --formatter json after the name of their command.',
    });
  const found = command.hasData || command.takesPattern ? answers[command.id] : done;
  if (found === undefined) throw new Defect(`${nameOf(command)} has no output shape`);
  return 'variants' in found ? found : { variants: { default: found }, select: () => 'default' };
}

const nameOf = ({ id }: AnsweringCommand): string => id.replace(':', ' ');

export type SchemaPart = 'answer' | 'line' | 'nodes' | 'node-line' | 'error';

/** Returns the JSON Schema of one part of a command's output. Throws UsageError if the command has no --output. */
export function outputSchema(command: AnsweringCommand, part: SchemaPart): DataObject {
  const variants = Object.entries(variantsOf(command)).map(([title, answer]) => ({ title, ...parts[part](answer) }));
  return {
    $schema: 'http://json-schema.org/draft-07/schema#',
    ...(variants.length === 1 || part === 'error' ? variants[0] : { anyOf: variants }),
    title: `${nameOf(command)}: ${part}`,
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
